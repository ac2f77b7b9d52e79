part of '../kith_client.dart';

/// Whether a close code forbids reconnecting.
bool _isFinal(int code) => switch (code) {
  4002 || 4004 || 4005 => false, // a new token fixes the first, and a stalled network causes the others
  1002 || 1007 || 1009 || (>= 4000 && < 4100) => true,
  _ => false,
};

/// Chooses the delay before the next connection: full jitter, with a limit that doubles from 500 ms to 20 s.
final class _Backoff {
  _Backoff(this._random, this._waits);

  /// A connection that lasts this many milliseconds ends a series of failures.
  static const int stable = 60000;

  final double Function() _random;
  final Waits _waits;
  int _failures = 0;
  int? _suggested;

  /// Whether the server chose the last delay.
  bool imposed = false;

  /// Uses the server's `retry_after_ms` for the next delay only.
  void suggest(double ms) => _suggested = ms.clamp(0, 60000).round();

  /// Returns the delay in milliseconds after a connection that [lasted] so long, or 0 if it never opened.
  int next(int lasted, int code) {
    if (lasted >= stable) _failures = 0;
    // Reconnecting at once is not repeated, or two nodes could pass the client back and forth.
    final atOnce = code >= 4200 && code < 4300 && lasted > 0 && _failures == 0;
    final chosen = _suggested ?? (atOnce ? 0 : null);
    _suggested = null;
    imposed = chosen != null;
    final limit = min(_waits.firstRetryMs << min(_failures++, 10), _waits.longestRetryMs);
    return chosen ?? (_random() * limit).round();
  }
}
