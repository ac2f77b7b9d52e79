import 'package:kith_client/kith_client.dart';

import 'checks.dart';
import 'world.dart';

Json _friends(int v, Iterable<String> users, {bool full = false, String? away}) => {
  'type': 'friends',
  'v': v,
  'full': full,
  'near': users.map(friendRow).toList(),
  'gone': [
    if (away != null) {'user': away, 'reason': 'away'},
  ],
};

Json room(String event, Json more) => {'type': 'room', 'room': 'r', 'event': event, ...more};

final Json roomState = room('state', {
  'v': 5,
  'n': 0,
  'name': 'Ride',
  'role': 'member',
  'until': 1900000000000,
  'capacity': 9,
  'peers': [
    {...friendRow('alice'), 'role': 'member'},
  ],
});

final Map<String, WorldTest> stateTests = {
  'D3 the view ignores old frames, and reports the pages of a full one as one difference': (w) async {
    final client = w.create()..report(Fix(1, 0));
    await w.accept();
    await w.say(_friends(1, ['a', 'b', 'c'], full: true));
    await w.say(_friends(2, [], away: 'c'));
    await w.say(_friends(2, ['old']));
    same(w.last<ViewChanged>().gone, {'c': 'away'});
    await w.hangUp();
    await w.accept();
    await w.say(_friends(1, [for (var i = 0; i < 100; i++) 'u$i'], full: true));
    same(client.near.keys, ['a', 'b']);
    await w.say(_friends(2, ['a']));
    final change = w.last<ViewChanged>();
    same((change.entered.length, change.updated.single.user, change.gone), (100, 'a', {'b': 'replaced'}));
    await w.say(_friends(3, [for (var i = 0; i < 100; i++) 'u$i'], full: true));
    await w.pass(250);
    same(w.last<ViewChanged>().gone, {'a': 'replaced'});
  },
  'D3 a session without a position empties the view': (w) async {
    w.create();
    await w.accept();
    await w.say(_friends(1, ['a'], full: true));
    await w.hangUp();
    await w.accept(session: 2);
    same((w.client.near.length, w.last<ViewChanged>().gone), (0, {'a': 'replaced'}));
  },
  'D3 so does a session that gets only stale fixes': (w) async {
    w.create();
    await w.accept();
    await w.say(_friends(1, ['a'], full: true));
    w.client.report(Fix(1, 0));
    await w.hangUp();
    await w.pass(700000);
    await w.accept(session: 2);
    same((w.socket.fixes.length, w.client.near.length), (1, 0));
  },
  'a room is joined again after a gap or a reconnect, and keeps 100 messages': (w) async {
    final rooms = w.create().rooms;
    await w.accept();
    await w.say(roomState);
    for (var n = 1; n <= 101; n++) {
      await w.say(room('message', {'n': n, 'user': 'bob', 'ts': 1}));
    }
    await w.say(
      room('peer', {
        'v': 6,
        'peer': {'user': 'alice', 'role': 'owner'},
      }),
    );
    same((rooms.joined['r']?.messages.first.n, rooms.joined['r']?.role), (2, RoomRole.owner));
    await w.say(room('left', {'v': 8, 'user': 'bob'}));
    await w.say(room('left', {'v': 9, 'user': 'carol'}));
    same(w.socket.of('room').single['op'], 'join');
    check(w.socket.of('room').single['rooms'] == true, 'a join of the client itself shows no position');
    await w.say(roomState);
    await w.say(room('ending', {'until': 1}));
    same(w.last<RoomEnding>().room, 'r');
    await w.hangUp();
    await w.accept();
    await w.refuse('not_found', {'id': w.socket.of('room').single['id']});
    same((rooms.joined.length, w.last<RoomClosed>().reason), (0, 'not_found'));
  },
  'R3 people move between the peers and the absent': (w) async {
    final rooms = w.create().rooms;
    const bob = {'user': 'bob'}, eve = {'user': 'eve'};
    await w.accept();
    await w.say({
      ...roomState,
      'absent': [eve],
    });
    await w.say(room('left', {'v': 6, ...bob, 'absent': bob}));
    same(rooms.joined['r']?.absent.keys, ['eve', 'bob']);
    await w.say(room('left', {'v': 7, ...eve}));
    await w.say(room('peer', {'v': 8, 'peer': bob}));
    same(rooms.joined['r']?.absent.length, 0);
  },
  'allowed is the last whole frame of the connection': (w) async {
    final client = w.create(allowed: true);
    final told = <Allowed?>[];
    client.allowedChanges.listen(told.add);
    await w.accept();
    same(w.socket.frames.first['allowed'], true);
    const bob = {'user': 'bob', 'mode': 'area', 'match': true}, ride = {'room': 'ride', 'mode': 'none'};
    await w.say({
      'type': 'allowed',
      'more': true,
      'exceptions': [bob],
    });
    same(client.allowed, null);
    await w.say({
      'type': 'allowed',
      'friends': {'mode': 'exact', 'until': 1790000000000, 'then': 'area'},
      'rooms': [ride],
      'position': {'state': 'current', 'device': 'phone', 'this_device': true},
    });
    final allowed = client.allowed!;
    same([allowed.forFriend('bob').mode, allowed.forFriend('max').then], [ShareMode.area, ShareMode.area]);
    same(allowed.matches, ['bob']);
    same([allowed.rooms['ride']?.mode, allowed.position], [ShareMode.none, PositionState.current]);
    await w.hangUp();
    same(client.allowed, null);
    same(told, [allowed, null]);
  },
  'short events remove the messages of one author, and edit the room': (w) async {
    final rooms = w.create().rooms;
    await w.accept();
    same(w.socket.frames.first['short_events'], true);
    Json said(int n, String user) => {'n': n, 'user': user, 'ts': 1790000000000, 'text': 'hello'};
    await w.say({
      ...roomState,
      'n': 2,
      'messages': [said(1, 'bob'), said(2, 'max')],
    });
    await w.say(room('retracted', {'user': 'max'}));
    await w.say(room('message', said(3, 'bob')));
    same(rooms.joined['r']?.messages.map((message) => message.n).join(','), '1,3');
    await w.say(room('edited', {'name': 'Walk', 'until': 1790000009000, 'capacity': 5}));
    final edited = rooms.joined['r']!;
    same((edited.name, edited.until.millisecondsSinceEpoch, edited.capacity), ('Walk', 1790000009000, 5));
  },
  'an absent event replaces one entry, and a full room is named': (w) async {
    final rooms = w.create().rooms;
    await w.accept();
    same(w.socket.frames.first['absent_events'], true);
    await w.say(roomState);
    Future<void> absent(Json entry) => w.say(room('absent', {'absent': entry}));
    await absent({'user': 'eve', 'lat': 1, 'lng': 2, 'ts': 1790000000000});
    same(rooms.joined['r']?.absent['eve']?.location?.lat, 1.0);
    w.events.clear();
    await absent({'user': 'eve'});
    same(w.last<RoomChanged>().room, 'r');
    await absent({'user': rooms.joined['r']!.peers.keys.first});
    same(rooms.joined['r']?.absent.map((user, peer) => MapEntry(user, peer.location)), {'eve': null});
    await w.refuse('too_many', {'room': 'full', 'temporary': true});
    same((w.last<Failed>().error.room, w.client.state), ('full', KithState.open));
  },
  'R4 messages around a gap are events once and in order': (w) async {
    Json message(int n) => {'n': n, 'user': 'bob', 'ts': 1};
    Json state(int n, List<int> kept) => {...roomState, 'n': n, 'messages': kept.map(message).toList()};
    w.create();
    await w.accept();
    await w.say(state(1, [1]));
    await w.say(room('message', message(3)));
    await w.say(state(9, [1, 2, 3]));
    await w.say(state(9, [3]));
    await w.say(room('message', message(10)));
    same(w.events.whereType<RoomMessageReceived>().map((event) => event.message.n), [2, 3, 10]);
  },
  'a reply is repeated with its key, unless the greeting is full': (w) async {
    final client = w.create();
    await w.accept();
    await w.say({
      'type': 'me',
      'greetings': ['s~G'],
    });
    same(w.last<AccountChanged>().greetings, ['s~G']);
    final reply = outcome(client.replyToGreeting('s~G', 'Hi'));
    await w.pass(); // the network fails
    w.responses.addAll([(503, ''), (204, '')]);
    await w.pass(4000);
    same((await reply, w.bodies.length, w.bodies.map((body) => body['key']).nonNulls.toSet().length), ('ok', 3, 1));
    w.responses.add((429, '{"code":"too_many","detail":"Full."}'));
    final full = outcome(client.replyToGreeting('s~G', 'Hi'));
    await w.pass(4000);
    same((await full, w.bodies.length), ('too_many', 4));
  },
  'calls for help end with the friendship, and are cleared with strangers by a new connection': (w) async {
    final client = w.create();
    await w.accept();
    for (final user in ['a', 'b', 'c', 'd']) {
      await w.say({'type': 'sos', 'user': user, 'on': true});
    }
    await w.say({'type': 'friend', 'user': 'a', 'op': 'removed'});
    await w.say({
      'type': 'me',
      'friends': [
        {'user': 'b', 'removed': true},
      ],
      'blocked': [
        {'user': 'c'},
      ],
    });
    same(client.sosCalls.keys, ['d']);
    Json stranger(String id, String bucket) => {'id': id, 'bucket': bucket, 'seen': '1h'};
    await w.say({
      'type': 'strangers',
      'next': 1,
      'near': [stranger('x', '2-5'), stranger('y', '1-2')],
    });
    await w.say({
      'type': 'strangers',
      'next': 2,
      'near': [stranger('z', '<1')],
      'gone': ['y'],
    });
    same(client.strangers.near.map((one) => one.id), ['z', 'x']);
    await w.hangUp();
    await w.accept();
    same((client.sosCalls.length, client.strangers.near.length, client.strangers.next), (0, 0, null));
  },
  'D7 unknown frames are ignored, and a malformed one causes a reconnect': (w) async {
    w.create();
    await w.accept();
    await w.say({'type': 'future'});
    await w.say(room('future', {}));
    await w.say({
      ..._friends(1, []),
      'near': [
        {...friendRow('a'), 'state': 'future', 'extra': 1},
      ],
    });
    same(w.client.near.keys, ['a']);
    w.socket.text('{"type":"friends","near":[{"lat":52.5');
    await w.pass();
    same(
      (w.client.state, w.last<StateChanged>().reason),
      (KithState.waiting, 'The server sent an invalid JSON object.'),
    );
  },
  'D8 positions are not printed': (w) async {
    final client = w.create();
    await w.accept();
    await w.say(_friends(1, ['a']));
    await w.say(roomState);
    await w.say(
      room('pins', {
        'v': 6,
        'pins': [
          {...friendRow('a'), 'key': 'k'},
        ],
      }),
    );
    await w.say({...friendRow('a'), 'type': 'sos', 'on': true});
    final joined = client.rooms.joined['r']!;
    final printed = [
      client,
      client.near,
      client.sosCalls,
      joined,
      joined.peers,
      joined.pins,
      w.events,
      Fix(52.5, 13.4),
    ];
    try {
      Fix(52.5, double.nan);
    } on ArgumentError catch (error) {
      printed.add(error);
    }
    check(printed.last is ArgumentError && !'$printed'.contains('52.5'), 'no position in $printed');
  },
};
