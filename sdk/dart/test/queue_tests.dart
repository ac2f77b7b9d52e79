import 'dart:convert';
import 'dart:io';

import 'package:kith_client/kith_client.dart';

import 'checks.dart';
import 'world.dart';

Iterable<Object?> _lats(World w) => w.socket.fixes.map((fix) => fix['lat']);

/// Reports the same position every 10 s, and returns how many reports were sent.
Future<int> _rest(World w, int times) async {
  var sent = 0;
  for (var i = 0; i < times; i++) {
    await w.idle(10);
    if (w.client.report(Fix(52.5, 13.4, accuracy: 60, battery: 0.5)) != null) sent++;
    await w.ack();
  }
  return sent;
}

final Map<String, WorldTest> queueTests = {
  'D1 unacknowledged fixes are resent unchanged, also by the next run': (w) async {
    final first = w.create(stored: 'alice');
    await w.accept();
    first.report(Fix(1, 0));
    await w.ack();
    first
      ..report(Fix(2, 0, accuracy: 5, speed: double.nan, mock: true))
      ..report(Fix(3, 0));
    final sent = [
      for (final fix in w.socket.fixes.skip(1)) {...fix}..remove('type'),
    ];
    same(sent.first.keys, ['seq', 'ts', 'lat', 'lng', 'acc', 'mock']);
    await w.hangUp();
    await w.accept();
    same(w.socket.fixes, sent);
    first.close();
    w.skew = -3600000;
    final seq = w.create(stored: 'alice').report(Fix(4, 0))!;
    await w.accept();
    same(w.socket.fixes.take(2), sent);
    check(seq > (sent.last['seq'] as int), 'seq rises although the clock was set back');
    same(w.client.device, first.device);
    await w.ack();
    check(!w.file.readAsStringSync().contains('lat'), 'acknowledged positions are deleted');
    w.client.close();
    same((w.create(stored: 'alice').pending, w.client.device), (0, first.device));
  },
  'D1 a corrected time is stored before it is sent': (w) async {
    w.skew = 3600000;
    final takenAt = w.serverNow;
    w.create(stored: 'alice').report(Fix(1, 0));
    await w.accept();
    w.client.report(Fix(2, 0, time: DateTime.utc(2100)));
    w.client.report(Fix(3, 0, time: DateTime.utc(2001)));
    w.client.close();
    w.skew = 7200000;
    w.create(stored: 'alice');
    await w.accept();
    same(w.socket.fixes.map((fix) => fix['ts']), [takenAt, takenAt, takenAt]);
  },
  'D1 a full queue drops the oldest fix, and its file stays small': (w) async {
    w.create(stored: 'alice', capacity: 3);
    for (var i = 0; i < 2000; i++) {
      w.client.report(Fix(i / 100, 0));
    }
    same((w.client.pending, w.client.dropped), (3, 1997));
    check(w.file.readAsLinesSync().length < 1100, 'the file is compacted');
    same(w.create(stored: 'alice', capacity: 2).dropped, 1);
    await w.accept();
    same(_lats(w), [19.98, 19.99]);
  },
  "D1 another user's fixes are deleted": (w) async {
    w.create(stored: 'alice').report(Fix(1, 0));
    same(w.create(stored: 'bob').pending, 0);
    check(!w.file.readAsStringSync().contains('lat'), 'no position remains');
  },
  'D1 a failing file is reported once, and fixes are still delivered': (w) async {
    File(w.file.parent.path).createSync();
    w.create(stored: 'alice').report(Fix(1, 0));
    await w.accept();
    same([w.client.durable, ...w.failures, ..._lats(w)], [false, 'storage', 1.0]);
  },
  'D1 a refused fix is dropped, renumbered, or resent on a new connection': (w) async {
    final client = w.create();
    await w.accept();
    await w.refuse('bad_coordinate', {'seq': client.report(Fix(91, 0))});
    same((client.pending, w.failures.single), (0, 'bad_coordinate'));
    await w.refuse('unavailable', {'seq': client.report(Fix(1, 0)), 'temporary': true});
    final later = client.report(Fix(2, 0))!;
    await w.ack();
    await w.pass(2000);
    same(_lats(w), [91.0, 1.0, 2.0, 1.0]);
    final seq = w.socket.fixes.last['seq'] as int;
    check(seq > later, 'a new seq');
    await w.hangUp();
    await w.accept();
    await w.refuse('unavailable', {'seq': seq, 'temporary': true});
    same(client.state, KithState.waiting);
    await w.accept();
    same(w.socket.fixes.single['seq'], seq);
  },
  'D2 a backlog is sent in order, within the limits of size and rate': (w) async {
    final client = w.create();
    final seqs = [for (var i = 0; i < 10000; i++) client.report(Fix(52.1234567, 13.1234567, accuracy: 10))];
    await w.accept();
    check(w.socket.fixes.length <= 8000, 'the burst is limited');
    await w.pass(6000);
    same(w.socket.fixes.map((fix) => fix['seq']), seqs);
    check(w.socket.frames.every((frame) => jsonEncode(frame).length <= 65536), 'frames fit');
    await w.ack();
    await w.pass(6000);
    final before = w.socket.frames.length;
    for (var i = 0; i < 100; i++) {
      client.report(Fix(1, 0));
    }
    same(w.socket.frames.length - before, 20);
    await w.pass(250);
    same(w.socket.fixes.length, 10100);
  },
  'C7 a new session is told the position': (w) async {
    w.create().report(Fix(1, 0, speed: 2));
    await w.accept();
    final first = w.socket.fixes.single;
    await w.ack();
    await w.hangUp();
    await w.accept(session: 2);
    same(w.socket.fixes, [first]);
    await w.ack();
    await w.idle(700);
    await w.hangUp();
    await w.accept(session: 3);
    same(w.socket.frames.skip(1), [
      {'type': 'still', 'ts': first['ts'], 'lat': 1.0, 'lng': 0.0},
    ]);
  },
  'a new session is told at once of a still that followed the last fix': (w) async {
    w.create().report(Fix(1, 0));
    await w.accept();
    await w.ack();
    w.client.still();
    await w.hangUp();
    await w.accept(session: 2);
    same(w.socket.frames.skip(1).map((frame) => frame['type']).toList(), ['fix', 'still']);
  },
  'the first still of a connection carries the fix': (w) async {
    w.create().report(Fix(1, 0));
    await w.accept();
    await w.ack();
    await w.idle(700);
    await w.hangUp();
    await w.accept();
    await w.idle(80);
    same(w.socket.of('still').map((still) => still['lat']), [1.0, null]);
  },
  'stills become rarer, answer pings, and end after an hour unless the app is visible': (w) async {
    final client = w.create()..report(Fix(1, 0));
    await w.accept();
    await w.ack();
    await w.say({'type': 'ping'});
    same(w.socket.frames.last['type'], 'still');
    for (final (seconds, stills) in [(30, 2), (30, 3), (60, 4), (120, 5), (180, 6), (3600, 23)]) {
      await w.idle(seconds);
      same((seconds, w.socket.of('still').length), (seconds, stills));
    }
    await w.say({'type': 'ping'});
    same(w.socket.frames.last['type'], 'pong');
    client
      ..setBackground(false)
      ..still();
    await w.idle(7200);
    client.pauseStills();
    await w.idle(600);
    same(w.socket.of('still').length, 24 + 40);
  },
  'a client that was closed sends no still until the next fix': (w) async {
    final client = w.create()..report(Fix(1, 0));
    await w.accept();
    await w.ack();
    client.close();
    await w.pass(20 * 60 * 1000);
    client.start();
    await w.accept();
    await w.idle(300);
    same(w.socket.of('still').length, 0);
    client.report(Fix(1, 0));
    await w.ack();
    await w.idle(35);
    same(w.socket.of('still').length, 1);
  },
  'in the background, fixes at rest are omitted unless they are news': (w) async {
    final client = w.create();
    await w.accept();
    client.setBackground(true);
    await w.ok();
    same(await _rest(w, 30), 12);
    check(w.socket.of('still').isNotEmpty, 'stills replace them');
    await w.say({'type': 'sos', 'user': 'alice', 'on': true});
    same(await _rest(w, 3), 3);
    await w.say({'type': 'sos', 'user': 'alice', 'on': false});
    same(await _rest(w, 3), 0);
    for (final news in [
      Fix(52.5, 13.4, accuracy: 60, battery: 0.4),
      Fix(52.5, 13.4, accuracy: 10),
      Fix(52.501, 13.4),
    ]) {
      check(client.report(news) != null, 'a change of battery, accuracy or position is sent');
    }
    client.setBackground(false);
    await w.ok();
    same(await _rest(w, 20), 20);
  },
};
