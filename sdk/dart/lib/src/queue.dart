part of '../kith_client.dart';

/// The unacknowledged fixes, in rising order of sequence number. When it is full, the oldest is dropped and counted.
final class _FixQueue {
  /// Restores what an earlier run left. Without a [device], it keeps that run's name or makes up one.
  _FixQueue(this._capacity, this._journal, String? device) {
    final stored = _journal.read();
    this.device = device ?? stored.device ?? 'dart-${Random.secure().nextInt(1 << 32).toRadixString(36)}';
    _seq = _tried = stored.seq;
    dropped = max(stored.fixes.length - _capacity, 0);
    _fixes.addAll(stored.fixes.skip(dropped));
    _rewrite();
  }

  final int _capacity;
  final _Journal _journal;
  final _fixes = <_Queued>[];
  final _deferred = <_Queued>[]; // refused temporarily
  int _sent = 0; // how many of _fixes were sent on this connection
  int _tried = 0; // fixes up to this seq may have been sent on an earlier connection
  int _seq = 0;
  _Queued? _reminder; // an acknowledged fix that is being sent again
  _Queued? newest; // the last acknowledged fix
  int? ahead; // ms by which the server's clock is ahead of the device's; null until the first connection
  late final String device;
  int dropped = 0;

  int get length => _fixes.length + _deferred.length;
  bool get hasUnsent => _fixes.length > _sent;
  bool get durable => _journal.working;

  int add(_Json fields, int ts, int now) {
    final queued = _Queued(fields, _nextSeq(now), ts + (ahead ?? 0), corrected: ahead != null);
    _fixes.add(queued);
    _journal.add(queued);
    if (length > _capacity) {
      final oldest = _deferred.isNotEmpty ? _deferred.removeAt(0) : _take(0);
      if (oldest != _reminder) dropped++;
      _forget([oldest]);
    }
    return queued.seq;
  }

  /// Removes the sent fixes up to [seq], and returns whether there were any.
  bool acknowledge(int seq) {
    final done = _fixes.take(_sent).takeWhile((fix) => fix.seq <= seq).toList();
    if (done.isEmpty) return false;
    _fixes.removeRange(0, done.length);
    _sent -= done.length;
    newest = done.last;
    _forget(done);
    return true;
  }

  /// Removes a refused fix, or sets it aside for [prepare] if the refusal is [temporary].
  ///
  /// Returns false if the fix may already be in history from an earlier connection. It must then keep its
  /// sequence number, which takes a new connection.
  bool refuse(int seq, {required bool temporary}) {
    final index = _fixes.indexWhere((fix) => fix.seq == seq);
    if (index < 0) return true;
    final again = temporary && _fixes[index] != _reminder;
    if (again && seq <= _tried) return false;
    again ? _deferred.add(_take(index)) : _forget([_take(index)]);
    return true;
  }

  /// Corrects the times of fixes from before the first connection, and queues deferred fixes again. Those get a new
  /// sequence number, because the acknowledgement of a later fix would cover the old one.
  void prepare(int now) {
    if (_deferred.isEmpty && _fixes.every((fix) => fix.corrected)) return;
    _fixes.addAll(_deferred.map((fix) => fix..seq = _nextSeq(now)));
    _deferred.clear();
    for (final fix in _fixes.where((fix) => !fix.corrected)) {
      fix.ts = min(fix.ts, now) + (ahead ?? 0);
      fix.corrected = true;
    }
    _rewrite(); // before they are sent, or a crash could put both versions into history
  }

  /// If the queue is empty, repeats the newest fix unless it is older than [since]: a restarted node has no position.
  void remind(int since) {
    if (newest case final fix? when length == 0 && fix.ts >= since) _fixes.add(_reminder = fix);
  }

  /// Marks all fixes as unsent, for the next connection.
  void rewind() {
    if (_sent > 0) _tried = max(_tried, _fixes[_sent - 1].seq);
    _sent = 0;
  }

  /// Encodes as many unsent fixes as fit in a frame. Call [markSent] once it is sent.
  ({String text, int count}) frame(int maxBytes) {
    final parts = <String>[];
    var bytes = 64; // the envelope
    for (final fix in _fixes.skip(_sent).take(1000)) {
      final part = jsonEncode({'seq': fix.seq, 'ts': fix.ts, ...fix.fields});
      bytes += part.length + 1;
      if (parts.isNotEmpty && bytes > maxBytes) break;
      parts.add(part);
    }
    if (parts.length == 1) return (text: '{"type":"fix",${parts.single.substring(1)}', count: 1);
    return (text: '{"type":"fixes","fixes":[${parts.join(',')}]}', count: parts.length);
  }

  void markSent(int count) => _sent += count;

  // Using the time keeps sequence numbers rising across restarts without a file.
  int _nextSeq(int now) => _seq = max(_seq + 1, now);

  _Queued _take(int index) {
    if (index < _sent) _sent--;
    return _fixes.removeAt(index);
  }

  void _forget(List<_Queued> fixes) {
    if (length == 0) return _journal.clear(_seq);
    _journal.appended > 2 * length + 1000 ? _rewrite() : _journal.remove(fixes);
  }

  void _rewrite() => _journal.rewrite(device, _seq, _fixes.followedBy(_deferred));
}
