import 'dart:convert';
import 'dart:io';

import 'package:kith_client/kith_client.dart';

typedef Json = Map<String, Object?>;

void check(bool condition, String what) {
  if (!condition) throw StateError('expected: $what');
}

/// Compares the printed forms, which for collections and records is a deep comparison.
void same(Object? actual, Object? expected) {
  String show(Object? value) => '${value is Iterable ? value.toList() : value}';
  check(show(actual) == show(expected), '${show(expected)}, but got ${show(actual)}');
}

/// The code with which [request] fails, or `ok`.
Future<String> outcome(Future<void> request) =>
    request.then((_) => 'ok', onError: (Object error) => (error as KithException).code);

/// Polls in real time.
Future<void> until(String what, bool Function() done) async {
  for (final watch = Stopwatch()..start(); !done(); await Future<void>.delayed(const Duration(milliseconds: 20))) {
    check(watch.elapsed < const Duration(minutes: 2), what);
  }
}

Future<String> fetch(String url) async {
  final http = HttpClient();
  try {
    final response = await (await http.getUrl(Uri.parse(url))).close();
    return response.statusCode == 200 ? await utf8.decodeStream(response) : throw HttpException(response.reasonPhrase);
  } finally {
    http.close(force: true);
  }
}
