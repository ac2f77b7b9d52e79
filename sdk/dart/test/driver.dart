// Lets sdk/scenarios drive the client: an order and then commands, one line of JSON each.

import 'dart:convert';
import 'dart:io';
import 'dart:isolate';

import 'package:kith_client/kith_client.dart';
import 'package:kith_client/src/environment.dart';

import 'checks.dart';

Future<void> main() async {
  _Driver? driver;
  await for (final line in stdin.transform(utf8.decoder).transform(const LineSplitter())) {
    final json = jsonDecode(line) as Json;
    if (driver == null) {
      driver = _Driver(json, await _queueFile(json));
      continue;
    }
    await driver.run(json);
    await Future<void>.delayed(Duration.zero); // lets events and results arrive
    stdout.writeln(jsonEncode(driver.state));
  }
  driver?.client.close();
}

final class _Fast extends Environment implements CustomWaits {
  @override
  Waits get waits => (
    connection: const Duration(seconds: 2),
    answer: const Duration(seconds: 8),
    firstRetryMs: 50,
    longestRetryMs: 300,
  );
}

TokenSource _tokens(Json order) =>
    (refused) => fetch('${order['token_url']}?refused=$refused');

/// Like an app, the driver remembers who is logged in, so that it can start without a token.
Future<QueueFile?> _queueFile(Json order) async {
  final dir = order['dir'] as String? ?? '';
  if (dir.isEmpty) return null;
  final remembered = File('$dir/user');
  try {
    final token = await Future.value(_tokens(order)(false)).timeout(const Duration(seconds: 15));
    final claims = jsonDecode(utf8.decode(base64.decode(base64.normalize(token.split('.')[1])))) as Json;
    remembered
      ..createSync(recursive: true)
      ..writeAsStringSync(claims['sub'] as String);
  } on Exception {
    if (!remembered.existsSync()) return null;
  }
  final user = remembered.readAsStringSync();
  return (path: '$dir/${Uri.encodeComponent(user)}.queue', user: user);
}

Future<void> _uploadInIsolate(Json order, Json command, QueueFile queue, String device) => Isolate.run(() async {
  final lats = (command['lats'] as List<Object?>? ?? []).cast<num>();
  final fixes = lats.map((lat) => Fix(lat.toDouble(), 13.4123456, time: DateTime.now(), accuracy: 12.5));
  await upload(
    url: Uri.parse(command['url'] as String),
    token: _tokens(order),
    queue: queue,
    device: device,
    fixes: fixes,
  );
});

final class _Driver {
  _Driver(this._order, this._queue)
    : client = KithClient(
        url: Uri.parse(_order['url'] as String),
        token: _tokens(_order),
        queue: _queue,
        ping: Duration(seconds: _order['ping_s'] as int? ?? 300),
        device: _order['device'] as String? ?? 'phone',
        environment: _order['fast'] == true ? _Fast() : const Environment(),
      ) {
    client.on<Connected>().listen((_) => _connections++);
    client.on<RoomMessageReceived>().listen((event) => _heard.add(event.message.text));
    client.on<RoomSignalReceived>().listen((event) => _heard.add('${event.data}'));
    client.on<Failed>().listen((event) => _full = event.error.room ?? _full);
    client.choiceEvents.listen((event) {
      if (event case ChoiceSettled(outcome: ChoiceOutcome.refused, :final error?)) _refused.add(error.code);
    });
    client.start();
  }

  final Json _order;
  final QueueFile? _queue;
  final KithClient client;
  final _results = <String>[], _refused = <String>[];
  final _heard = <String?>[];
  int _connections = 0, _unsent = 0;
  String _full = '';

  Json get state => {
    'connections': _connections,
    'pending': client.pending,
    'stopped': client.state == KithState.closed,
    'view': client.near.map((user, friend) => MapEntry(user, friend.lat)),
    'choices': client.choices.length,
    'results': _results,
    'refused': _refused,
    'unsent': _unsent,
    'open': client.state == KithState.open,
    'heard': _heard,
    'full': _full,
    'rooms': {
      for (final MapEntry(key: id, value: room) in client.rooms.joined.entries)
        id: {
          'keep': room.keep,
          'peers': [...room.peers.keys],
          'absent': {
            for (final MapEntry(key: user, value: (:location, name: _, role: _)) in room.absent.entries)
              user: {'lat': location?.lat, 'ts': location?.time.millisecondsSinceEpoch},
          },
        },
    },
  };

  Future<void> run(Json command) async {
    if (command['background'] case final bool background) client.setBackground(background);
    if (command['call'] case final Json message) {
      final index = _results.length;
      _results.add('');
      outcome(_call(message)).then((result) => _results[index] = result).ignore();
    }
    for (var age = (command['fixes'] as int? ?? 0) - 1; age >= 0; age--) {
      final time = DateTime.fromMillisecondsSinceEpoch(
        (command['ts'] as int? ?? DateTime.now().millisecondsSinceEpoch) - age,
      );
      client.report(Fix((command['lat'] as num? ?? 0).toDouble(), 13.4123456, time: time, accuracy: 12.5));
    }
    if (command['still'] == true) client.still();
    if (command['reopen'] == true) {
      client
        ..close()
        ..start();
    }
    if (command['upload'] case final Json upload) await _uploadInIsolate(_order, upload, _queue!, client.device);
    if (command['sign_out'] == true) _unsent = (await client.signOut()).length;
  }

  Future<void> _call(Json message) {
    final (user, room, on) = (message['user'] as String?, message['room'] as String?, message['on'] == true);
    final forMs = message['for_ms'] as int?;
    final until = forMs == null ? null : DateTime.now().add(Duration(milliseconds: forMs));
    ShareMode? mode(String key) => ShareMode.values.asNameMap()[message[key]];
    return switch ((message['type'], message['op'], message['stranger'])) {
      ('share', _, _) => client.share(mode('mode')!, user: user, until: until, then: mode('then')),
      ('friend', 'block', final String id) => client.blockStranger(id),
      ('friend', final String op, _) => client.friend(FriendAction.values.byName(op), user!),
      ('sos', _, _) => on ? client.startSos() : client.endSos(),
      ('link', 'end', _) => client.endLink(message['link'] as String),
      ('strangers', _, _) =>
        on
            ? client.meetStrangers(pool: message['pool'] as String?, linger: message['linger'] as bool?)
            : client.leaveStrangers(),
      ('room', 'create', _) => client.rooms.create(
        id: room,
        open: message['open'] as bool?,
        until: until,
        keep: message['keep'] as bool?,
      ),
      ('room', 'send', _) => client.rooms.send(room!, text: message['text'] as String?),
      ('room', 'signal', _) => client.rooms.signal(room!, message['to'] as String, message['data']!),
      ('room', 'join', _) => client.rooms.join(room!, invite: message['invite'] as String?),
      ('room', 'leave', _) => client.rooms.leave(room!),
      ('room', 'position', _) => client.rooms.showPosition(room!, on),
      _ => throw ArgumentError('unknown call $message'),
    };
  }
}
