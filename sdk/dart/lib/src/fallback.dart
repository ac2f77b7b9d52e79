part of '../kith_client.dart';

/// How long a choice waits for a socket, and an SOS for its fix.
const _socketWait = Duration(seconds: 2);

/// Sends the outbox over HTTP while there is no socket. A new socket takes over at once, since the server recognizes
/// a repeated choice or fix.
final class _Fallback {
  _Fallback(this._client);

  final KithClient _client;

  /// Whether an SOS was started over HTTP. Newer fixes then follow it.
  bool following = false;
  Object? _attempt; // the one that is under way
  Timer? _wait, _retry;
  String _token = '';
  int _failures = 0;
  int? _posted; // the seq of the last fix that was delivered

  _Session get _session => _client._session;
  _Store get _store => _client._store;
  List<_Command> get _choices => _store.choices.all;
  bool get _needed => _session.running && !_session.isOpen && _session._source != null;
  bool get _hasNewFix => _store.fixes._uncorrected || _store.fixes.latest?.seq != _posted;
  bool get _due => _needed && !_store.signedOut && (_choices.isNotEmpty || (following && _hasNewFix));

  /// Call it when the connection or the queues have changed. A [newChoice] does not wait out a long pause.
  void update({bool newChoice = false}) {
    if (!_needed) {
      _cancelTimers();
      _attempt = _posted = null;
      following = false;
      _failures = 0;
    } else if (_attempt == null && _due && (_retry == null || newChoice)) {
      _wait ??= Timer(_socketWait, _run);
    }
  }

  void _cancelTimers() {
    _wait?.cancel();
    _retry?.cancel();
    _wait = _retry = null;
  }

  Future<void> _run() async {
    _cancelTimers();
    final attempt = _attempt = Object();
    var failed = false;
    try {
      await _send(
        attempt,
        refused: false,
      ).onError<KithException>((_, _) => _send(attempt, refused: true), test: (error) => error.code == 'unauthorized');
    } on KithException {
      failed = true;
    }
    if (attempt != _attempt) return;
    _attempt = null;
    if (failed) _retry = Timer(Duration(milliseconds: min(1000 << min(_failures, 4), 10000)), _run);
    _failures = failed ? _failures + 1 : 0;
    update();
  }

  Future<void> _send(Object attempt, {required bool refused}) async {
    if (attempt != _attempt || !_due) return;
    await _signIn(attempt, refused: refused);
    await _dateFixes(attempt);
    for (var located = false; attempt == _attempt;) {
      _store.sync(); // another isolate may have stored a hide
      if (_store.signedOut) return;
      switch (_choices) {
        case []:
          return following ? _postFix(attempt, null) : null;
        case [_Command(isSos: true)] when !located: // no fix overtakes another choice
          located = true;
          _posted = null;
          await _postFix(attempt, _socketWait).onError<KithException>((_, _) {}); // the SOS is sent regardless
        case [final entry, ...]:
          await _postChoice(attempt, entry);
      }
    }
  }

  Future<void> _signIn(Object attempt, {required bool refused}) async {
    final token =
        (refused ? null : _session.token) ?? await _callTokenSource(_session._source!, refused, _tokenTimeout);
    if (attempt != _attempt) throw _notSent;
    _token = token;
    if (token == _session.ownToken) return;
    final user = _subject(token) ?? (await _call(attempt, ['me'])).get<String>('user');
    if (!_session._adopt(user)) throw const KithException('token', _anotherUser);
    _session.ownToken = token;
  }

  // The fixes get the time with which the socket will send them too.
  Future<void> _dateFixes(Object attempt) async {
    final clock = _session.clock, askedAt = clock.now();
    clock.measure((await _call(attempt, ['time'])).time('now').millisecondsSinceEpoch, askedAt);
    _store.update(_store.fixes.correct);
    clock.doubt(clock.now());
  }

  Future<void> _postChoice(Object attempt, _Command entry) async {
    // Sent after this choice, an earlier request could undo it.
    if (!entry.isSos) _session.requests.failBefore(entry.order);
    final choice = entry.encode(_session.clock, atOnce: false, awaited: entry.calls.isNotEmpty);
    final answer = await _call(attempt, ['me', 'choices'], body: {'choice': choice});
    var error = answer['refused'] == null ? null : _Upload._refusal(answer.get('refused'));
    if (_needsLinkRoute(entry, error)) {
      error = await _endByRoute(entry, _session.env, _session.url, _token, _session.waits.answer);
    }
    if (!_choices.contains(entry)) return; // it was cancelled or replaced
    if (_session.user case final user? when entry.isSos && error == null) {
      following = true;
      _client._account.setCall(
        user,
        _client.sosCalls[user] ?? Sos._({'user': user, 'since': _session.clock.serverNow}),
      );
    }
    _client._outbox
      .._settle(entry, error == null ? ChoiceOutcome.confirmed : ChoiceOutcome.refused, answer: answer, error: error)
      ..send();
  }

  // The fix stays queued, so that the socket sends the backlog in order.
  Future<void> _postFix(Object attempt, Duration? limit) async {
    final fix = _store.fixes.latest;
    if (fix == null || fix.seq == _posted || _store.hasUnreadChoices || _session.signedOut) return;
    _store.fixes.keepSeq(fix);
    final fixes = [fix.json];
    await _call(attempt, ['fixes'], body: {'fixes': fixes}, limit: limit);
    _posted = fix.seq;
  }

  /// Fails unless the server has answered, and no socket has opened meanwhile.
  Future<_Json> _call(Object attempt, List<String> path, {_Json? body, Duration? limit}) async {
    final (method, text) = body == null ? ('GET', null) : ('POST', jsonEncode({'device': _store.device, ...body}));
    final url = _httpUrl(_session.url, path);
    final response = await _callHttp(_session.env, method, url, _token, text, limit ?? _session.waits.answer);
    if (attempt != _attempt) throw _interrupted();
    return response.$1 == 200 ? _parseObject(response.$2) : throw _problem(response);
  }
}
