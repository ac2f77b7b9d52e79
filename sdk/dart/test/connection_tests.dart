import 'dart:async';

import 'package:kith_client/kith_client.dart';

import 'checks.dart';
import 'world.dart';

final Map<String, WorldTest> connectionTests = {
  'D4 close codes decide whether to reconnect': (w) async {
    const delays = {
      1002: null,
      1009: null,
      4000: null,
      4001: null,
      4003: null,
      1006: 500,
      4004: 500,
      4005: 500,
      4100: 500,
    };
    for (final MapEntry(key: code, value: delay) in delays.entries) {
      w.create();
      await w.accept();
      same((code, await w.hangUp(code)), (code, delay));
      w.client.close();
    }
    same(w.socket.url, 'wss://kith.test/base/v1/ws');
  },
  'D4 a busy node sets the delay before it has answered connect': (w) async {
    w.create();
    w.client.start();
    await w.pass();
    w.socket.open();
    await w.say({'type': 'drain', 'retry_after_ms': 45000});
    same(await w.hangUp(4104), 45000);
  },
  'D4 the delay doubles, obeys the server once, and is reset by a stable connection': (w) async {
    w.create();
    for (final delay in [500, 1000, 2000, 4000, 8000, 16000, 20000]) {
      await w.accept();
      same(await w.hangUp(), delay);
    }
    await w.accept();
    await w.say({'type': 'drain', 'retry_after_ms': 1e9});
    same(await w.hangUp(4100), 60000);
    w.client.networkChanged();
    await w.pass();
    same(w.last<StateChanged>().retryIn, const Duration(minutes: 1));
    await w.accept();
    same(await w.hangUp(), 20000);
    await w.accept();
    await w.idle(60);
    await w.hangUp(4200);
    same(w.client.state, KithState.connecting);
    await w.accept();
    same(await w.hangUp(4200), 1000);
    w.client.networkChanged();
    await w.pass(500);
    same(w.client.state, KithState.connecting);
  },
  'D5 start and close can be repeated, even while a token is awaited': (w) async {
    final token = Completer<String>();
    w.create(token: (_) => token.future)
      ..start()
      ..start()
      ..close()
      ..close()
      ..start();
    token.complete(jwt('alice'));
    await w.pass();
    same(w.sockets.length, 1);
  },
  'D6 a quiet server is probed, and a vanished one is replaced': (w) async {
    w.create();
    await w.accept();
    await w.pass(27000);
    same(w.socket.frames.last['type'], 'token');
    await w.ok();
    await w.pass(34999);
    same(w.client.state, KithState.open);
    await w.pass(1);
    same(w.client.state, KithState.waiting);
    await w.accept();
    check(await w.hangUp(4003) != null, 'the abandoned connection may have replaced this one');
    await w.accept();
    same(await w.hangUp(4003), null);
  },
  'D6 a stalled handshake and a changed clock end the connection': (w) async {
    w.create().start();
    await w.pass(20000);
    same(w.last<StateChanged>().reason, 'The connection attempt timed out.');
    await w.accept();
    w.skew = -60000;
    await w.say({'type': 'ping'});
    same(w.last<StateChanged>().reason, "The device's clock changed.");
  },
  'tokens are renewed, and an expired one is not sent again': (w) async {
    var serial = 0;
    final asked = <bool>[];
    w.create(token: (refused) => (asked..add(refused)).length == 4 ? throw StateError('down') : jwt('alice', serial));
    await w.accept();
    serial++;
    await w.say({'type': 'expiring'});
    same(w.socket.frames.last['token'], jwt('alice', 1));
    await w.ok();
    await w.hangUp(4002);
    await w.pass(1500);
    same((w.sockets.length, w.failures.single), (1, 'token'));
    serial++;
    await w.accept();
    same(w.socket.frames.first['token'], jwt('alice', 2));
    same(asked, [false, false, true, true, true]);
  },
  "another user's token closes the client without connecting": (w) async {
    w.create(stored: 'alice', token: (_) => jwt('bob')).start();
    await w.pass();
    same((w.client.state, w.last<StateChanged>().code, w.sockets.length), (KithState.closed, 0, 0));
  },
  'a refused radius is dropped, and any other refused option is final': (w) async {
    w.create(radius: 5).start();
    await w.pass();
    w.socket.open();
    await w.refuse('bad_field', {'field': 'radius_m'});
    same(w.socket.frames.map((frame) => frame['radius_m']), [5.0, null]);
    await w.refuse('bad_field', {'field': 'device'});
    same(w.client.state, KithState.closed);
  },
  'acknowledgements may wait for a second by default': (w) async {
    w.create().start();
    await w.pass();
    w.socket.open();
    await w.pass();
    same(w.socket.frames.first['ack_delay_ms'], 1000);
  },
  'settings made while connecting are sent, and repeated on later connections': (w) async {
    w.create().start();
    await w.pass();
    w.socket.open();
    w.client.setBackground(true);
    await w.client.setRadius(2000);
    await w.client.watchFar(true);
    await w.say(w.connected());
    same(w.socket.frames.map((frame) => frame['type']), ['connect', 'radius', 'view', 'far']);
    await w.refuse('unavailable', {'id': w.socket.frames.last['id'], 'temporary': true});
    await w.pass(2000);
    same(w.socket.of('far').length, 2);
    await w.hangUp();
    await w.accept();
    same((w.socket.frames.first['radius_m'], w.socket.frames.first['view']), (2000.0, false));
    same(w.socket.frames.last['type'], 'far');
  },
  'requests wait for the connection, precede fixes, and are bounded': (w) async {
    final client = w.create();
    same(await outcome(client.takeLead()), 'not_connected');
    client
      ..report(Fix(1, 2))
      ..start();
    final hidden = outcome(client.share(ShareMode.exact));
    final rest = [for (var i = 0; i < 64; i++) outcome(client.takeLead())];
    same(await rest.last, 'too_many');
    await w.accept();
    same([w.socket.frames[1]['type'], w.socket.frames.last['type']], ['share', 'fix']);
    await w.say({'type': 'ok', 'id': w.socket.frames[1]['id']});
    await w.pass(10000);
    same([await hidden, await rest.first], ['ok', 'timeout']);
    final interrupted = outcome(client.takeLead());
    await w.hangUp();
    final unsent = outcome(client.takeLead());
    await w.pass(20000);
    same([await interrupted, await unsent], ['not_connected', 'not_connected']);
  },
  'a request without a result accepts an error handler without one': (w) async {
    final client = w.create();
    var failed = 0;
    for (final request in [
      () => client.share(ShareMode.none),
      client.endSos,
      () => client.deletePlace('a'),
      () => client.rooms.close('r'),
    ]) {
      await request().catchError((Object _) {
        failed++;
      });
    }
    same(failed, 4);
  },
  'requests that the server could misread are not sent': (w) async {
    final client = w.create();
    await w.accept();
    same(await outcome(client.rooms.signal('r', 'bob', 'é' * 40000)), 'too_large');
    same(await outcome(client.rooms.pin('r', 'key', double.nan, 0)), 'bad_field');
    for (final id in ['', '.', '..']) {
      same(await outcome(client.deletePlace(id)), 'bad_field');
    }
    same((w.socket.frames.length, w.calls.length), (1, 0));
  },
  'HTTP calls escape ids, follow pages, and report failures': (w) async {
    final client = w.create();
    await w.accept();
    w.responses.addAll([
      (200, '{"friends":[{"user":"bob","name":"Bob","share":{"mode":"area"}}],"next":"a b"}'),
      (200, '{"friends":[{"user":"carol","share":{"mode":"none"}}],"blocked":[{"user":"eve"}]}'),
      (404, '{"code":"not_found","detail":"No such place."}'),
      (502, '<html>'),
      (200, '{"places":7}'),
    ]);
    final contacts = await client.contacts();
    same([...contacts.friends.keys, ...contacts.blocked, client.profiles['bob']?.name], ['bob', 'carol', 'eve', 'Bob']);
    same(await outcome(client.deletePlace('../a?')), 'not_found');
    same(w.calls.skip(1), [
      'GET https://kith.test/base/v1/me?cursor=a+b',
      'DELETE https://kith.test/base/v1/me/places/..%2Fa%3F',
    ]);
    same([for (var i = 0; i < 3; i++) await outcome(client.places())], ['internal', 'bad_response', 'not_connected']);
  },
};
