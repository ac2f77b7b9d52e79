part of '../kith_client.dart';

/// Whether those who are allowed a position get one. A `withheld` position is fresh, but somebody gets less of it
/// than they are allowed, usually until the next report.
enum PositionState { none, stale, withheld, current }

/// What the user allows others to see. Each [Share] is the result of all the user's own rules, and its `until` is the
/// next change of the mode. Other people's settings, presence and distance do not count.
final class Allowed {
  Allowed._(_Json frame, List<_Json> entries)
    : friends = _share(frame.get('friends')),
      exceptions = _sharesBy('user', entries),
      matches = Set.unmodifiable(entries.where((one) => one.flag('match')).map((one) => one.get<String>('user'))),
      rooms = _sharesBy('room', frame.list('rooms')),
      links = _sharesBy('link', frame.list('links')),
      position = frame.get<_Json>('position').choice('state', PositionState.values) ?? PositionState.withheld,
      device = frame.get<_Json>('position').get('device'),
      thisDevice = frame.get<_Json>('position').flag('this_device');

  /// For each friend who is not among [exceptions].
  final Share friends;

  /// By user: the friends who get something else, and the matches who get anything now or later.
  final Map<String, Share> exceptions;

  /// Those of [exceptions] who are matches.
  final Set<String> matches;

  /// By the id of the room, or of the follow link.
  final Map<String, Share> rooms, links;

  final PositionState position;

  /// The leading device, and whether it is this client's.
  final String? device;
  final bool thisDevice;

  /// What a friend is allowed. It does not check that they are friends.
  Share forFriend(String user) => exceptions[user] ?? friends;

  static Map<String, Share> _sharesBy(String key, List<_Json> entries) =>
      Map.unmodifiable(<String, Share>{for (final entry in entries) entry.get<String>(key): _share(entry)});
}

/// Follows the `allowed` frames of the current connection.
final class _AllowedState {
  _AllowedState(this._session);
  final _Session _session;
  // ignore: close_sinks, because a closed client can be started again.
  final changes = StreamController<Allowed?>.broadcast();
  Allowed? now;
  List<_Json> _earlier = [];

  void apply(_Json frame) {
    _earlier.addAll(frame.list('exceptions'));
    if (frame.flag('more')) return;
    final entries = _earlier;
    _earlier = [];
    final allowed = now = Allowed._(frame, entries);
    for (final share in [...allowed.exceptions.values, ...allowed.rooms.values, ...allowed.links.values]) {
      _session.clock.noteServerTime(share.until);
    }
    _session.clock.noteServerTime(allowed.friends.until);
    changes.add(allowed);
  }

  /// Without a connection, changes would go unnoticed.
  void forget() {
    _earlier = [];
    if (now != null) changes.add(now = null);
  }
}
