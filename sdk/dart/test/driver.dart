// Lets sdk/scenarios drive the client: an order and then commands, one line of JSON each.

import 'dart:convert';
import 'dart:io';

import 'package:kith_client/kith_client.dart';

import 'checks.dart';

Future<void> main() async {
  KithClient? client;
  var connections = 0;
  await for (final line in stdin.transform(utf8.decoder).transform(const LineSplitter())) {
    final json = jsonDecode(line) as Json;
    if (client == null) {
      client = KithClient(
        url: Uri.parse(json['url'] as String),
        token: (refused) => fetch('${json['token_url']}?refused=$refused'),
        ping: Duration(seconds: json['ping_s'] as int? ?? 300),
        device: 'phone',
      );
      client.on<Connected>().listen((_) => connections++);
      client.start();
      continue;
    }
    if (json['background'] case final bool background) client.setBackground(background);
    for (var age = json['fixes'] as int? ?? 0; age > 0; age--) {
      final time = DateTime.now().subtract(Duration(milliseconds: age));
      client.report(Fix((json['lat'] as num).toDouble(), 13.4123456, time: time, accuracy: 12.5));
    }
    final view = client.near.map((user, friend) => MapEntry(user, friend.lat));
    final stopped = client.state == KithState.closed;
    stdout.writeln(
      jsonEncode({'connections': connections, 'pending': client.pending, 'stopped': stopped, 'view': view}),
    );
  }
  client?.close();
}
