part of '../kith_client.dart';

/// Returns the WebSocket's address. `v1/ws` is added to a path that is empty or ends with a slash.
Uri _socketUrl(Uri url) {
  final scheme = const {'http': 'ws', 'ws': 'ws', 'https': 'wss', 'wss': 'wss'}[url.scheme];
  if (scheme == null || url.host.isEmpty) throw ArgumentError('url must begin with http://, https://, ws:// or wss://');
  final path = url.path.isEmpty ? '/' : url.path;
  return url.removeFragment().replace(scheme: scheme, path: path.endsWith('/') ? '${path}v1/ws' : path);
}

/// HTTP calls below `/v1/me`, with the token of the session's connection.
final class _Api {
  _Api(this._session);

  final _Session _session;
  int _pending = 0;

  Future<_Json> call(String method, List<String> path, {_Json? body, String? cursor}) async {
    // Uri resolves dot segments, which would turn the deletion of a place into that of the user.
    if (path.any(const {'', '.', '..'}.contains)) throw const KithException('bad_field', 'An id is invalid.');
    final text = body == null ? null : _encodeObject(body);
    await _session.opened();
    final (socket, token) = (_session.url, _session.token);
    if (token == null) throw _notSent;
    if (_pending >= _maxRequests) throw _tooMany;
    final url = socket.replace(
      scheme: socket.scheme.replaceFirst('ws', 'http'),
      pathSegments: [...socket.pathSegments.take(socket.pathSegments.length - 1), 'me', ...path],
      queryParameters: cursor == null ? null : {...socket.queryParameters, 'cursor': cursor},
    );
    _pending++;
    final (status, answer) = await _session.env
        .call(method, url, token, text, _requestTimeout)
        .onError<Object>((error, _) => throw error is TimeoutException ? _timedOut : _interrupted(error))
        .whenComplete(() => _pending--);
    if (status >= 200 && status < 300) return answer.isEmpty ? {} : _parseObject(answer);
    throw _problem(status, answer);
  }

  static KithException _problem(int status, String answer) {
    final temporary = status >= 500 || status == 429;
    try {
      final json = _parseObject(answer);
      return KithException(json.get('code'), json.get('detail'), temporary: temporary, field: json.get('field'));
    } on KithException {
      return KithException('internal', 'The server answered $status.', temporary: temporary);
    }
  }
}
