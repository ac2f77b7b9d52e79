part of '../kith_client.dart';

/// A position report. [time] is by the device's clock, and null means now. Angles are in degrees, distances in metres,
/// [speed] in m/s and [battery] from 0 to 1. Measurements that are null or not finite are omitted.
final class Fix {
  /// Throws an [ArgumentError] unless [lat] and [lng] are finite.
  Fix(
    this.lat,
    this.lng, {
    this.time,
    this.accuracy,
    this.altitude,
    this.speed,
    this.heading,
    this.battery,
    this.mock = false,
  }) {
    if (!lat.isFinite || !lng.isFinite) throw ArgumentError('lat and lng must be finite');
  }
  final double lat, lng;
  final DateTime? time;
  final double? accuracy, altitude, speed, heading, battery;
  final bool mock;

  // As given, unless that is in the future or so old that the receiver's date must be wrong. Seconds passed as
  // milliseconds stay as they are, so that the server reports the mistake.
  int _takenAt(int now) {
    final ts = time?.millisecondsSinceEpoch ?? now;
    return (ts <= now && now - ts < 15 * 365 * Duration.millisecondsPerDay) || (ts > 0 && ts < 1e11) ? ts : now;
  }

  _Json get _fields {
    final all = {
      'lat': lat,
      'lng': lng,
      'acc': accuracy,
      'alt': altitude,
      'speed': speed,
      'heading': heading,
      'battery': battery,
    };
    return {...all..removeWhere((_, value) => value == null || !value.isFinite), if (mock) 'mock': true};
  }
}

/// A fix in the queue. History identifies it by [seq] and [ts], so neither changes once it may have been stored. It is
/// sent only after [ts] has been [corrected] to the server's clock.
final class _Queued {
  _Queued(this.fields, this.seq, this.ts, {required this.corrected});
  final _Json fields;
  int seq, ts;
  bool corrected;
}
