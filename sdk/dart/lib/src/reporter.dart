part of '../kith_client.dart';

/// Sends the queue's fixes, and stills, on the session's connections.
final class _Reporter {
  _Reporter(this._session, this._store, {required bool stills}) {
    if (stills) this.stills = _Stills(_clock.now, _sendStill);
  }

  final _Session _session;
  final _Store _store;
  final _pacer = _Pacer();
  final _filter = _RestFilter();
  _Stills? stills;
  int? _serverSession, _positionedIn; // the current session, and the one that has this device's position
  _Queued? _undated; // the last fix that was reported without a connection
  bool _stillDue = false;
  bool _rested = false; // a still has followed the last fix
  bool _delivered = false; // this connection has carried the last fix
  int? _stoppedAt; // when the client was closed, unless the app has reported since

  // After a longer stop the device may have moved unnoticed, and a still would show its last fix, even a restricted one.
  static const int _longestStopMs = 30000;

  _FixQueue get queue => _store.fixes;
  _Clock get _clock => _session.clock;
  int get _staleBefore => _clock.serverNow - _session.config!.staleAfter.inMilliseconds;
  bool get _maySend => _session.requests.released && !_store.hasUnreadChoices && !_session._client._outbox.holdsFixes;

  /// Returns the fix's sequence number, or null if the device is at rest and [mayOmit] it.
  int? report(Fix fix, {required bool mayOmit}) {
    _session.connection?.checkClock();
    _stoppedAt = null;
    final queued = _Queued.of(fix, _clock);
    final takenAt = min(queued.ts - (_clock.ahead ?? 0), _clock.now());
    queued.corrected ? stills?.confirm(takenAt) : _undated = queued;
    final allowed = mayOmit && stills != null && _session.isOpen && _positionedIn == _serverSession;
    if (_filter.skips(fix, takenAt, allowed: allowed)) {
      stills?.sendIfDue(Duration.zero);
      return null;
    }
    stills?.reported(fix: true);
    _rested = false;
    final seq = queue.add(queued);
    _session.emit(PendingChanged());
    flush();
    _session._client._fallback.update();
    _session.retryIfDue();
    return seq;
  }

  void still() {
    _stoppedAt = null;
    _sendStill();
    stills
      ?..confirm(_clock.now())
      ..reported(fix: false);
  }

  void pauseStills() {
    _undated = null;
    stills?.pause();
  }

  /// Prepares the queue for a new connection. Returns whether the server has no position and will get no recent fix.
  bool onConnected(_Json frame) {
    final session = frame.get<int>('session');
    if (_stoppedAt case final at? when (_clock.now() - at).abs() > _longestStopMs) pauseStills();
    _stoppedAt = null;
    _clock.measure(frame.time('now').millisecondsSinceEpoch, _session.askedAt);
    _store.update(queue.correct);
    queue.remind(_staleBefore);
    if (_undated case final fix?) {
      if (!fix.corrected) _clock.correctAll([fix]); // an upload has delivered it
      stills?.confirm(fix.ts - _clock.ahead!);
      _undated = null;
    }
    stills?.use(_session.config);
    final isNew = session != _serverSession;
    _serverSession = session;
    // The last fix may be stale or from a hide. Only a still then shows the user.
    final needsStill = queue.length == 0 || isNew && _rested;
    if (_positionedIn != session && needsStill && queue.newest != null) stills?.beat();
    final locates = queue.length > 0 && (queue.latest?.ts ?? 0) >= _staleBefore;
    return isNew && !locates;
  }

  void onDisconnect({required bool forGood}) {
    if (forGood) _stoppedAt ??= _clock.now();
    stills?.use(null);
    _stillDue = _delivered = false;
    queue.rewind();
  }

  void onAck(int seq) {
    if (!queue.acknowledge(seq)) return;
    if ((queue.newest?.ts ?? 0) > _staleBefore) _positionedIn = _serverSession;
    _session.emit(PendingChanged());
  }

  void onRefusal(int seq, {required bool temporary}) {
    if (!queue.refuse(seq, temporary: temporary)) return _resendUnchanged();
    _session.emit(PendingChanged());
    if (!temporary) return;
    _session.connection?.after('repeat', 2000, () => queue.requeue() ? flush() : _resendUnchanged());
  }

  /// A still that is due before the next ping answers this one, which saves waking the radio again.
  void onPing() {
    final connection = _session.connection!;
    final before = connection.sent;
    stills?.sendIfDue(_session.config!.ping);
    if (connection.sent == before) connection.send('{"type":"pong"}');
  }

  /// Sends what the rate limits allow. Waiting restrictions go first, because one of them may hide the user.
  void flush() {
    final connection = _session.connection;
    if (_maySend && _clock.sure) queue.correct();
    while (connection != null && _maySend && (queue.hasUnsent || _stillDue)) {
      final frame = queue.hasUnsent ? queue.frame(_session.config!.maxFrameBytes) : (text: _still(), count: 0);
      final wait = _pacer.admit(frame.count, _clock.now());
      if (wait > 0) return connection.after('flush', wait, _resume);
      frame.count == 0 ? _stillDue = false : queue.markSent(frame.count);
      _delivered = true;
      connection.send(frame.text);
    }
  }

  void _resume() {
    _store.sync(); // another client may have stored a hide
    flush();
  }

  void _resendUnchanged() => _session.end(lost, 'A resent fix was temporarily refused.');

  void _sendStill() {
    if (!_session.isOpen) return;
    _store.sync(); // an upload may have delivered a later position
    _stillDue = _rested = true;
    flush();
  }

  // A bare still means nothing to a session without a position, so it carries the last fix, with that fix's time.
  // So does the first of a connection: the server shows a fix that it has withheld only if the same one has carried it.
  String _still() {
    final known = _positionedIn == _serverSession && _delivered;
    final last = queue.length == 0 && !known ? queue.newest?.json : null;
    last?.removeWhere((key, _) => !const {'lat', 'lng', 'ts', 'acc', 'mock'}.contains(key));
    return jsonEncode({'type': 'still', ...?last});
  }
}
