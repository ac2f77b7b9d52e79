part of '../kith_client.dart';

/// Keeps frames with fixes within the server's default rate limits.
final class _Pacer {
  final _frames = _Bucket(4, 20); // the server allows 5 per second, with a burst of 50
  final _fixes = _Bucket(400, 8000); // in batches; the server allows 500 and 10,000

  /// Counts a frame of so many [fixes] and returns 0, or returns the milliseconds until it can be sent.
  int admit(int fixes, int now) {
    final batched = fixes > 1 ? fixes : 0;
    final wait = max(_frames.wait(1, now), _fixes.wait(batched, now));
    if (wait > 0) return wait;
    _frames.level -= 1;
    _fixes.level -= batched;
    return 0;
  }
}

final class _Bucket {
  _Bucket(this._perSecond, this._burst) : level = _burst;

  final double _perSecond, _burst;
  double level;
  int _at = 0;

  int wait(int tokens, int now) {
    level = min(_burst, level + max(now - _at, 0) / 1000 * _perSecond);
    _at = now;
    return max(((tokens - level) / _perSecond * 1000).ceil(), 0);
  }
}
