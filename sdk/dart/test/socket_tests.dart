// How the client uses dart:io, against servers on loopback.

import 'dart:io';
import 'dart:typed_data';

import 'package:kith_client/kith_client.dart';

import 'checks.dart';

/// Returns how a client's first connection ends, if the server does [act] after the client's first frame.
Future<StateChanged> _endAfter(void Function(Socket) act) async {
  final server = await HttpServer.bind(InternetAddress.loopbackIPv4, 0);
  final front = await ServerSocket.bind(InternetAddress.loopbackIPv4, 0);
  server.transform(WebSocketTransformer()).listen((socket) => socket.drain<void>().ignore());
  final sockets = <Socket>[];
  // The real server only computes the handshake; the test writes the bytes that follow it.
  front.first.then((near) async {
    sockets.addAll([near, await Socket.connect(InternetAddress.loopbackIPv4, server.port)]);
    var upgraded = false;
    sockets.last.listen((data) {
      upgraded = true;
      near.add(data);
    }, onError: (Object _) {});
    near.take(2).listen((data) => upgraded ? act(near) : sockets.last.add(data), onError: (Object _) {});
  }).ignore();
  final client = KithClient(url: Uri.parse('http://127.0.0.1:${front.port}'), token: (_) => 'token')..start();
  try {
    return await client.on<StateChanged>().firstWhere((change) => change.code != null);
  } finally {
    client.close();
    for (final socket in sockets) {
      socket.destroy();
    }
    await server.close(force: true);
  }
}

final Map<String, Future<void> Function()> socketTests = {
  'D4 a reset connection is retried': () async {
    final end = await _endAfter((socket) {
      final linger = Int32List.fromList([1, 0]).buffer.asUint8List();
      socket
        ..setRawOption(RawSocketOption(RawSocketOption.levelSocket, Platform.isLinux ? 13 : 0x80, linger)) // SO_LINGER
        ..destroy();
    });
    same((end.state, end.reason), (KithState.waiting, 'The connection was lost.'));
  },
  'D7 broken framing and invalid UTF-8 are retried': () async {
    for (final bytes in [
      [0xff, 0x00],
      [0x81, 0x01, 0xff],
    ]) {
      final end = await _endAfter((socket) => socket.add(bytes));
      same((end.state, end.reason), (KithState.waiting, 'The connection was lost.'));
    }
  },
  "D4 the server's own 1002 is final, and a binary frame is ignored": () async {
    final end = await _endAfter((socket) => socket.add([0x82, 0x01, 0x00, 0x88, 0x04, 0x03, 0xea, ...'no'.codeUnits]));
    same((end.state, end.code, end.reason), (KithState.closed, 1002, 'no'));
  },
};
