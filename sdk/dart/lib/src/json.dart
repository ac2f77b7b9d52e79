part of '../kith_client.dart';

/// The members of a JSON object.
typedef _Json = Map<String, Object?>;

// The value is never quoted, because it may be a position.
Never _malformed(String what) => throw KithException('bad_response', 'The server sent an invalid $what.');

/// Parses one object. Like the readers below, it throws only a [KithException].
_Json _parseObject(String text) {
  try {
    if (jsonDecode(text) case final _Json object) return object;
  } on FormatException {
    // Its text quotes the input.
  }
  _malformed('JSON object');
}

/// Encodes a request. It throws a [KithException] for values that JSON cannot represent, such as NaN.
String _encodeObject(_Json object) {
  try {
    return jsonEncode(object);
  } on JsonUnsupportedObjectError {
    throw const KithException('bad_field', 'A value cannot be encoded as JSON.');
  }
}

/// Checked access to members. Readers named `maybe…` return null for an absent member.
extension on _Json {
  T get<T>(String key) => this[key] is T ? this[key] as T : _malformed('"$key"');
  bool flag(String key) => get<bool?>(key) ?? false;
  double number(String key) => maybeNumber(key) ?? _malformed('"$key"');
  DateTime time(String key) => maybeTime(key) ?? _malformed('"$key"');

  double? maybeNumber(String key) {
    final value = get<num?>(key)?.toDouble();
    return value == null || value.isFinite ? value : _malformed('"$key"');
  }

  DateTime? maybeTime(String key) {
    final ms = get<int?>(key);
    if (ms == null) return null;
    return ms >= 0 && ms < 8e15 ? DateTime.fromMillisecondsSinceEpoch(ms, isUtc: true) : _malformed('"$key"');
  }

  /// Reads a number of seconds, and limits it so that no timer spins or overflows.
  Duration seconds(String key) => Duration(milliseconds: (number(key).clamp(0.01, 86400 * 365) * 1000).round());

  /// Reads an enum by name. It is null for values that a later server adds.
  T? choice<T extends Enum>(String key, List<T> values) => values.asNameMap()[get<String?>(key)];

  /// Reads an array, which is empty if absent.
  List<T> list<T>(String key) =>
      List.unmodifiable((get<List<Object?>?>(key) ?? []).map((item) => item is T ? item : _malformed('"$key"')));

  List<T> objects<T>(String key, T Function(_Json) read) => List.unmodifiable(list<_Json>(key).map(read));
}
