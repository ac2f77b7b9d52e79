// The features of the client against a real node, which has presence.far and fast settings for strangers.

import 'dart:io';
import 'dart:math';

import 'package:kith_client/kith_client.dart';

import 'checks.dart';

/// The clients of one test. Its users have ids of their own.
final class Town {
  Town(this._url, this._tokens);
  final String _url, _tokens;
  final _suffix = Random().nextInt(1 << 32);
  final _events = <KithClient, List<KithEvent>>{};

  Future<void> run(Future<void> Function(Town) test) async {
    try {
      await test(this);
    } finally {
      for (final client in _events.keys) {
        client.close();
      }
    }
  }

  Future<KithClient> _start(KithClient client) async {
    client.events.listen((_events[client] = []).add);
    client.start();
    await event<Connected>(client);
    return client;
  }

  Future<KithClient> user(String name) =>
      _start(KithClient(url: Uri.parse(_url), token: (_) => fetch('$_tokens?user=$name$_suffix')));

  /// Makes [choose] on a second device of [user] while that is offline, and then uploads from there with a fix.
  Future<UploadResult> uploadAs(String user, void Function(KithClient) choose, Fix fix) async {
    final directory = Directory.systemTemp.createTempSync('kith');
    final (url, queue) = (Uri.parse(_url), (path: '${directory.path}/queue', user: user));
    Future<String> token(bool _) => fetch('$_tokens?user=$user');
    try {
      choose(KithClient(url: url, token: token, queue: queue));
      return await upload(url: url, token: token, queue: queue, fixes: [fix], timeLimit: const Duration(minutes: 2));
    } finally {
      directory.deleteSync(recursive: true);
    }
  }

  Future<KithClient> guest(String code) => _start(KithClient(url: Uri.parse(_url), invite: (code: code, name: 'Sam')));

  /// Removes and returns the client's first event of a type, waiting for it if necessary.
  Future<T> event<T extends KithEvent>(KithClient client, [bool Function(T)? wanted]) async {
    final matches = _events[client]!.whereType<T>().where(wanted ?? (_) => true);
    await until('an event $T', () => matches.isNotEmpty);
    final first = matches.first;
    _events[client]!.remove(first);
    return first;
  }

  /// Two friends, 111 m apart, who see each other.
  Future<(KithClient, KithClient)> friends() async {
    final (alice, bob) = (await user('alice'), await user('bob'));
    await alice.friend(FriendAction.request, bob.user!);
    await bob.friend(FriendAction.accept, (await event<FriendRequested>(bob)).user);
    same((await event<FriendshipChanged>(alice)).friends, true);
    alice.report(Fix(52.5, 13.4, accuracy: 10));
    bob.report(Fix(52.501, 13.4, accuracy: 10, battery: 0.5));
    await until('they see each other', () => alice.near.isNotEmpty && bob.near.isNotEmpty);
    return (alice, bob);
  }
}

final Map<String, Future<void> Function(Town)> nodeTests = {
  'views': (town) async {
    final (alice, bob) = await town.friends();
    final seen = alice.near[bob.user]!;
    same((seen.lat, seen.distance?.round(), seen.accuracy, seen.battery), (52.501, 111, 10.0, 0.5));
    await bob.takeLead();
    await bob.setProfile(name: 'Bøb', color: '#112233');
    await until(
      'both know the name',
      () => [alice, bob].every((c) => c.profiles[bob.user] == (name: 'Bøb', color: '#112233')),
    );
    await alice.watchFar(true);
    bob.report(Fix(52.6, 13.4));
    same((await town.event<ViewChanged>(alice, (e) => e.gone.isNotEmpty)).gone, {bob.user: 'away'});
    await until('bob is far', () => alice.far[bob.user]?.error != null);
    await alice.setRadius(20000);
    await until('bob is near', () => alice.near.isNotEmpty && alice.far.isEmpty);
    final seq = bob.report(Fix(91, 0));
    final error = (await town.event<Failed>(bob)).error;
    same((error.code, error.field, error.seq), ('bad_coordinate', 'lat', seq));
  },
  'sharing': (town) async {
    final (alice, bob) = await town.friends();
    await bob.share(ShareMode.area, user: alice.user);
    await until('an area is shown', () => alice.near[bob.user]?.precision == ShareMode.area);
    same((await bob.contacts()).friends[alice.user]?.share.mode, ShareMode.area);
    final end = DateTime.fromMillisecondsSinceEpoch(DateTime.now().millisecondsSinceEpoch + 3600000, isUtc: true);
    await bob.share(ShareMode.none, until: end, then: ShareMode.area);
    await until('bob knows', () => bob.sharing == (mode: ShareMode.none, until: end, then: ShareMode.area));
    await until('bob is hidden', () => alice.near.isEmpty);
    await alice.friend(FriendAction.block, bob.user!);
    same((await alice.contacts()).blocked, [bob.user]);
  },
  'upload': (town) async {
    final (alice, bob) = await town.friends();
    void choose(KithClient offline) => offline
      ..share(ShareMode.area).ignore()
      ..friend(FriendAction.block, '').ignore();
    final result = await town.uploadAs(bob.user!, choose, Fix(52.502, 13.4));
    same(result.settled.map((one) => one.outcome.name), ['confirmed', 'refused']);
    same((result.sent, result.pending, result.error), (1, 0, null));
    await until('an area is shown', () => alice.near[bob.user]?.precision == ShareMode.area);
  },
  'rooms': (town) async {
    final (alice, bob) = (await town.user('alice'), await town.user('bob'));
    final id = await alice.rooms.create(name: 'Ride', open: false, capacity: 5);
    check(await outcome(bob.rooms.join(id)) != 'ok', 'joining needs an invite');
    await bob.rooms.join(id, invite: (await alice.rooms.invite(id, role: RoomRole.member)).code);
    final sam = await town.guest((await alice.rooms.invite(id, uses: 1)).code);
    Peer? peer() => alice.rooms.joined[id]?.peers[sam.user];
    sam.report(Fix(48.1, 11.5));
    await until('the guest is shown', () => peer()?.location?.lat == 48.1);
    same((peer()?.name, peer()?.role), ('Sam', RoomRole.guest));
    await sam.rooms.showPosition(id, false);
    await until('the guest is hidden', () => peer()?.location == null);
    final n = await bob.rooms.send(id, text: 'Hello', data: {'a': 1});
    final message = (await town.event<RoomMessageReceived>(sam)).message;
    same((message.n, message.user, message.text, message.data), (n, bob.user, 'Hello', {'a': 1}));
    await bob.rooms.signal(id, alice.user!, [1, 2]);
    same((await town.event<RoomSignalReceived>(alice)).data, [1, 2]);
    sam.close();
    await alice.rooms.pin(id, 'meet', 48.2, 11.6, name: 'Bridge');
    sam.start(); // with the guest's token, since the invite is used up
    await until('the guest has the pin', () => sam.rooms.joined[id]?.pins.singleOrNull?.name == 'Bridge');
    await alice.rooms.unpin(id, 'meet');
    await until('the pin is gone', () => sam.rooms.joined[id]!.pins.isEmpty);
    await alice.rooms.revokeInvites(id);
    await alice.rooms.kick(id, sam.user!);
    await bob.rooms.leave(id);
    same(((await town.event<RoomClosed>(bob)).reason, bob.rooms.joined.length), ('left', 0));
    await until('alice is alone', () => alice.rooms.joined[id]?.peers.length == 1);
    await alice.rooms.close(id);
    same((await town.event<RoomClosed>(alice)).reason, 'closed');
  },
  'strangers': (town) async {
    final [kim, lee, _] = await Future.wait(
      ['Kim', 'Lee', 'Max'].map((name) async {
        final client = (await town.user(name))..report(Fix(40.4, -3.7));
        await client.meetStrangers(name: name, duration: const Duration(minutes: 10), pool: '');
        return client;
      }),
    );
    await until('Kim sees both', () => kim.strangers.near.length == 2);
    same((kim.strangers.near.first.bucket, kim.strangers.minPeople), ('<1', 2));
    String id(String name) => kim.strangers.near.firstWhere((one) => one.name == name).id;
    final (leeId, maxId) = (id('Lee'), id('Max'));
    await kim.greetStranger(leeId);
    final request = await town.event<FriendRequested>(lee);
    same((request.user, request.stranger), ((await lee.listGreetings()).greetings.single.id, true));
    await kim.blockStranger(maxId);
    await until('Max is gone', () => kim.strangers.near.every((one) => one.id != maxId));
    await kim.leaveStrangers();
    await until('the list has ended', () => kim.strangers.next == null && kim.strangers.near.isEmpty);
  },
  'strangers in a pool': (town) async {
    final [kim, lee, ...] = await Future.wait(
      ['Kim', 'Lee', 'Max', 'Ned'].map((name) async {
        final client = (await town.user(name))..report(Fix(41.4, 2.2));
        await client.meetStrangers(name: name, card: {'text': name}, linger: true, pool: 'fair');
        return client;
      }),
    );
    final ids = <Object?, String>{}; // by the card's text
    for (final watch = Stopwatch()..start(); ids.length < 3;) {
      check(watch.elapsed.inMinutes < 2, 'all are on two pages');
      await Future<void>.delayed(const Duration(milliseconds: 500));
      final first = await kim.listStrangers();
      for (final page in [first, if (first.more != null) await kim.listStrangers(cursor: first.more)]) {
        ids.addAll({for (final one in page.near) page.cardOf(one.id)!['text']: one.id});
      }
    }
    await until('the socket has the list', () => kim.strangers.near.isNotEmpty);
    final own = kim.strangers;
    same(
      [own.status, own.cellSize, own.name, own.card, own.linger, own.pool],
      ['ok', 1000.0, 'Kim', '{text: Kim}', true, 'fair'],
    );
    await kim.greetStranger(ids['Lee']!, text: 'Hello');
    final greeting = await town.event<FriendRequested>(lee);
    same((greeting.name, greeting.text), ('Kim', 'Hello'));
    same(await kim.pools(), ['fair']);
    final page = await lee.listGreetings();
    final received = page.greetings.single;
    same([received.sent, received.card, page.matchShare, page.replies], [false, '{text: Kim}', 'opt_in', true]);
    await lee.replyToGreeting(received.id, 'Hi', key: 'one key');
    await lee.replyToGreeting(received.id, 'Hi', key: 'one key');
    await lee.acceptGreeting(received.id);
    final sent = (await kim.listGreetings()).greetings.single;
    same((sent.accepted, sent.name, sent.user), (true, 'Lee', lee.user));
    same(sent.messages.map((message) => message.text), ['Hello', 'Hi']);
    await kim.closeGreeting(sent.id);
    same((await kim.listGreetings()).greetings.length, 0);
    await lee.reportStranger(greeting.user, 'spam');
    final [block] = await lee.strangerBlocks();
    same(block.name, 'Kim');
    await lee.unblockStranger(block.id);
    same((await lee.strangerBlocks()).length, 0);
  },
  'places': (town) async {
    final (alice, bob) = await town.friends();
    await alice.putPlace('school', 'School', 52.52, 13.4);
    await alice.offerPlace('school', bob.user!);
    await town.event<OffersChanged>(bob);
    final offer = (await bob.places()).offers.single;
    same((offer.offeredBy, offer.name, offer.lat, offer.radius), (alice.user, 'School', 52.52, 150.0));
    await bob.declineOffer(offer.id);
    same(await outcome(bob.acceptOffer(offer.id)), 'not_found');
    await alice.offerPlace('school', bob.user!);
    await alice.withdrawOffer('school', bob.user!);
    same((await bob.places()).offers.length, 0);
    await alice.offerPlace('school', bob.user!);
    final place = await bob.acceptOffer((await bob.places()).offers.single.id);
    await bob.deletePlace(place.id);
    same((await bob.places()).places.length, 0);
    alice.report(Fix(52.52, 13.4, mock: true)); // a position set by hand arrives at once
    final arrival = await town.event<PlaceCrossed>(bob);
    same((arrival.user, arrival.place, arrival.name, arrival.arrived), (alice.user, 'school', 'School', true));
  },
  'follow links': (town) async {
    final alice = await town.user('alice');
    final link = await alice.createLink(lifetime: const Duration(minutes: 10), name: 'Taxi');
    same(link.url.contains('#invite='), true);
    same((await alice.links()).single, (id: link.id, name: 'Taxi', until: link.until, watching: 0));
    await alice.endLink(link.id);
    same(await outcome(alice.endLink(link.id)), 'not_found');
    same((await alice.createLink()).until.isAfter(link.until), true);
  },
  'SOS': (town) async {
    final (alice, bob) = await town.friends();
    bob.setBackground(true);
    same(await alice.startSos(), (friends: 1, reachable: 1));
    await until('bob has the position', () => bob.sosCalls[alice.user]?.location?.lat == 52.5);
    await bob.markSosSeen(alice.user!);
    await until('alice knows', () => alice.sosCalls[alice.user]?.seenBy.singleOrNull == bob.user);
    await alice.endSos();
    same((await town.event<SosChanged>(bob, (e) => e.sos == null)).user, alice.user);
    same(bob.sosCalls.length, 0);
  },
};
