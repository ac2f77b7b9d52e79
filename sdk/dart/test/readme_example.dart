import 'dart:async';
import 'dart:io';

import 'package:kith_client/kith_client.dart';

import 'geolocator.dart';

/// Reports positions while location is on and allowed. [onProblem] gets the reason why it is not, or null.
class LocationSharing {
  LocationSharing(this.kith, this.onProblem) {
    _status = Geolocator.getServiceStatusStream().listen((_) => refresh(), onError: _pause);
  }

  final KithClient kith;
  final void Function(Object?) onProblem;
  StreamSubscription<Object>? _status, _positions;

  Future<void> refresh({bool ask = false}) async {
    try {
      if (!await Geolocator.isLocationServiceEnabled()) return _pause('Location is turned off.');
      final permission = await (ask ? Geolocator.requestPermission() : Geolocator.checkPermission());
      const granted = [LocationPermission.whileInUse, LocationPermission.always];
      if (!granted.contains(permission)) return _pause('Location is not allowed.');
      if (_status == null) return; // disposed in the meantime
      _positions ??= Geolocator.getPositionStream(locationSettings: _settings).listen(_report, onError: _pause);
      onProblem(null);
    } on Exception catch (error) {
      _pause(error);
    }
  }

  void dispose() {
    _status?.cancel().ignore();
    _status = null;
    _pause(null);
  }

  void _report(Position p) => kith.report(
    Fix(p.latitude, p.longitude, time: p.timestamp, accuracy: p.accuracy, speed: p.speed, mock: p.isMocked),
  );

  void _pause(Object? problem) {
    _positions?.cancel().ignore();
    _positions = null;
    kith.pauseStills(); // otherwise friends keep seeing the last position as current
    if (_status != null) onProblem(problem);
  }

  LocationSettings get _settings => Platform.isAndroid
      ? AndroidSettings(
          accuracy: LocationAccuracy.high,
          intervalDuration: const Duration(seconds: 30),
          foregroundNotificationConfig: const ForegroundNotificationConfig(
            notificationTitle: 'Sharing your location',
            notificationText: 'Open the app to stop.',
          ),
        )
      : AppleSettings(accuracy: LocationAccuracy.high, showBackgroundLocationIndicator: true);
}
