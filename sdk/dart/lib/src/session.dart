part of '../kith_client.dart';

/// Returns a user token. With `refused`, the previous one has expired, so bypass any cache.
typedef TokenSource = FutureOr<String> Function(bool refused);

/// Admits a guest without an account to one room, under a name.
typedef Invite = ({String code, String? name});

const _anotherUser = 'The token belongs to another user. Create a separate client for that user.';

/// Keeps one connection open: it obtains tokens, reconnects, and matches answers to requests.
final class _Session {
  _Session(this.env, this.url, this._source, this._invite, this.user, this._client);

  final Environment env;
  final Uri url;
  final TokenSource? _source;
  final Invite? _invite;
  final KithClient _client;
  final requests = _Requests();
  late final _backoff = _Backoff(env.random);

  KithState state = KithState.idle;
  _Connection? connection;
  ServerConfig? config;
  String? user, token;
  double? radius;
  int askedAt = 0; // when `connect` was sent
  String? _guestToken, _expired;
  double? _askedRadius;
  int _attempt = 0; // rises with each disconnect, so that late results are recognized
  int? _connectedAt, _abandonedAt;
  Timer? _retry;
  int _retryAt = 0;

  bool get isOpen => state == KithState.open;
  bool get _running => state != KithState.idle && state != KithState.closed;

  void emit(KithEvent event) => _client._events.add(event);

  void start() {
    if (_running) return;
    _expired = null;
    unawaited(_connect());
  }

  void stop(int code, String reason) {
    _disconnect(forGood: true);
    if (state != KithState.closed) _enter(StateChanged(KithState.closed, code: code, reason: reason));
  }

  /// Probes an open connection, or shortens a delay that the server did not impose.
  void wake() {
    if (isOpen) connection?.check();
    if (state == KithState.waiting && !_backoff.imposed) _wait(_backoff.next(_Backoff.stable, lost), lost, null);
  }

  /// Connects if the delay has passed. Timers stand still while a phone sleeps.
  void retryIfDue() {
    if (state == KithState.waiting && env.now() >= _retryAt) unawaited(_connect());
  }

  /// Sends a request of the application, which waits for a connection.
  Future<_Json> request(_Json frame) => _running ? requests.add((id) => _send(frame, id)) : Future.error(_notSent);

  /// Sends a request on the current connection, ahead of queued ones.
  Future<_Json> ask(_Json frame) =>
      isOpen ? requests.add((id) => _send(frame, id), urgent: true) : Future.error(_notSent);

  /// Waits for a connection, within the limits of a request.
  Future<void> opened() => _running ? requests.add((id) => requests.complete(id, {})) : Future.error(_notSent);

  /// Reports the failure of [work] as an event.
  void report(Future<void> work) => unawaited(work.onError<KithException>((error, _) => emit(Failed(error))));

  Future<void> setRadius(double metres) async {
    if (isOpen) await ask({'type': 'radius', 'radius_m': metres});
    radius = metres;
  }

  /// Ends the connection, and reconnects unless the [code] forbids it.
  void end(int code, String reason, {bool abandoned = false}) {
    final now = env.now();
    final lasted = _connectedAt == null ? 0 : (now - _connectedAt!).abs() + 1;
    // An abandoned connection can reach the server late, and replace its successor.
    final byItself = code == 4003 && _abandonedAt != null && now - _abandonedAt! < _Backoff.stable;
    if (abandoned || byItself) _abandonedAt = abandoned ? now : null;
    if (_isFinal(code) && !byItself) return stop(code, reason);
    if (code == 4002) _expired = token;
    _disconnect(forGood: false);
    _wait(_backoff.next(lasted, code), code, reason);
  }

  void _send(_Json frame, String id) {
    final text = _encodeObject({...frame, 'id': id});
    // The server would close the connection with a final code.
    if (utf8.encode(text).length > config!.maxFrameBytes) {
      throw const KithException('too_large', "The request exceeds the server's frame size.");
    }
    connection?.send(text);
  }

  Future<void> _connect() async {
    final attempt = ++_attempt;
    _retry?.cancel();
    _enter(StateChanged(KithState.connecting));
    try {
      final fresh = await _freshToken();
      if (attempt != _attempt) return;
      if (fresh != null && fresh == _expired) return end(4002, 'The token function returned an expired token again.');
      // Merely connecting would replace the other user's own connection.
      if (!_adopt(_subject(fresh))) return stop(0, _anotherUser);
      token = fresh;
      connection = _Connection(env, url, onOpen: _sendConnect, onFrame: _onFrame, onEnd: end);
    } on KithException catch (error) {
      if (attempt != _attempt) return;
      emit(Failed(error));
      end(lost, error.message);
    }
  }

  // Null means that the invite is used.
  Future<String?> _freshToken() async {
    final source = _source;
    if (source == null) return _guestToken == _expired ? null : _guestToken;
    try {
      final token = await Future.sync(() => source(_expired != null)).timeout(const Duration(seconds: 15));
      return token.isNotEmpty ? token : throw StateError('the token is empty');
    } catch (error) {
      throw KithException('token', 'The token function failed.', temporary: true, cause: error);
    }
  }

  bool _adopt(String? other) => other == null || (user ??= other) == other;

  void _sendConnect() {
    askedAt = env.now();
    final who = token == null ? {'invite': _invite?.code, 'name': ?_invite?.name} : {'token': token};
    _askedRadius = radius;
    connection?.send(jsonEncode({'type': 'connect', ...who, 'radius_m': ?radius, ..._client._connectFields()}));
  }

  void _onFrame(_Json frame) {
    switch (frame.get<String>('type')) {
      case 'connected':
        if (!isOpen) _onConnected(frame);
      case 'ok':
        requests.complete(frame.get('id'), frame);
      case 'error':
        _onError(frame);
      case 'expiring' when isOpen:
        report(_renew());
      case 'drain':
        _backoff.suggest(frame.number('retry_after_ms'));
      case _ when isOpen:
        _client._onFrame(frame);
    }
  }

  void _onConnected(_Json frame) {
    final config = this.config = ServerConfig._(frame.get('config'));
    if (!_adopt(frame.get<String>('user'))) return stop(0, _anotherUser);
    if (frame.get<String?>('token') case final guest?) token = _guestToken = guest;
    _expired = null;
    _connectedAt = env.now();
    const usual = Duration(seconds: 25);
    connection?.watch(
      () => _client._patient || config.ping < usual ? config.ping : usual,
      () => ask({'type': 'token', 'token': token}).ignore(),
    );
    _enter(StateChanged(KithState.open));
    emit(Connected(config, frame.get('token')));
    if (radius case final wanted? when wanted != _askedRadius) report(setRadius(wanted));
    _client._onFrame(frame);
  }

  void _onError(_Json frame) {
    final error = KithException(
      frame.get('code'),
      frame.get('message'),
      temporary: frame.flag('temporary'),
      field: frame.get('field'),
      seq: frame.get('seq'),
    );
    if (!requests.fail(frame.get('id'), error)) emit(Failed(error));
    if (isOpen) return _client._onFrame(frame);
    if (error.field == 'radius_m' && radius != null) {
      radius = null; // the server's radius is better than no connection
      _sendConnect();
    } else if (!error.temporary && error.code != 'unauthorized') {
      stop(0, error.message); // after `unauthorized`, the close code decides
    }
  }

  Future<void> _renew() async {
    final attempt = _attempt;
    final fresh = await _freshToken();
    if (attempt != _attempt) return;
    await ask({'type': 'token', 'token': fresh});
    token = fresh;
  }

  void _disconnect({required bool forGood}) {
    _attempt++;
    _retry?.cancel();
    connection?.close();
    connection = _connectedAt = null;
    requests.interrupt(all: forGood);
    _client._reporter.onDisconnect();
  }

  void _wait(int ms, int code, String? reason) {
    final delay = Duration(milliseconds: ms);
    _retryAt = env.now() + ms;
    _retry?.cancel();
    _retry = Timer(delay, _connect);
    _enter(StateChanged(KithState.waiting, code: code, reason: reason, retryIn: delay));
  }

  void _enter(StateChanged change) {
    state = change.state;
    emit(change);
  }
}

// Returns null for tokens that are not JWTs, such as those of guests.
String? _subject(String? token) {
  try {
    final payload = token?.split('.').elementAtOrNull(1) ?? '';
    return _parseObject(utf8.decode(base64.decode(base64.normalize(payload)))).get('sub');
  } on Exception {
    return null;
  }
}
