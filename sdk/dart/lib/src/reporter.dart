part of '../kith_client.dart';

/// Sends the queue's fixes, and stills, on the session's connections.
final class _Reporter {
  _Reporter(this._session, this.queue, {required bool stills}) {
    if (stills) this.stills = _Stills(_session.env.now, _sendStill);
  }

  final _Session _session;
  final _FixQueue queue;
  final _pacer = _Pacer();
  final _filter = _RestFilter();
  _Stills? stills;
  int? _serverSession, _positionedIn; // the current session, and the one that has this device's position
  bool _stillDue = false;

  int get _now => _session.env.now();
  int get _staleBefore => _now + (queue.ahead ?? 0) - _session.config!.staleAfter.inMilliseconds;

  /// Returns the fix's sequence number, or null if the device is at rest and [mayOmit] it.
  int? report(Fix fix, {required bool mayOmit}) {
    final allowed = mayOmit && stills != null && _session.isOpen && _positionedIn == _serverSession;
    if (_filter.skips(fix, fix._takenAt(_now), allowed: allowed)) {
      stills?.confirm();
      return null;
    }
    stills?.reported(fix: true);
    return _enqueue(fix._fields, fix._takenAt(_now));
  }

  void still() {
    _sendStill();
    stills?.reported(fix: false);
  }

  /// Prepares the queue for a new connection. Returns whether the server has no position and will get none.
  bool onConnected(_Json frame) {
    final (serverNow, session) = (frame.time('now').millisecondsSinceEpoch, frame.get<int>('session'));
    // An offset is kept while it is within 5 s, so that a slow answer does not reorder fixes.
    bool fits(int ahead) => serverNow > _session.askedAt + ahead - 5000 && serverNow < _now + ahead + 5000;
    queue.ahead = [0, ?queue.ahead].where(fits).firstOrNull ?? serverNow - _now;
    queue.remind(_staleBefore);
    queue.prepare(_now);
    stills?.use(_session.config);
    final isNew = session != _serverSession;
    _serverSession = session;
    return isNew && queue.length == 0;
  }

  void onDisconnect() {
    stills?.use(null);
    _stillDue = false;
    queue.rewind();
  }

  void onAck(int seq) {
    if (!queue.acknowledge(seq)) return;
    if (queue.newest!.ts > _staleBefore) _positionedIn = _serverSession;
    _session.emit(PendingChanged());
  }

  void onRefusal(int seq, {required bool temporary}) {
    if (!queue.refuse(seq, temporary: temporary)) return _session.end(lost, 'A resent fix was temporarily refused.');
    _session.emit(PendingChanged());
    if (!temporary) return;
    _session.connection?.after('repeat', 2000, () {
      queue.prepare(_now);
      flush();
    });
  }

  /// A still that is due before the next ping answers this one, which saves waking the radio again.
  void onPing() {
    final connection = _session.connection!;
    final before = connection.sent;
    stills?.sendIfDue(_session.config!.ping);
    if (connection.sent == before) connection.send('{"type":"pong"}');
  }

  /// Sends what the rate limits allow. Queued requests go first, because one of them may hide the user.
  void flush() {
    final connection = _session.connection;
    while (connection != null && _session.requests.released && (queue.hasUnsent || _stillDue)) {
      const still = (text: '{"type":"still"}', count: 0);
      final frame = queue.hasUnsent ? queue.frame(_session.config!.maxFrameBytes) : still;
      final wait = _pacer.admit(frame.count, _now);
      if (wait > 0) return connection.after('flush', wait, flush);
      frame.count == 0 ? _stillDue = false : queue.markSent(frame.count);
      connection.send(frame.text);
    }
  }

  int _enqueue(_Json fields, int ts) {
    final seq = queue.add(fields, ts, _now);
    _session.emit(PendingChanged());
    flush();
    _session.retryIfDue();
    return seq;
  }

  // A still means nothing to a session without a position, so the last position is reported in its place.
  void _sendStill() {
    if (!_session.isOpen) return;
    if (queue.newest?.fields case final last? when queue.length == 0 && _positionedIn != _serverSession) {
      _enqueue({...last}..removeWhere((key, _) => !const {'lat', 'lng', 'acc', 'mock'}.contains(key)), _now);
    } else {
      _stillDue = true;
      flush();
    }
  }
}
