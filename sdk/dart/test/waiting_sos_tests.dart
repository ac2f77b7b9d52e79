import 'package:kith_client/kith_client.dart';

import 'checks.dart';
import 'world.dart';

/// Returns the frames that were sent since the last call, except the hello.
List<Json> _sent(World w) {
  final frames = w.socket.frames.where((frame) => frame['type'] != 'connect').toList();
  w.socket.frames.clear();
  return frames;
}

Iterable<Object?> _types(List<Json> frames) => frames.map((frame) => frame['type']);

Future<void> _defer(World w, Json frame) => w.refuse('unavailable', {'id': frame['id'], 'temporary': true});

Future<void> _accept(World w, Json frame) => w.say({'type': 'ok', 'id': frame['id'], 'friends': 2});

Future<KithClient> _connect(World w) async {
  final client = w.create();
  await w.accept();
  return client;
}

final Map<String, WorldTest> waitingSosTests = {
  'a waiting SOS holds back no fix': (w) async {
    final client = await _connect(w);
    client.startSos().ignore();
    client.report(Fix(1, 0));
    final frames = _sent(w);
    same(_types(frames), ['sos', 'fix']);
    await _defer(w, frames.first);
    client.report(Fix(2, 0));
    same(_types(_sent(w)), ['fix']);
    await w.pass(1000);
    final retry = _sent(w).single;
    same(retry['key'], frames.first['key']);
    await _defer(w, retry);

    client.endSos().ignore();
    await w.pass();
    await _defer(w, _sent(w).single);
    client.report(Fix(3, 0));
    same(_types(_sent(w)), ['fix']);
    client.share(ShareMode.none).ignore();
    same(_types(_sent(w)), ['share']); // it does not wait out the pause of the cancelled SOS
  },
  for (final hideFirst in [false, true])
    'no fix overtakes a hide ${hideFirst ? 'before' : 'behind'} an SOS': (w) async {
      final client = await _connect(w);
      if (!hideFirst) client.startSos().ignore();
      client.share(ShareMode.none, user: 'carl').ignore();
      if (hideFirst) client.startSos().ignore();
      client.report(Fix(1, 0));
      await _defer(w, _sent(w).single);
      await w.pass(1000);
      await _accept(w, _sent(w).single);
      same(_types(_sent(w)), hideFirst ? ['sos', 'fix'] : ['share']);
    },
  for (final fails in [false, true])
    'a fix ${fails ? 'passes' : 'follows'} a wider share if the SOS before that ${fails ? 'fails' : 'succeeds'}':
        (w) async {
          final client = await _connect(w);
          client.startSos().ignore();
          client.share(ShareMode.exact).ignore();
          client.report(Fix(1, 0));
          await (fails ? _defer : _accept)(w, _sent(w).single);
          same(_types(_sent(w)), fails ? ['fix'] : ['share', 'fix']);
        },
  'a stored SOS holds back no fix': (w) async {
    w.create(stored: 'alice')
      ..startSos().ignore()
      ..report(Fix(1, 0));
    w.create(stored: 'alice');
    await w.accept();
    same(_types(_sent(w)), ['sos', 'fix']);
  },
};
