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
  late final Waits waits = switch (env) {
    CustomWaits(:final waits) => waits,
    _ => _usualWaits,
  };
  late final clock = _Clock(env.now);
  late final requests = _Requests(waits, (order) => _client._store.choices.all.any((entry) => entry.order < order));
  late final _backoff = _Backoff(env.random, waits);
  final _name = _randomName(); // in the keys of choices
  final _abandonedAt = <int>[]; // the latest eight connections that the server may still see

  KithState state = KithState.idle;
  _Connection? connection;
  ServerConfig? config;
  String? user, token;

  /// A token that is known to be the user's, even if it cannot be read.
  String? ownToken;
  double? radius;
  int askedAt = 0; // when `connect` was sent
  String? _guestToken, _expired;
  double? _askedRadius;
  int _attempt = 0; // rises with each disconnect, so that late results are recognized
  int? _connectedAt;
  Future<String?>? _replacing;
  bool signedOut = false;

  /// Whether the client has stopped because a client of its file in another isolate replaced it in the background.
  bool displaced = false;

  // What was queued up to here may be another user's, because no token had named one.
  ({int seq, int order})? _unowned;
  Timer? _retry;
  int _retryAt = 0;

  bool get isOpen => state == KithState.open;
  bool get running => state != KithState.idle && state != KithState.closed;

  void emit(KithEvent event) => _client._events.add(event);

  void start() {
    if (running || signedOut) return;
    if (state == KithState.closed) _markUnowned();
    _client._store.noteStart();
    _expired = null;
    displaced = false;
    unawaited(_connect());
  }

  void stop(int code, String reason) {
    _client._outbox.failCalls();
    _disconnect(forGood: true);
    if (state != KithState.closed) _enter(StateChanged(KithState.closed, code: code, reason: reason));
    _client._retryStorage();
  }

  /// Stops at the app's request.
  void close(String reason) {
    if (connection != null) _noteAbandoned();
    displaced = false;
    stop(1000, reason);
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

  /// Sends a request of the application, which waits for a connection and for earlier choices.
  Future<_Json> request(_Json message) {
    if (signedOut) return Future.error(_signedOut);
    final order = ++requests.order;
    final command = _Command(message, _isChoice(message) ? '$_name#$order' : null, clock, order);
    if (_isProtective(message)) return _client._outbox.add(command);
    if (!running) return Future.error(_notSent);
    var atOnce = true;
    final answer = requests.add((id) => _send(command.encode(clock, atOnce: atOnce, awaited: true), id));
    atOnce = false;
    return answer;
  }

  /// Sends a request on the current connection, ahead of queued ones.
  Future<_Json> ask(_Json frame) =>
      isOpen ? requests.add((id) => _send(frame, id), urgent: true) : Future.error(_notSent);

  /// Waits for a connection, within the limits of a request.
  Future<void> opened() {
    if (signedOut || !running) return Future.error(signedOut ? _signedOut : _notSent);
    return requests.add((id) => requests.complete(id, {}));
  }

  /// Returns a token to use instead of the [refused] one, or null if there is none. Concurrent calls share it.
  Future<String?> replaceToken(String refused) async {
    if (_source == null || !running) return null;
    if (token != refused && _subject(token) == user) return token;
    return _replacing ??= _replaceToken(_source).whenComplete(() => _replacing = null);
  }

  /// Reports the failure of [work] as an event.
  void report(Future<void> work) => unawaited(work.onError<KithException>((error, _) => emit(Failed(error))));

  Future<void> setRadius(double metres) async {
    if (signedOut) throw _signedOut;
    if (isOpen) await ask({'type': 'radius', 'radius_m': metres});
    radius = metres;
  }

  /// Ends the connection, and reconnects unless the [code] forbids it.
  void end(int code, String reason, {bool abandoned = false}) {
    final now = env.now();
    final lasted = _connectedAt == null ? 0 : (now - _connectedAt!).abs() + 1;
    if (abandoned) _noteAbandoned();
    if (_isFinal(code) && !(code == 4003 && _replacedByItself())) return stop(code, reason);
    if (code == 4002) _expired = token;
    _disconnect(forGood: false);
    _wait(_backoff.next(lasted, code), code, reason);
  }

  void _noteAbandoned() {
    _abandonedAt.add(env.now());
    if (_abandonedAt.length > 8) _abandonedAt.removeAt(0);
  }

  // Each abandoned connection can reach the server late, and replace its successor. A client that the app has started
  // in another isolate replaces this one too, but must not take the connection from a visible map.
  bool _replacedByItself() {
    _abandonedAt.removeWhere((at) => env.now() - at >= _Backoff.stable);
    if (_abandonedAt.isEmpty) {
      final byIsolate = _client._store.takeOtherStart();
      displaced = byIsolate && !_client._visible;
      return byIsolate && _client._visible;
    }
    _abandonedAt.removeAt(0);
    return true;
  }

  void _send(_Json frame, String id) {
    final text = _encodeObject({...frame, 'id': id});
    // The server would close the connection with a final code.
    if (utf8.encode(text).length > config!.maxFrameBytes) throw _tooLarge;
    connection?.send(text);
  }

  Future<void> _connect() async {
    final attempt = ++_attempt;
    _retry?.cancel();
    clock.look();
    _enter(StateChanged(KithState.connecting));
    try {
      final fresh = await _freshToken();
      // The token that was requested before a close still names the owner of what was queued then.
      if (attempt == 1 && attempt != _attempt) user ??= _subject(fresh);
      if (attempt != _attempt) return;
      if (fresh != null && fresh == _expired) return end(4002, 'The token function returned an expired token again.');
      // Merely connecting would replace the other user's own connection.
      if (!_adopt(_subject(fresh))) return stop(0, _anotherUser);
      token = fresh;
      connection = _Connection(env, url, onOpen: _sendConnect, onFrame: _onFrame, onEnd: end);
    } on KithException catch (error) {
      if (attempt != _attempt) return;
      if (error.cause == _emptyToken) _markUnowned();
      emit(Failed(error));
      end(lost, error.message);
    }
  }

  // Null means that the invite is used.
  Future<String?> _freshToken() async {
    final source = _source;
    if (source == null) return _guestToken == _expired ? null : _guestToken;
    return _callTokenSource(source, _expired != null, _tokenTimeout);
  }

  Future<String?> _replaceToken(TokenSource source) async {
    final fresh = await _callTokenSource(source, true, _tokenTimeout);
    if (!running || !_adopt(_subject(fresh))) return null;
    final accepted = ask({'type': 'token', 'token': fresh});
    // Only the server can tell whose an opaque token is.
    _subject(fresh) == null ? await accepted : accepted.ignore();
    return token = fresh;
  }

  void _markUnowned() {
    if (user == null && _source != null) _unowned = (seq: _client._store.fixes.seq, order: requests.order);
  }

  bool _adopt(String? other) {
    if (other == null || user != null) return other == null || other == user;
    user = other;
    if (_unowned case (:final seq, :final order)) _client._discard(seq, order);
    return true;
  }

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
    ownToken = token;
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
      room: frame.get('room'),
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
    if (connection case final ended?) clock.doubt(ended.heardAt);
    connection?.close();
    connection = _connectedAt = null;
    _client._allowed.forget();
    requests.interrupt(all: forGood);
    _client._reporter.onDisconnect(forGood: forGood);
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
    _client._fallback.update();
    emit(change);
  }
}

const _tokenTimeout = Duration(seconds: 15);
final _emptyToken = StateError('the token is empty');

Future<String> _callTokenSource(TokenSource source, bool refused, Duration timeout) async {
  try {
    final token = await Future.sync(() => source(refused)).timeout(timeout);
    return token.isNotEmpty ? token : throw _emptyToken;
  } catch (error) {
    throw KithException('token', 'The token function failed.', temporary: true, cause: error);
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
