part of '../kith_client.dart';

const Waits _usualWaits = (
  connection: Duration(seconds: 20),
  answer: Duration(seconds: 10),
  firstRetryMs: 500,
  longestRetryMs: 20000,
);
const _maxRequests = 64;

final class _Request {
  _Request(this.order, this.send, this.timer);
  final int order;
  final answer = Completer<_Json>();
  void Function(String id)? send; // null once sent
  Timer timer;
}

/// The requests that wait for a connection or for an answer.
final class _Requests {
  _Requests(this._waits, this._isBehindChoice);

  final Waits _waits;
  final bool Function(int order) _isBehindChoice;
  final _pending = <String, _Request>{};

  /// Rises with each request and choice.
  int order = 0;

  /// Whether there is a connection on which queued requests can be sent.
  bool released = false;

  /// Whether a request has not been sent yet.
  bool get queued => _pending.values.any((request) => request.send != null);

  /// Adds a request, which [send] transmits with the given id. An [urgent] one overtakes the queue and has a higher
  /// limit, so that a full queue cannot prevent token renewal or rejoining rooms.
  Future<_Json> add(void Function(String id) send, {bool urgent = false}) {
    if (_pending.length >= (urgent ? 2 : 1) * _maxRequests) return Future.error(_tooMany);
    final id = '${++order}';
    final request = _pending[id] = _Request(order, send, Timer(_waits.connection, () => fail(id, _notSent)));
    urgent ? _send(id, request) : sendReady();
    return request.answer.future;
  }

  /// Sends the queued requests in order, except those that were made after a choice that still waits.
  void sendReady() {
    if (released) Map.of(_pending).forEach((id, request) => _isBehindChoice(request.order) ? null : _send(id, request));
  }

  /// Fails the requests that were sent on a connection that has ended, and with [all] the queued ones too.
  void interrupt({required bool all}) {
    released = false;
    for (final MapEntry(key: id, value: request) in _pending.entries.toList()) {
      if (all || request.send == null) fail(id, request.send == null ? _interrupted() : _notSent);
    }
  }

  /// Fails the requests that were made before the one with this [order].
  void failBefore(int order) => Map.of(_pending).forEach((id, request) => request.order < order && fail(id, _notSent));

  void complete(String? id, _Json answer) => _remove(id)?.complete(answer);

  /// Returns whether the request was pending.
  bool fail(String? id, KithException error) => (_remove(id)?..completeError(error)) != null;

  Completer<_Json>? _remove(String? id) => (_pending.remove(id)?..timer.cancel())?.answer;

  void _send(String id, _Request request) {
    final send = request.send;
    if (send == null) return;
    request.send = null;
    request.timer.cancel();
    request.timer = Timer(_waits.answer, () => fail(id, _timedOut));
    try {
      send(id);
    } on KithException catch (error) {
      fail(id, error);
    }
  }
}
