// Package apps decodes the requests of tracking apps and lists the settings that make
// each app send them. It does no I/O.
//
// An app resends a request until it gets 2xx, and sends nothing else meanwhile. So a
// point that can never be stored is refused within a successful Report. Decode fails only
// if the format is not understood, in which case the app should keep its data.
//
// Errors never quote the request. docs/phones.md lists the parameters. The tests' requests are
// modelled on these files on GitHub:
//
//   - traccar/traccar-client-android (version 7): ProtocolFormatter.kt, ShortcutActivity.kt
//   - traccar/traccar-client (9): preferences.dart, quick_actions.dart, geolocation_service.dart
//   - traccar/traccar-client-sdk (10): HttpUploader.kt, TrackerEngine.kt
//   - traccar/traccar: OsmAndProtocolDecoder.java
//   - owntracks/android: MessageTransition.kt, LocationProcessor.kt, BackgroundService.kt, WaypointsRepo.kt
//   - owntracks/ios: OwnTracking.m, OwnTracksAppDelegate.m, Settings.m
//   - osmandapp/OsmAnd: LiveSender.java, LiveMonitoringHelper.java
//   - mendhak/gpslogger: CustomUrlManager.java, CustomUrlWorker.java, Systems.java
//   - aaronpk/Overland-iOS: README.md, GLManager.m
//   - dietrichmax/colota: api-reference.md, api-templates.md, fixtures/wire
//
// The apps differ in their formats and units:
//
//	App                        Sends                   Time                 Speed  Battery
//	OwnTracks                  JSON with _type         seconds              km/h   percent
//	Traccar Client 7, 10       query (7), form (10)    seconds              knots  percent
//	Traccar Client 9           JSON with location      ISO 8601             m/s    0 to 1
//	OsmAnd                     query                   milliseconds         m/s    percent
//	GPSLogger                  query or form           seconds or ISO 8601  m/s    percent
//	GPSLogger, OwnTracks body  JSON with _type         seconds              km/h*  percent
//	Overland                   GeoJSON in locations    ISO 8601             m/s    0 to 1
//	Overland, OwnTracks mode   JSON with _type         seconds since 2001   none   percent
//	Colota                     JSON or query           seconds or ISO 8601  m/s    either
//
// GPSLogger's speed (*) is in m/s if bs is %ISCHARGING. These messages are heartbeats:
//
//   - Traccar Client 10: a time or a battery level without a position
//   - Traccar Client 9: a location marked heartbeat
//   - OwnTracks: a ping ("t":"p"), or an old position in a new message
//   - Overland: paused_location_updates, sent once per stop
package apps
