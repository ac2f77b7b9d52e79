import 'dart:async';
import 'dart:convert';

import 'package:kith_client/kith_client.dart';

import 'checks.dart';
import 'world.dart';

/// Starts a client whose socket does not open, and returns its POSTs. The first get the [answers]; null never comes.
List<Json> _withoutSocket(World w, List<(int, String)?> answers, {TokenSource? token}) {
  final posts = <Json>[];
  w.respond = (body) async {
    if (body == null) return (200, jsonEncode({'now': w.serverNow, 'user': 'bob'}));
    final sent = w.bodies.last['choice'] ?? (w.bodies.last['fixes']! as List<Object?>).single;
    posts.add({'type': 'fix', ...sent! as Json, 'token': w.tokens.last});
    return answers.isEmpty ? (200, '{"friends":2}') : answers.removeAt(0) ?? await Completer<(int, String)>().future;
  };
  w.create(stored: 'alice', token: token).start();
  return posts;
}

Iterable<Object?> _column(List<Json> posts, [String field = 'type']) => posts.map((post) => post[field]);

final Map<String, WorldTest> fallbackTests = {
  'after 2 s, an SOS takes the newest fix with it, behind earlier choices': (w) async {
    w.skew = 3600000;
    final (posts, taken) = (_withoutSocket(w, []), w.serverNow);
    w.client.share(ShareMode.none, user: 'carl').ignore();
    w.client
      ..report(Fix(1, 0))
      ..report(Fix(2, 0));
    final call = outcome(w.client.startSos());
    await w.pass(1999);
    same(posts, '[]');
    await w.pass(1);
    same(_column(posts), ['share', 'fix', 'sos']);
    same([posts[1]['lat'], posts[1]['ts'], posts[2]['age_ms']], [2.0, taken, 2000]);
    same([await call, w.client.choices.length, w.client.sosCalls.containsKey('alice')], ['ok', 0, true]);

    w.client.report(Fix(3, 0));
    await w.pass(60000);
    w.client.endSos().ignore();
    w.client.report(Fix(4, 0));
    await w.pass(60000);
    same(_column(posts, 'lat').skip(3), [3.0]);
  },
  'each attempt of an SOS takes the newest fix': (w) async {
    final posts = _withoutSocket(w, List.filled(4, (503, ''), growable: true));
    w.client.startSos().ignore();
    w.client.report(Fix(1, 0));
    await w.pass(2000);
    w.client.report(Fix(2, 0));
    await w.pass(1000);
    same(_column(posts, 'lat'), [1.0, null, 2.0, null]);
  },
  'no fix overtakes a hide that follows the SOS': (w) async {
    final posts = _withoutSocket(w, [(200, '{"friends":2}'), (503, '')]);
    w.client.startSos().ignore();
    w.client.share(ShareMode.none).ignore();
    w.client.report(Fix(1, 0));
    await w.pass(60000);
    same(_column(posts), ['sos', 'share', 'share', 'fix']);
  },
  "only the server's answer removes a choice": (w) async {
    final posts = _withoutSocket(w, token: (refused) => jwt('alice', refused ? 1 : 0), [
      (401, '{"code":"unauthorized","detail":""}'),
      (403, '<html>'),
      (200, '<html>'),
      (200, 'null'),
      (404, '{"code":"not_found","detail":""}'),
      null,
      (200, '{"refused":{"code":"conflict","message":""}}'),
    ]);
    final settled = w.client.choiceEvents.firstWhere((event) => event is ChoiceSettled);
    w.client.share(ShareMode.none).ignore();
    w.client.report(Fix(1, 0));
    await w.pass(120000);
    same(_column(posts, 'age_ms'), [2000, 2000, 3000, 5000, 9000, 17000, 37000]);
    same([posts[1]['token'], posts[6]['key']], [jwt('alice', 1), posts[0]['key']]);
    same((await settled as ChoiceSettled).error?.code, 'conflict');
  },
  'a socket takes over from calls that hang': (w) async {
    final posts = _withoutSocket(w, [null, null]);
    w.client.report(Fix(1, 0));
    w.client.startSos().ignore();
    await w.pass(4000);
    await w.accept();
    await w.say({'type': 'ok', 'id': w.socket.of('sos').single['id']});
    await w.pass(20000);
    same(_column(posts), ['fix', 'sos']);
    final (sos, fix) = (w.socket.of('sos').single, w.socket.fixes.single);
    same([sos['key'], fix['seq'], fix['ts']], [posts[1]['key'], posts[0]['seq'], posts[0]['ts']]);
  },
  'a request that a hide has overtaken is not sent later': (w) async {
    _withoutSocket(w, []);
    w.client.friend(FriendAction.accept, 'carl').ignore();
    w.client.share(ShareMode.none, user: 'carl').ignore();
    await w.pass(2000);
    await w.accept();
    same(w.socket.types, '[]');
  },
  for (final other in [jwt('bob'), 'an opaque key'])
    "nothing is sent with another user's token: $other": (w) async {
      const expired = (401, '{"code":"unauthorized","detail":""}');
      final posts = _withoutSocket(w, [expired], token: (refused) => refused ? other : jwt('alice'));
      w.client.startSos().ignore();
      await w.pass(60000);
      same(_column(posts, 'token').toSet(), [jwt('alice')]);
    },
};
