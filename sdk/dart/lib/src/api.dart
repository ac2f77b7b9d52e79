part of '../kith_client.dart';

/// Returns the WebSocket's address. `v1/ws` is added to a path that is empty or ends with a slash.
Uri _socketUrl(Uri url) {
  final scheme = const {'http': 'ws', 'ws': 'ws', 'https': 'wss', 'wss': 'wss'}[url.scheme];
  if (scheme == null || url.host.isEmpty) throw ArgumentError('url must begin with http://, https://, ws:// or wss://');
  final path = url.path.isEmpty ? '/' : url.path;
  return url.removeFragment().replace(scheme: scheme, path: path.endsWith('/') ? '${path}v1/ws' : path);
}

/// Returns the address of [path] below `/v1`, given that of the WebSocket.
Uri _httpUrl(Uri socket, List<String> path, {String? cursor}) => socket.replace(
  scheme: socket.scheme.replaceFirst('ws', 'http'),
  pathSegments: [...socket.pathSegments.take(socket.pathSegments.length - 1), ...path],
  queryParameters: cursor == null ? null : {...socket.queryParameters, 'cursor': cursor},
);

/// A status and a body.
typedef _Response = (int, String);

Future<_Response> _callHttp(Environment env, String method, Uri url, String token, String? body, Duration timeout) =>
    env
        .call(method, url, token, body, timeout)
        .onError<Object>((error, _) => throw error is TimeoutException ? _timedOut : _interrupted(error));

_Json _bodyOf(_Response response) => switch (response) {
  (>= 200 && < 300, final body) => body.isEmpty ? {} : _parseObject(body),
  _ => throw _problem(response),
};

KithException _problem(_Response response) {
  final (status, answer) = response;
  final temporary = status >= 500 || status == 429;
  try {
    final json = _parseObject(answer);
    return KithException(json.get('code'), json.get('detail'), temporary: temporary, field: json.get('field'));
  } on KithException {
    return KithException('internal', 'The server answered $status.', temporary: temporary);
  }
}

/// HTTP calls below `/v1/me` or another root, with the token of the session's connection. They wait for earlier choices.
/// After a 401, a call is repeated once with a new token.
final class _Api {
  _Api(this._session);

  final _Session _session;
  int _pending = 0;

  Future<_Json> call(String method, List<String> path, {_Json? body, String? cursor, String root = 'me'}) async {
    // Uri resolves dot segments, which would turn the deletion of a place into that of the user.
    if (path.any(const {'', '.', '..'}.contains)) throw const KithException('bad_field', 'An id is invalid.');
    final text = body == null ? null : _encodeObject(body);
    await _session.opened();
    final (url, token) = (_httpUrl(_session.url, [root, ...path], cursor: cursor), _session.token);
    if (token == null) throw _notSent;
    if (_pending >= _maxRequests) throw _tooMany;
    Future<_Response> send(String token) => _callHttp(_session.env, method, url, token, text, _session.waits.answer);
    _pending++;
    try {
      final response = await send(token);
      final fresh = response.$1 == 401 ? await _session.replaceToken(token) : null;
      return _bodyOf(fresh == null ? response : await send(fresh));
    } finally {
      _pending--;
    }
  }
}
