// A fake of the parts of the geolocator package that the README's example uses.

import 'dart:async';

enum LocationPermission { denied, deniedForever, whileInUse, always }

enum ServiceStatus { disabled, enabled }

enum LocationAccuracy { high }

typedef Position = ({
  double latitude,
  double longitude,
  DateTime timestamp,
  double accuracy,
  double speed,
  bool isMocked,
});

class LocationSettings {}

class AndroidSettings extends LocationSettings {
  AndroidSettings({
    LocationAccuracy? accuracy,
    Duration? intervalDuration,
    ForegroundNotificationConfig? foregroundNotificationConfig,
  });
}

class AppleSettings extends LocationSettings {
  AppleSettings({LocationAccuracy? accuracy, bool? showBackgroundLocationIndicator});
}

class ForegroundNotificationConfig {
  const ForegroundNotificationConfig({required String notificationTitle, required String notificationText});
}

abstract final class Geolocator {
  static bool enabled = true;
  static LocationPermission permission = LocationPermission.denied;
  // ignore: close_sinks
  static final positions = StreamController<Position>.broadcast(), status = StreamController<ServiceStatus>.broadcast();

  static Future<bool> isLocationServiceEnabled() async => enabled;
  static Future<LocationPermission> checkPermission() async => permission;
  static Future<LocationPermission> requestPermission() async => permission;
  static Stream<ServiceStatus> getServiceStatusStream() => status.stream;
  static Stream<Position> getPositionStream({LocationSettings? locationSettings}) => positions.stream;
}
