// Reports the positions on standard input, one "LAT LNG" per line, and prints the friends nearby.
//
//     dart example/track.dart URL USER TOKEN QUEUE_FILE

import 'dart:convert';
import 'dart:io';

import 'package:kith_client/kith_client.dart';

Future<void> main(List<String> arguments) async {
  final [url, user, token, path] = arguments;
  final client = KithClient(url: Uri.parse(url), token: (_) => token, queue: (path: path, user: user));
  client.events.listen((event) {
    switch (event) {
      case StateChanged(:final state, :final reason):
        stdout.writeln('${state.name} ${reason ?? ''}');
      case PendingChanged():
        stdout.writeln('${client.pending} pending');
      case ViewChanged(:final entered, :final gone):
        for (final friend in entered) {
          stdout.writeln('${friend.user} is near: ${friend.distance?.round()} m');
        }
        gone.forEach((user, reason) => stdout.writeln('$user is gone: $reason'));
      case Failed(:final error):
        stderr.writeln(error);
      default:
    }
  });
  client.start();
  await for (final line in stdin.transform(utf8.decoder).transform(const LineSplitter())) {
    final [lat, lng] = line.trim().split(' ').map(double.parse).toList();
    client.report(Fix(lat, lng));
  }
  client.close();
}
