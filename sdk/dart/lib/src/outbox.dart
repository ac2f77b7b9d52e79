part of '../kith_client.dart';

/// A call of the app that waits for the answer to a choice. The timer runs until the choice is sent.
final class _Call {
  final answer = Completer<_Json>();
  Timer? timer;
}

/// Sends the protective choices one at a time, until each is answered. A choice outlives the call that made it.
final class _Outbox {
  _Outbox(this._session, this._list, this._onSettled, this._onProgress);

  final _Session _session;
  final _ChoiceList _list;
  final void Function(_Json message, {required bool confirmed}) _onSettled;

  /// Called when requests, choices or fixes may have become ready to send.
  final void Function() _onProgress;
  // ignore: close_sinks, because a closed client can be started again.
  final events = StreamController<ChoiceEvent>.broadcast();
  List<Choice> _announced = const [];
  _Connection? _pausedOn; // the connection that waits after a temporary error
  Completer<void>? _drained;
  bool _sending = false;
  int _failures = 0;

  /// Whether fixes and stills must wait.
  bool get holdsFixes {
    if (_list.all.isEmpty) return false;
    final restricts = _list.all.any((entry) => !entry.isSos);
    if (restricts) return true;
    // Friends need the positions most when the server cannot store the SOS.
    final sosFailed = _failures > 0;
    if (sosFailed) return false;
    // A request behind the SOS, such as the end of a hide, decides how the server treats later fixes.
    return _session.requests.queued;
  }

  bool isLeaving(String room) =>
      _list.all.any((entry) => entry.message['op'] == 'leave' && entry.message['room'] == room);

  Future<_Json> add(_Command command) {
    if (command.expired) return Future.error(const KithException('bad_time', 'until is in the past.', field: 'until'));
    // The server could never answer it, and it would hold back all fixes.
    if (jsonEncode(command.message).length > 4096) return Future.error(_tooLarge);
    final entry = _list.add(command);
    if (entry == null) return Future.error(_outboxFull);
    final call = _Call();
    entry.calls.add(call);
    if (!entry.inFlight) call.timer = Timer(_session.waits.connection, () => _expire(call));
    if (!_session.running) _fail(entry, _stillWaiting(_notSent));
    if (_session.state == KithState.waiting) _session.wake();
    _session.requests.sendReady();
    send(justMade: command);
    _session._client._fallback.update(newChoice: true);
    _onProgress();
    return call.answer.future;
  }

  void cancelSos() => cancel((entry) => entry.isSos, const KithException('cancelled', 'The SOS was cancelled.'));

  void cancel(bool Function(_Command) test, KithException reason) {
    for (final entry in _list.all.where(test).toList()) {
      _settle(entry, ChoiceOutcome.cancelled, error: reason);
    }
  }

  /// Reports changes of the list, and sends the oldest choice if possible.
  void send({_Command? justMade}) {
    _announce();
    final (entry, connection) = (_list.all.firstOrNull, _session.connection);
    if (entry == null) return _endDrain();
    if (_sending || !_session.requests.released || connection == null || connection == _pausedOn) return;
    _sending = entry.inFlight = true;
    for (final call in entry.calls) {
      call.timer?.cancel();
    }
    final frame = entry.encode(_session.clock, atOnce: entry == justMade, awaited: entry.calls.isNotEmpty);
    unawaited(_exchange(entry, frame, connection));
  }

  /// Completes when no choice waits, when the client stops, or after the time that an answer may take.
  Future<void> drain() => (_drained = Completer()).future.timeout(_session.waits.answer, onTimeout: () {});

  /// Fails all calls with [error], because the client has stopped.
  void failCalls([KithException? error]) {
    for (final entry in _list.all) {
      _fail(entry, error ?? _stillWaiting(entry.inFlight ? _interrupted() : _notSent));
    }
    _endDrain();
  }

  Future<void> _exchange(_Command entry, _Json frame, _Connection connection) async {
    _Json? answer;
    KithException? error;
    try {
      answer = await _session.ask(frame);
    } on KithException catch (thrown) {
      error = thrown;
    }
    final isGuest = _session._source == null;
    if (_needsLinkRoute(entry, error) && !isGuest) {
      error = await _answerByRoute(entry);
      answer = {};
    }
    _sending = entry.inFlight = false;
    if (error != null && error.temporary) {
      _fail(entry, _stillWaiting(error));
      if (connection == _session.connection) _retry(connection, error);
    } else {
      final outcome = error == null ? ChoiceOutcome.confirmed : ChoiceOutcome.refused;
      if (_list.all.contains(entry)) _settle(entry, outcome, answer: answer, error: error);
    }
    _onProgress();
  }

  /// Returns the error that stands for the socket's answer, if any.
  Future<KithException?> _answerByRoute(_Command entry) async {
    try {
      return await _endByRoute(entry, _session.env, _session.url, _session.token ?? '', _session.waits.answer);
    } on KithException catch (cause) {
      return KithException('unavailable', 'The link could not be ended yet.', temporary: true, cause: cause);
    }
  }

  void _retry(_Connection connection, KithException error) {
    if (error == _timedOut) return _session.end(lost, 'A choice got no answer.', abandoned: true);
    _pausedOn = connection;
    connection.after('choice', min(1000 << min(_failures++, 4), 10000), () {
      _pausedOn = null;
      _onProgress();
    });
  }

  void _settle(_Command entry, ChoiceOutcome outcome, {_Json? answer, KithException? error}) {
    if (entry == _list.all.firstOrNull) {
      // The next choice does not wait out this one's pause.
      _pausedOn = null;
      _failures = 0;
    }
    _list.remove(entry);
    _onSettled(entry.message, confirmed: error == null);
    error == null ? _takeCalls(entry).forEach((call) => call.answer.complete(answer)) : _fail(entry, error);
    events.add(ChoiceSettled(entry.choice, outcome, error));
  }

  void _expire(_Call call) {
    for (final entry in _list.all) {
      entry.calls.remove(call);
    }
    call.answer.completeError(_stillWaiting(_notSent));
  }

  void _fail(_Command entry, KithException error) =>
      _takeCalls(entry).forEach((call) => call.answer.completeError(error));

  KithException _stillWaiting(KithException error) => KithException(
    error.code,
    '${error.message} ${_session._client.durable ? _stored : _inMemory}',
    temporary: true,
    waiting: true,
    field: error.field,
    cause: error.cause,
  );

  List<_Call> _takeCalls(_Command entry) {
    final calls = [for (final call in entry.calls) call..timer?.cancel()];
    entry.calls.clear();
    return calls;
  }

  void _announce() {
    final (before, now) = (_announced, _list.waiting);
    _announced = now;
    if (before.length != now.length || !before.every(now.contains)) events.add(ChoicesChanged());
  }

  void _endDrain() {
    _drained?.complete();
    _drained = null;
  }
}

const _outboxFull = KithException('too_many', 'Too many choices are waiting. This one was not kept.', temporary: true);
const _stored = 'The choice is kept, and will be sent when possible.';
const _inMemory = 'The choice is kept only in memory. Keep this client running until it has been sent, or it is lost.';
