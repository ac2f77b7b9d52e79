// How rarely a device at rest reports. The Go and JavaScript clients have the same rules.

part of '../kith_client.dart';

/// Finds the fixes that only repeat where a device has been resting for two minutes.
final class _RestFilter {
  Fix? _anchor, _sent;
  int _anchoredAt = 0;

  /// Returns whether to omit [fix], which was taken at [ts]. It must see every fix, even while none is [allowed] to go.
  bool skips(Fix fix, int ts, {required bool allowed}) {
    final (anchor, sent) = (_anchor, _sent);
    if (anchor == null || ts < _anchoredAt || (fix.speed ?? 0) >= 0.7 || _moved(anchor, fix)) {
      _anchor = fix;
      _anchoredAt = ts;
    }
    if (allowed && sent != null && !_isNews(sent, fix) && ts - _anchoredAt >= 120000) return true;
    _sent = fix;
    return false;
  }

  // Comparisons with NaN are false, so an unknown measurement is never news.
  static bool _isNews(Fix sent, Fix fix) {
    final accuracy = sent.accuracy ?? double.nan;
    final sharper = accuracy > 20 && (fix.accuracy ?? double.nan) < accuracy / 2;
    return sharper || ((fix.battery ?? double.nan) - (sent.battery ?? double.nan)).abs() >= 0.05 || _moved(sent, fix);
  }

  static bool _moved(Fix from, Fix to) {
    const metresPerDegree = 111195;
    final accuracy = to.accuracy ?? 0;
    final north = to.lat - from.lat;
    final east = ((to.lng - from.lng + 540) % 360 - 180) * cos(from.lat * pi / 180);
    return sqrt(north * north + east * east) * metresPerDegree > (accuracy.isFinite ? accuracy.clamp(20, 100) : 20);
  }
}

/// Schedules `still` frames, which keep a stationary user visible for an hour after the position was last known to hold.
final class _Stills {
  _Stills(this._now, this._send);

  final int Function() _now;
  final void Function() _send;
  ServerConfig? _config;
  Timer? _timer;
  int? _confirmedAt; // when the position was last known to hold
  int _sentAt = 0, _fixedAt = 0;

  /// While the app is visible, stills continue beyond the hour.
  bool visible = false;

  /// Starts with the settings of a new connection, or stops with null.
  void use(ServerConfig? config) {
    _config = config;
    reported(fix: true);
  }

  /// Notes that a [fix] or a still was sent.
  void reported({required bool fix}) {
    _sentAt = _now();
    if (fix) _fixedAt = _sentAt;
    _schedule();
  }

  /// Notes that the position held at [time], by the device's clock.
  void confirm(int time) {
    _confirmedAt = min(max(time, _confirmedAt ?? time), _now());
    _schedule();
  }

  void pause() {
    _confirmedAt = null;
    _schedule();
  }

  void sendIfDue(Duration within) {
    if (_dueIn() case final ms? when ms <= within.inMilliseconds) beat();
  }

  // The interval grows with the rest, up to a limit at which two stills in a row can be lost.
  int? _dueIn() {
    final (config, confirmedAt) = (_config, _confirmedAt);
    if (config == null || confirmedAt == null) return null;
    if ((_now() - confirmedAt).abs() >= Duration.millisecondsPerHour) return null;
    final longest = config.staleAfter.inMilliseconds * 3 ~/ 10;
    final interval = max<int>(config.fixInterval.inMilliseconds, min(_sentAt - _fixedAt, longest));
    return interval - max<int>(_now() - _sentAt, 0);
  }

  void _schedule() {
    _timer?.cancel();
    if (_dueIn() case final ms?) _timer = Timer(Duration(milliseconds: ms), beat);
  }

  /// Sends a still now, unless the position is too old to vouch for.
  void beat() {
    if (_dueIn() == null) return;
    _send();
    if (visible) _confirmedAt = _now();
    reported(fix: false);
  }
}
