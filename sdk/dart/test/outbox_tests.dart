import 'package:kith_client/kith_client.dart';

import 'checks.dart';
import 'state_tests.dart';
import 'world.dart';

/// Collects the client's choice events.
List<String> _watch(KithClient client) {
  final seen = <String>[];
  client.choiceEvents.listen(
    (event) => seen.add(switch (event) {
      ChoicesChanged() => 'changed',
      ChoiceSettled(:final outcome, :final error) => '${outcome.name} ${error?.code ?? ''}'.trim(),
    }),
  );
  return seen;
}

Future<KithException?> _error(Future<void> call) =>
    call.then((_) => null, onError: (Object error) => error as KithException);

final Map<String, WorldTest> outboxTests = {
  'D9 only protective choices wait, and only choices have keys': (w) async {
    final client = w.create();
    List<Future<void>> calls() => [
      client.share(ShareMode.area),
      client.share(ShareMode.exact, until: w.deviceTime.add(const Duration(hours: 1))),
      client.friend(FriendAction.remove, 'bob'),
      client.blockStranger('s'),
      client.leaveStrangers(),
      client.rooms.leave('r'),
      client.rooms.showPosition('r', false),
      client.share(ShareMode.exact),
      client.friend(FriendAction.unblock, 'bob'),
      client.meetStrangers(),
      client.rooms.join('r'),
      client.rooms.showPosition('r', true),
      client.endSos(),
      client.takeLead(),
    ];
    final errors = await Future.wait(calls().map(_error));
    same(errors.map((error) => error!.waiting), [for (var i = 0; i < 14; i++) i < 7]);
    same(await outcome(client.share(ShareMode.none, until: w.deviceTime)), 'bad_time');
    same(await outcome(client.rooms.leave('r' * 70000)), 'too_large');
    same(client.choices.length, 7);
    await w.accept();
    for (var i = 0; i < 7; i++) {
      await w.ok();
    }
    w.socket.frames.clear();
    calls().forEach((call) => call.ignore());
    for (var i = 0; i < 7; i++) {
      same(w.socket.frames.length, i + 1);
      await w.ok();
    }
    final frames = w.socket.frames;
    same(frames.map((frame) => frame['awaited']), [...List.filled(13, true), null]);
    same(frames.map((frame) => frame['age_ms']), [null, ...List.filled(12, 0), null]);
    final numbers = [for (final frame in frames.take(13)) int.parse((frame['key'] as String).split('#').last)];
    same(numbers, numbers.toSet().toList()..sort());
  },
  'D9 calls keep their order, and a request behind a choice times out unsent': (w) async {
    final client = w.create()..start();
    final calls = [
      client.takeLead(),
      client.share(ShareMode.none),
      client.share(ShareMode.exact),
    ].map(outcome).toList();
    client.report(Fix(1, 0));
    await w.accept();
    same(w.socket.types, ['lead', 'share']);
    for (final delay in [1000, 2000, 4000, 8000, 10000]) {
      final sent = w.socket.frames.length;
      await w.refuse('unavailable', {'id': w.socket.frames.last['id'], 'temporary': true});
      await w.pass(delay - 1);
      same(w.socket.frames.length, sent);
      await w.pass(1);
    }
    same(await Future.wait(calls), ['timeout', 'unavailable', 'not_connected']);
    final events = _watch(client);
    await w.refuse('conflict', {'id': w.socket.frames.last['id']});
    same(events, ['refused conflict', 'changed']);
    same(w.socket.types, ['lead', ...List.filled(6, 'share'), 'fix']);
  },
  'D9 only a repeat or a wider hide replaces the last choice': (w) async {
    final client = w.create(stored: 'alice')..start();
    final soon = w.deviceTime.add(const Duration(seconds: 1));
    final calls = [
      client.share(ShareMode.none, until: soon),
      client.share(ShareMode.none),
      client.share(ShareMode.none, user: 'bob', until: soon, then: ShareMode.area),
      client.share(ShareMode.none, user: 'bob'),
      client.share(ShareMode.area, user: 'bob'),
      client.share(ShareMode.area, user: 'bob'),
    ].map(outcome).toList();
    same((client.choices.length, client.choices.first.message['until']), (4, null));
    same(w.file.readAsLinesSync().where((line) => line.contains('"done"')).length, 2);
    await w.pass(2000);
    await w.accept();
    for (var i = 0; i < 3; i++) {
      await w.ok();
    }
    calls.add(outcome(client.share(ShareMode.area, user: 'bob')));
    same(client.choices.length, 2);
    await w.ok();
    await w.ok();
    same((await Future.wait(calls)).toSet(), ['ok']);
    same(w.socket.frames[2]['until'], soon.millisecondsSinceEpoch);
  },
  'D9 an SOS is joined, cancelled, and admitted to a full outbox': (w) async {
    final client = w.create(stored: 'alice')..start();
    final events = _watch(client);
    final cancelled = outcome(client.startSos());
    client.endSos().ignore();
    same((await cancelled, client.choices.length), ('cancelled', 0));
    await w.pass();
    same(events, ['changed', 'cancelled cancelled', 'changed']);
    final blocks = [for (var i = 0; i <= 64; i++) _error(client.friend(FriendAction.block, 'u$i'))];
    same(((await blocks.last)?.code, (await blocks.last)?.waiting), ('too_many', false));
    client
      ..startSos().ignore()
      ..close();
    await w.pass(3000);
    final again = (w.create(stored: 'alice')..start()).startSos();
    same(w.client.choices.length, 65);
    await w.accept();
    for (var i = 0; i < 64; i++) {
      await w.ok();
    }
    same(w.socket.of('sos').map((frame) => (frame['age_ms'], frame['awaited'])), [(3000, true)]);
    await w.say({'type': 'ok', 'id': w.socket.frames.last['id'], 'friends': 2, 'reachable': 1});
    same(await again, (friends: 2, reachable: 1));
  },
  'D9 a room that is being left is not joined again, and the last fix is not repeated': (w) async {
    final client = w.create()..report(Fix(1, 0));
    await w.accept();
    await w.ack();
    await w.say(roomState);
    for (final refused in [true, false]) {
      final left = outcome(client.rooms.leave('r'));
      await w.hangUp();
      await w.accept();
      same((await left, w.socket.frames.skip(1).single['op']), ('not_connected', 'leave'));
      await (refused ? w.refuse('conflict', {'id': w.socket.frames.last['id']}) : w.ok());
      same(w.socket.types, ['room', if (refused) 'room', 'fix']);
      same(client.rooms.joined.length, refused ? 1 : 0);
    }
  },
  'C8 after a change of the clock, a choice is dated so that it protects more': (w) async {
    for (final change in [60000, -60000]) {
      w.skew = 0;
      final client = w.create();
      await w.accept();
      await w.hangUp();
      final end = w.serverNow + 600000;
      for (final mode in [ShareMode.none, ShareMode.area]) {
        client.share(mode, until: DateTime.fromMillisecondsSinceEpoch(end)).ignore();
      }
      w.skew = change;
      await w.accept();
      await w.ok();
      same(w.socket.of('share').map((frame) => (frame['until'] as int) - end), change > 0 ? [0, -60000] : [60000, 0]);
      same(w.socket.frames.last['age_ms'], change > 0 ? 500 : 0);
      same(client.serverTime.millisecondsSinceEpoch, w.serverNow);
      client.close();
    }
  },
  'D2 every frame of a backlog but the last has more': (w) async {
    final client = w.create();
    for (var i = 0; i < 2001; i++) {
      client.report(Fix(1, 0));
    }
    await w.accept();
    same(w.socket.frames.skip(1).map((frame) => frame['more']), [true, true, null]);
  },
  'C10 signOut waits for choices, returns the rest, and ends the client': (w) async {
    final client = w.create(stored: 'alice');
    await w.accept();
    final calls = [client.share(ShareMode.none), client.friend(FriendAction.block, 'eve')].map(_error).toList();
    client.report(Fix(1, 0));
    final unsent = client.signOut();
    await w.pass(5000);
    await w.ok();
    await w.pass(5000);
    same((await unsent).map((choice) => choice.message['user']), ['eve']);
    same((await Future.wait(calls)).map((error) => error?.waiting), [null, false]);
    final erased = w.file.readAsStringSync();
    check(!erased.contains(RegExp('lat|eve|alice')), 'nothing of the user remains');
    same(client.report(Fix(2, 0)), null);
    same(await outcome(client.startSos()), 'not_connected');
    client.start();
    await w.pass();
    same((client.state, client.pending, client.choices.length, w.socket.lats.length), (KithState.closed, 0, 0, 0));
    same(w.file.readAsStringSync(), erased);
    same((w.create(stored: 'alice').pending, w.client.durable), (0, true));
  },
  'an opt-in with a pool follows a waiting opt-out on the socket': (w) async {
    final client = w.create()..start();
    client.leaveStrangers().ignore();
    final met = outcome(client.meetStrangers(pool: 'fair'));
    await w.accept();
    await w.ok();
    await w.ok();
    same(await met, 'ok');
    same(w.calls, <String>[]);
    final sent = w.socket.frames.where((frame) => frame['type'] == 'strangers');
    same(sent.map((frame) => (frame['on'], frame['pool'])), [(false, null), (true, 'fair')]);
  },
};
