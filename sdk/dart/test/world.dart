import 'dart:async';
import 'dart:convert';
import 'dart:io';

import 'package:kith_client/kith_client.dart';
import 'package:kith_client/src/environment.dart';

import 'checks.dart';

typedef WorldTest = Future<void> Function(World);

String jwt(String user, [int serial = 0]) => 'e30.${base64Url.encode(utf8.encode('{"sub":"$user"}'))}.$serial';

Json friendRow(String user) => {'user': user, 'lat': 52.5, 'lng': 13.4, 'ts': 1790000000000, 'distance_m': 5};

/// The server's end of a connection.
final class FakeSocket {
  FakeSocket(this.url, this.open, this.text, this.end);
  final Uri url;
  final void Function() open;
  final void Function(String) text;
  final void Function(int, String) end;
  final frames = <Json>[];
  bool closed = false;

  Iterable<Json> of(String type) => frames.where((frame) => frame['type'] == type);

  /// The types of the frames after `connect`.
  Iterable<Object?> get types => frames.skip(1).map((frame) => frame['type']);
  Iterable<Object?> get lats => fixes.map((fix) => fix['lat']);

  List<Json> get fixes => [
    for (final frame in frames)
      if (frame['type'] == 'fix') frame else ...?(frame['fixes'] as List<Object?>?)?.cast(),
  ];
}

final class _Timer implements Timer {
  _Timer(this.at, this.action);
  final int at;
  final void Function() action;

  @override
  bool isActive = true;

  @override
  int get tick => 0;

  @override
  void cancel() => isActive = false;
}

/// Virtual time, a scripted server, and a directory.
final class World extends Environment {
  final sockets = <FakeSocket>[];
  final events = <KithEvent>[];
  final calls = <String>[];
  final bodies = <Json>[], tokens = <String>[];

  /// Runs before each HTTP response.
  void Function()? onCall;

  /// If set, answers instead of [responses].
  Future<(int, String)> Function(String? body)? respond;
  final responses = <(int, String)>[];
  final _timers = <_Timer>[];
  final directory = Directory.systemTemp.createTempSync('kith');
  late KithClient client;
  int _elapsed = 0;

  /// How far the device's clock is ahead of the server's.
  int skew = 0;

  /// Runs [test], and checks that its last client leaves no timer or socket behind.
  static Future<void> run(WorldTest test) {
    final world = World();
    Timer create(Zone self, ZoneDelegate _, Zone _, Duration delay, void Function() action) =>
        (world._timers..add(_Timer(world._elapsed + delay.inMilliseconds, action))).last;
    return runZoned(zoneSpecification: ZoneSpecification(createTimer: create), () async {
      try {
        await test(world);
        world.client.close();
        await world.pass(250);
        same(world._timers.where((timer) => timer.isActive).length, 0);
        check(world.sockets.every((socket) => socket.closed), 'all sockets are closed');
      } finally {
        world.directory.deleteSync(recursive: true);
      }
    });
  }

  int get serverNow => 1800000000000 + _elapsed;
  FakeSocket get socket => sockets.last;
  File get file => File('${directory.path}/kith/queue');
  DateTime get deviceTime => DateTime.fromMillisecondsSinceEpoch(now());
  Iterable<String> get failures => events.whereType<Failed>().map((event) => event.error.code);
  T last<T>() => events.whereType<T>().last;

  @override
  int now() => serverNow + skew;

  @override
  double random() => 1;

  @override
  Transport dial(Uri url, void Function() onOpen, void Function(String) onText, void Function(int, String) onEnd) {
    final socket = FakeSocket(url, onOpen, onText, onEnd);
    sockets.add(socket);
    return (send: (text) => socket.frames.add(jsonDecode(text) as Json), close: () => socket.closed = true);
  }

  @override
  Future<(int, String)> call(String method, Uri url, String token, String? body, Duration timeout) async {
    calls.add('$method $url');
    tokens.add(token);
    if (body != null) bodies.add(jsonDecode(body) as Json);
    onCall?.call();
    if (respond case final respond?) return respond(body).timeout(timeout);
    return responses.isEmpty ? throw const SocketException('unreachable') : responses.removeAt(0);
  }

  /// Advances the time, running timers and microtasks.
  Future<void> pass([int ms = 0]) async {
    final end = _elapsed + ms;
    while (true) {
      final drained = Completer<void>();
      Zone.root.createTimer(Duration.zero, drained.complete);
      await drained.future;
      _timers.removeWhere((timer) => !timer.isActive);
      final due = _timers.where((timer) => timer.at <= end);
      if (due.isEmpty) break;
      final next = due.reduce((a, b) => b.at < a.at ? b : a)..cancel();
      if (next.at > _elapsed) _elapsed = next.at;
      next.action();
    }
    _elapsed = end;
  }

  /// Advances the time while the server sends a frame every 20 s.
  Future<void> idle(int seconds) async {
    for (var left = seconds; left > 0; left -= 20) {
      await pass(1000 * (left < 20 ? left : 20));
      await say({'type': 'unknown'});
    }
  }

  /// Creates the client. With [stored], it has a queue file of that user.
  KithClient create({TokenSource? token, String? stored, int capacity = 10000, double? radius, bool allowed = false}) {
    client = KithClient(
      url: Uri.parse('https://kith.test/base/'),
      token: token ?? (_) => jwt(stored ?? 'alice'),
      queue: stored == null ? null : (path: file.path, user: stored),
      capacity: capacity,
      radius: radius,
      allowed: allowed,
      environment: this,
    );
    client.events.listen(events.add);
    return client;
  }

  Future<void> say(Json frame) {
    socket.text(jsonEncode(frame));
    return pass();
  }

  Json connected({int session = 1}) => {
    'type': 'connected',
    'user': client.user,
    'session': session,
    'now': serverNow,
    'share': {'mode': 'exact'},
    'config': {'radius_m': 8047, 'fix_s': 30, 'stale_s': 600, 'ping_s': 55, 'max_frame_bytes': 65536, 'far': true},
  };

  /// Starts the client or waits for its next attempt, and accepts the connection.
  Future<void> accept({int session = 1}) async {
    client.start();
    await pass();
    if (client.state == KithState.waiting) await pass(last<StateChanged>().retryIn!.inMilliseconds);
    socket.open();
    await say(connected(session: session));
  }

  /// Closes the connection, and returns the delay before the next, or null if there is none.
  Future<int?> hangUp([int code = 1006]) async {
    socket.end(code, 'reason');
    await pass();
    return last<StateChanged>().retryIn?.inMilliseconds;
  }

  Future<void> ack() => say({'type': 'ack', 'seq': socket.fixes.last['seq']});

  Future<void> ok() => say({'type': 'ok', 'id': socket.frames.last['id']});

  Future<void> refuse(String code, Json more) => say({'type': 'error', 'code': code, 'message': 'No.', ...more});
}
