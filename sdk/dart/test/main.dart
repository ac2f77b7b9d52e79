// Runs the tests that need no node. With `NODE_URL TOKEN_URL`, runs those that do; dart_test.go starts both servers.

import 'dart:async';
import 'dart:io';

import 'clock_tests.dart';
import 'connection_tests.dart';
import 'fallback_tests.dart';
import 'fuzz_tests.dart';
import 'node_tests.dart';
import 'outbox_tests.dart';
import 'queue_tests.dart';
import 'readme_tests.dart';
import 'recovery_tests.dart';
import 'socket_tests.dart';
import 'state_tests.dart';
import 'upload_tests.dart';
import 'waiting_sos_tests.dart';
import 'world.dart';

Future<void> main(List<String> arguments) async {
  // A test of upload_tests.dart runs this program again, as a second process that writes to its file.
  if (arguments case [final path]) {
    stdout.writeln('started');
    return storeFixes(path, 0);
  }
  final tests = switch (arguments) {
    [final url, final tokens] => nodeTests.map((name, test) => MapEntry(name, () => Town(url, tokens).run(test))),
    _ => {
      for (final MapEntry(:key, :value) in {
        ...clockTests,
        ...connectionTests,
        ...queueTests,
        ...recoveryTests,
        ...outboxTests,
        ...waitingSosTests,
        ...fallbackTests,
        ...uploadTests,
        ...readmeTests,
        ...stateTests,
        ...fuzzTests,
      }.entries)
        key: () => World.run(value),
      ...socketTests,
      ...isolateTests,
    },
  };
  for (final MapEntry(key: name, value: test) in tests.entries) {
    final over = Completer<void>();
    // An error that the client lets escape into the zone is a failure too.
    runZonedGuarded(() => test().then(over.complete).catchError(over.completeError).ignore(), (error, stack) {
      stdout.writeln('FAIL $name: uncaught $error\n$stack');
      exit(1);
    });
    try {
      await over.future;
      stdout.writeln('ok   $name');
    } catch (error, stack) {
      stdout.writeln('FAIL $name: $error\n$stack');
      exitCode = 1;
    }
  }
}
