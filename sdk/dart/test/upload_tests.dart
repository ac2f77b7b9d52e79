import 'dart:async';
import 'dart:io';
import 'dart:isolate';

import 'package:kith_client/kith_client.dart';

import 'checks.dart';
import 'world.dart';

final _url = Uri.parse('https://kith.test/base/');

Future<UploadResult> _upload(World w, Iterable<num> lats, {TokenSource? token, String user = 'alice'}) => upload(
  url: _url,
  token: token ?? (_) => jwt(user),
  queue: (path: w.file.path, user: user),
  fixes: lats.map((lat) => Fix(lat.toDouble(), 0)),
  environment: w,
);

(int, String) _time(World w) => (200, '{"now":${w.serverNow}}');
(int, String) _accepted(int count) => (200, '{"accepted":$count,"refused":[]}');
List<Json> _fixesIn(Json body) => (body['fixes'] as List<Object?>).cast();

final Map<String, WorldTest> uploadTests = {
  'C9 an upload sends the choices, and then the fixes in batches': (w) async {
    w.skew = 3600000;
    w.create(stored: 'alice')
      ..share(ShareMode.none).ignore()
      ..share(ShareMode.area, user: 'bob').ignore();
    await w.pass(5000);
    w.responses.addAll([
      _time(w),
      (401, ''),
      (200, '{}'),
      (200, '{"refused":{"code":"conflict","message":"No."}}'),
      _accepted(1000),
      (200, '{"accepted":0,"refused":[{"index":0,"code":"bad_coordinate","message":"No."}]}'),
    ]);
    final result = await _upload(w, [...List.filled(1000, 1), 91], token: (refused) => jwt('alice', refused ? 1 : 0));
    same(w.calls.toSet(), [
      'GET https://kith.test/base/v1/time',
      'POST https://kith.test/base/v1/me/choices',
      'POST https://kith.test/base/v1/fixes',
    ]);
    same(w.tokens, ['', jwt('alice'), ...List.filled(4, jwt('alice', 1))]);
    same({...w.bodies.first['choice'] as Json}..remove('key'), {'type': 'share', 'mode': 'none', 'age_ms': 5000});
    same(w.bodies.skip(3).map((body) => (body['device'], body['more'])), [
      (w.client.device, true),
      (w.client.device, null),
    ]);
    same(_fixesIn(w.bodies.last).single['ts'], w.serverNow);
    same(result.settled.map((one) => one.error?.code), [null, 'conflict']);
    same((result.sent, result.refused.single.code, result.pending, result.error), (1000, 'bad_coordinate', 0, null));
    check(!w.file.readAsStringSync().contains(RegExp('lat|share')), 'what was answered is deleted');
    await w.accept();
    same(w.client.choices.length, 0);
  },
  'C9 an upload sends no fix while a choice waits, and keeps everything': (w) async {
    w.create(stored: 'alice').share(ShareMode.none).ignore();
    for (final (responses, code) in <(List<(int, String)>, String)>[
      ([], 'not_connected'),
      ([(404, '')], 'internal'),
      ([_time(w), (204, '')], 'internal'),
      ([_time(w), (401, ''), (401, '{"code":"unauthorized","detail":"No."}')], 'unauthorized'),
    ]) {
      w.responses.addAll(responses);
      final result = await _upload(w, [1]);
      same((result.error?.code, result.choices.length, result.durable), (code, 1, true));
    }
    final before = w.calls.length;
    same((await _upload(w, [2], token: (_) => jwt('bob'))).error?.code, 'token');
    final stalled = _upload(w, [3], token: (_) => Completer<String>().future);
    await w.pass(20000);
    same(((await stalled).pending, w.calls.length), (6, before));
    check(!w.calls.join().contains('fixes'), 'no fix was sent');
    await w.accept();
    await w.ok();
    same(w.socket.lats, [1.0, 1.0, 1.0, 1.0, 2.0, 3.0]);
  },
  'an SOS that cannot be stored holds back no upload, but a hide behind it does': (w) async {
    final client = w.create(stored: 'alice')..startSos().ignore();
    w.responses.addAll([_time(w), (503, ''), _accepted(1), (503, '')]);
    var result = await _upload(w, [1]);
    same((result.sent, result.choices.length, result.error?.temporary), (1, 1, true));

    w.responses.addAll([_time(w), (503, ''), _accepted(1), (200, '{}')]);
    result = await _upload(w, [2]);
    same((result.sent, result.choices.length, result.error), (1, 0, null));

    client
      ..startSos().ignore()
      ..share(ShareMode.none).ignore();
    w.responses.addAll([_time(w), (503, ''), _accepted(1)]);
    result = await _upload(w, [3]);
    same((result.sent, result.pending, result.choices.length), (0, 1, 2));
  },
  'D10 an upload heeds choices and a sign-out that happen while it runs': (w) async {
    final client = w.create(stored: 'alice');
    w.responses.addAll([_time(w), _accepted(1000), (200, '{}')]);
    w.onCall = () => switch (w.calls.length) {
      2 => client.share(ShareMode.none).ignore(),
      3 => client.signOut().ignore(),
      _ => null,
    };
    await _upload(w, List.filled(1001, 1));
    same(w.calls.map((call) => call.split('/').last), ['time', 'fixes', 'choices']);
    check(!w.file.readAsStringSync().contains('lat'), 'nothing is written back');
  },
  'D10 both sides send a fix with the same ts and seq': (w) async {
    w.skew = 3600000;
    final client = w.create(stored: 'alice')..report(Fix(1, 0));
    w.responses.add((200, '{"now":${w.serverNow + 700}}'));
    await _upload(w, [2]);
    await w.accept();
    same(w.socket.fixes, _fixesIn(w.bodies.single));
    await w.ack();
    final seq = client.report(Fix(3, 0));
    await w.refuse('unavailable', {'seq': seq, 'temporary': true});
    w.responses.add(_time(w));
    await _upload(w, []);
    await w.pass(2000);
    await w.accept();
    same([w.socket.fixes.single['seq'], _fixesIn(w.bodies.last).single['seq']], [seq, seq]);
  },
  'D10 a client does not vouch for a place that an upload has left, or join a delivered SOS': (w) async {
    final client = w.create(stored: 'alice')..report(Fix(1, 0));
    await w.accept();
    await w.ack();
    client
      ..close()
      ..startSos().ignore();
    w.responses.addAll([_time(w), (200, '{"friends":1}'), _accepted(1)]);
    await _upload(w, [2]);
    client.startSos().ignore();
    await w.accept(session: 2);
    await w.ok();
    await w.ok();
    client.still();
    same(w.socket.of('sos').map((frame) => frame['key']).toSet().length, 2);
    same(w.socket.frames.where((frame) => frame['lat'] != null), <Json>[]);
  },
  "C10 an upload neither sends nor replaces another user's file": (w) async {
    w.create(stored: 'alice').report(Fix(1, 0));
    final before = w.file.readAsStringSync();
    w.responses.addAll([_time(w), _accepted(1)]);
    final result = await _upload(w, [2], user: 'bob');
    same((_fixesIn(w.bodies.single).single['lat'], result.error?.code), (2.0, 'storage'));
    same(w.file.readAsStringSync(), before);
  },
};

/// Stores 40 fixes at the latitude, one upload each. Without a token, nothing is sent.
Future<void> storeFixes(String path, int lat) async {
  for (var i = 0; i < 40; i++) {
    final fixes = [Fix(lat.toDouble(), i.toDouble())];
    final result = await upload(url: _url, token: (_) => '', queue: (path: path, user: 'alice'), fixes: fixes);
    check(result.durable, 'the fix is stored');
  }
}

Future<void> _storeInIsolate(String path, int lat) => Isolate.run(() => storeFixes(path, lat));

final Map<String, Future<void> Function()> isolateTests = {
  'D10 isolates and processes write to one file at once, despite locks that killed ones have left': () async {
    final directory = Directory.systemTemp.createTempSync('kith');
    final path = '${directory.path}/queue';
    try {
      final old = File('$path.lock.0')
        ..createSync()
        ..setLastModifiedSync(DateTime(2020));
      File('$path.lock.$pid').createSync();
      final map = KithClient(url: _url, token: (_) => '', queue: (path: path, user: 'alice'));
      final other = await Process.start(Platform.resolvedExecutable, [Platform.script.toFilePath(), path]);
      await other.stdout.first;
      final writers = Future.wait([other.exitCode, _storeInIsolate(path, 1), _storeInIsolate(path, 2)]);
      for (var i = 0; i < 40; i++) {
        map.report(Fix(3, i.toDouble()));
        await Future<void>.delayed(const Duration(milliseconds: 5));
      }
      await writers;
      final next = KithClient(url: _url, token: (_) => '', queue: (path: path, user: 'alice'));
      same((await other.exitCode, next.pending, old.existsSync()), (0, 160, false));
    } finally {
      directory.deleteSync(recursive: true);
    }
  },
};
