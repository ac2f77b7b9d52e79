part of '../kith_client.dart';

/// A protective choice, such as a hide, a block or an SOS.
final class Choice {
  Choice._(_Json message, int madeAt)
    : message = Map.unmodifiable(message),
      made = DateTime.fromMillisecondsSinceEpoch(madeAt, isUtc: true);

  /// The protocol's message, such as `{"type": "share", "mode": "none"}`.
  final Map<String, Object?> message;

  /// When the app made the call, by the device's clock.
  final DateTime made;
}

enum ChoiceOutcome { confirmed, refused, cancelled }

/// An event of [KithClient.choiceEvents]. It is not a [KithEvent], so that exhaustive switches over those stay valid.
sealed class ChoiceEvent {}

/// [KithClient.choices] has changed.
final class ChoicesChanged extends ChoiceEvent {}

/// A choice no longer waits. [error] says why it was refused or cancelled.
final class ChoiceSettled extends ChoiceEvent {
  ChoiceSettled(this.choice, this.outcome, this.error);
  final Choice choice;
  final ChoiceOutcome outcome;
  final KithException? error;
}

/// Whether the server orders [message] among the user's choices.
bool _isChoice(_Json message) => switch (message['type']) {
  'share' || 'friend' || 'strangers' || 'sos' || 'link' => true,
  'room' => const {'join', 'leave', 'position'}.contains(message['op']),
  _ => false,
};

/// Whether [message] is kept until the server answers it.
bool _isProtective(_Json message) => switch (message) {
  {'type': 'share'} => message['mode'] != 'exact' || message['until'] != null,
  {'type': 'friend', 'op': 'remove' || 'block'} || {'type': 'room', 'op': 'leave'} => true,
  {'type': 'strangers', 'on': false} || {'type': 'room', 'op': 'position', 'on': false} => true,
  {'type': 'sos', 'on': true} || {'type': 'link', 'op': 'end'} => true,
  _ => false,
};

/// A message of the app, with what is needed to date it whenever it is sent. Only choices have a [key].
final class _Command {
  _Command(this.message, this.key, _Clock clock, this.order)
    : _madeAt = clock.now(),
      _ahead = clock.ahead,
      _serverUntil = clock.isServerTime(message['until']);

  _Command.restore(_Json record)
    : message = record.get('choice'),
      key = record.get<String>('key'),
      order = 0,
      _madeAt = record.time('at').millisecondsSinceEpoch,
      _ahead = record.get('ahead'),
      _serverUntil = record.flag('server_until');

  final _Json message;
  final String? key;

  /// Its place among this client's requests, or 0 if it was read from the file.
  final int order;
  final int _madeAt;
  final int? _ahead;
  final bool _serverUntil;

  /// The calls that still wait for the answer.
  final calls = <_Call>[];
  bool inFlight = false;

  /// Whether an upload got the answer. The client then sends the choice again only to learn that answer.
  bool delivered = false;

  late final choice = Choice._(message, _madeAt);

  bool get isSos => message['type'] == 'sos';
  _Json get record => {'choice': message, 'key': key, 'at': _madeAt, 'ahead': ?_ahead, 'server_until': _serverUntil};

  /// Whether `until` had passed when the app made the call.
  bool get expired => switch (message['until']) {
    final int until => until <= _madeAt + (_serverUntil ? _ahead ?? 0 : 0),
    _ => false,
  };

  /// Whether this choice makes the [older] one unnecessary.
  bool covers(_Command older) {
    final (a, b) = (older.message, message);
    final hides = [a, b].every((one) => one['type'] == 'share' && one['mode'] == 'none') && a['user'] == b['user'];
    return (hides && b['until'] == null && a['then'] == null) || jsonEncode(a) == jsonEncode(b);
  }

  /// The message to send now. If the offset between the clocks has changed since the call, it is unknown when the
  /// change happened, so the reading that protects more is used.
  _Json encode(_Clock clock, {required bool atOnce, required bool awaited}) {
    final ahead = clock.ahead ?? 0, before = _ahead ?? ahead;
    final offset = message['mode'] == 'none' ? max(ahead, before) : min(ahead, before);
    return {
      ...message,
      if (message['until'] case final int until when !_serverUntil) 'until': until + offset,
      if (key != null) ...{
        'key': key,
        if (!atOnce) 'age_ms': max(clock.now() - _madeAt + min(ahead - before, 0), 0),
        if (awaited) 'awaited': true,
      },
    };
  }
}

/// The protective choices that have no answer, oldest first.
final class _ChoiceList {
  _ChoiceList(this._store);

  static const _capacity = 64;

  final _Store _store;
  final all = <_Command>[];

  Iterable<_Command> get _undelivered => all.where((entry) => !entry.delivered);
  List<Choice> get waiting => List.unmodifiable(_undelivered.map((entry) => entry.choice));
  Iterable<_Json> get records => _undelivered.map((entry) => entry.record);

  /// Returns the entry that stands for [command], which is an earlier one for a repeated SOS, or null if it is full.
  _Command? add(_Command command) => _store.update(() {
    if (_undelivered.where((entry) => entry.isSos).firstOrNull case final sos? when command.isSos) return sos;
    final last = all.lastOrNull;
    final replaced = last != null && !last.inFlight && !last.delivered && command.covers(last) ? last : null;
    if (all.length >= _capacity) all.removeWhere((entry) => entry.delivered && entry.calls.isEmpty);
    if (all.length >= _capacity && replaced == null && !command.isSos) return null;
    all.add(command);
    _store.log(command.record);
    if (replaced != null) {
      command.calls.addAll(replaced.calls);
      remove(replaced);
    }
    return command;
  });

  void remove(_Command entry) => _store.update(() {
    all.remove(entry);
    _store.log({'done': entry.key});
  });

  /// Applies what others have changed in the file.
  void merge(_Contents before, _Contents after) {
    bool gone(_Command entry) => before.choices.containsKey(entry.key) && !after.choices.containsKey(entry.key);
    all.where(gone).forEach((entry) => entry.delivered = true);
    all.removeWhere((entry) => entry.delivered && entry.order == 0 && entry.calls.isEmpty);
    final known = {...before.choices.keys, for (final entry in all) entry.key};
    final added = after.choices.values.where((entry) => !known.contains(entry.key));
    // What was stored before the file could be read is older than anything in memory.
    all.insertAll(before.header == null ? 0 : all.length, added.toList());
  }
}
