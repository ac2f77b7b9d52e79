part of '../kith_client.dart';

/// Converts the device's times to the server's clock. All times are Unix milliseconds.
final class _Clock {
  _Clock(this.now);

  /// The device's time.
  final int Function() now;

  /// How far the server's clock is ahead of the device's; null until it has been measured.
  int? ahead;
  bool? _satellite; // whether the last fix that left no doubt had satellite time
  final _fromServer = <int>{}; // the latest 1,024

  int get serverNow => now() + (ahead ?? 0);

  /// Takes the server's [time] from the answer to a request that was sent at [askedAt].
  void measure(int time, int askedAt) {
    // An offset is kept while it is within 5 s, so that a slow answer does not reorder fixes.
    bool fits(int ahead) => time > askedAt + ahead - 5000 && time < now() + ahead + 5000;
    ahead = [0, ?ahead].where(fits).firstOrNull ?? time - now();
  }

  /// Returns how old a fix with the time [given] was when the app reported it. That time is either the device's or
  /// a satellite's, which does not depend on the device's clock.
  int age(int given, int reportedAt) {
    final (device, satellite) = (reportedAt - given, reportedAt + (ahead ?? 0) - given);
    bool fresh(int age) => age >= -5000 && age <= 60000;
    if (fresh(device) != fresh(satellite)) {
      _satellite = fresh(satellite);
      return max(fresh(satellite) ? satellite : device, 0);
    }
    final remembered = _satellite == null ? -1 : (_satellite! ? satellite : device);
    if (remembered >= 0) return remembered;
    return min(device, satellite) >= 0 ? min(device, satellite) : max(max(device, satellite), 0);
  }

  /// Notes a [time] that the server gave, so that it is not converted if the app passes it back.
  void noteServerTime(DateTime? time) {
    if (time == null) return;
    _fromServer
      ..remove(time.millisecondsSinceEpoch)
      ..add(time.millisecondsSinceEpoch);
    if (_fromServer.length > 1024) _fromServer.remove(_fromServer.first);
  }

  bool isServerTime(Object? time) => _fromServer.contains(time);
}
