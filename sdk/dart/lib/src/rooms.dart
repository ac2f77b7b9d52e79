part of '../kith_client.dart';

/// A room that the user is in. The client keeps it up to date.
final class Room {
  Room._(_Json json)
    : _name = json.get('name'),
      _until = json.time('until'),
      _capacity = json.get('capacity'),
      keep = json.flag('keep'),
      kind = json.get('kind'),
      _role = _roleIn(json),
      _peers = Map.fromEntries(json.objects('peers', _peer)),
      _absent = Map.fromEntries(json.objects('absent', _peer)),
      _pins = json.objects('pins', Pin._),
      _messages = [...json.objects('messages', RoomMessage._)],
      _v = json.get('v'),
      _n = json.get('n');
  String _name;
  DateTime _until;
  int _capacity;

  String get name => _name;
  DateTime get until => _until;
  int get capacity => _capacity;

  /// Whether the server stores the messages and each member's last position until the room ends.
  final bool keep;

  /// The kind of the room's actor, if it has one.
  final String? kind;
  final Map<String, Peer> _peers, _absent;
  final List<RoomMessage> _messages;
  RoomRole _role;
  List<Pin> _pins;
  int _v, _n;

  RoomRole get role => _role;
  List<Pin> get pins => _pins;

  /// Everybody in the room by user, including the user.
  Map<String, Peer> get peers => UnmodifiableMapView(_peers);

  /// The members and guests who are offline. With [keep], members have their last location.
  Map<String, Peer> get absent => UnmodifiableMapView(_absent);

  /// The last 100 messages, oldest first.
  List<RoomMessage> get messages => UnmodifiableListView(_messages);

  /// Returns false if a frame is missing before this one.
  bool _apply(_Json frame, String? me) {
    final (v, n) = (frame.get<int?>('v'), frame.get<int?>('n'));
    if ((v != null && v != _v + 1) || (n != null && n != _n + 1)) return false;
    _v = v ?? _v;
    _n = n ?? _n;
    switch (frame['event']) {
      case 'peer':
        _peers.addEntries([_peer(frame.get('peer'))]);
        _absent.remove(_userOf(frame.get('peer')));
        _role = _peers[me]?.role ?? _role;
      case 'left':
        _peers.remove(_userOf(frame));
        _absent.remove(_userOf(frame));
        if (frame.get<_Json?>('absent') case final entry?) _absent.addEntries([_peer(entry)]);
      case 'absent' when !_peers.containsKey(_userOf(frame.get('absent'))):
        _absent.addEntries([_peer(frame.get('absent'))]);
      case 'positions':
        for (final to in frame.list<_Json>('peers').where((to) => _peers.containsKey(to['user']))) {
          _peers.update(_userOf(to), (peer) => (name: peer.name, role: peer.role, location: _locationIn(to)));
        }
      case 'retracted':
        _messages.removeWhere((message) => message.user == _userOf(frame));
      case 'edited':
        _name = frame.get('name');
        _until = frame.time('until');
        _capacity = frame.get('capacity');
      case 'pins':
        _pins = frame.objects('pins', Pin._);
      case 'message':
        _messages.add(RoomMessage._(frame));
        if (_messages.length > 100) _messages.removeAt(0);
    }
    return true;
  }
}

/// The user's rooms, and the operations on them.
final class Rooms {
  Rooms._(this._session, this._outbox);
  final _Session _session;
  final _Outbox _outbox;
  final _rooms = <String, Room>{};
  final _rejoining = <String>{};

  /// The rooms by id. Each connection enters them all again, also in a new process.
  Map<String, Room> get joined => UnmodifiableMapView(_rooms);

  /// Creates and enters a room, and returns its id. Unless it is [open], joining needs an invite. See [Room.keep].
  Future<String> create({String? id, String? name, bool? open, int? capacity, DateTime? until, bool? keep}) async {
    final fields = {'name': ?name, 'open': ?open, 'capacity': ?capacity, 'until': ?until?.millisecondsSinceEpoch};
    return (await _op('create', id, {...fields, 'keep': ?keep})).get<String>('room');
  }

  Future<void> join(String room, {String? invite, String? name}) async =>
      _op('join', room, {'invite': ?invite, 'name': ?name});
  Future<void> leave(String room) async => _op('leave', room);
  Future<void> kick(String room, String user) async => _op('kick', room, {'user': user});
  Future<void> close(String room) async => _op('close', room);
  Future<void> showPosition(String room, bool on) async => _op('position', room, {'on': on});

  /// Sends [text], JSON [data] or both to everybody, and returns the message's number.
  ///
  /// A room with [Room.keep] stores a message once for each [key], which is random by default. There, a message whose
  /// answer is lost is repeated once. Pass the same key if the app repeats a failed call.
  Future<int> send(String room, {String? text, Object? data, String? key}) {
    final fields = {'text': ?text, 'data': ?data, 'key': key ?? _randomName()};
    final repeatable = _session.isOpen && (_rooms[room]?.keep ?? false);
    bool unanswered(KithException error) => repeatable && const {'not_connected', 'timeout'}.contains(error.code);
    return _op(
      'send',
      room,
      fields,
    ).onError<KithException>((_, _) => _op('send', room, fields), test: unanswered).then((ok) => ok.get<int>('n'));
  }

  /// Sends JSON [data] to one peer, or to the room's actor if [to] is `#` and the [Room.kind].
  Future<void> signal(String room, String to, Object data) async => _op('signal', room, {'to': to, 'data': data});

  /// Creates an invite. Its URL opens the room in the server's map page.
  Future<({String code, String? url})> invite(String room, {RoomRole? role, DateTime? until, int? uses}) async {
    final ok = await _op('invite', room, {'role': ?role?.name, 'until': ?until?.millisecondsSinceEpoch, 'uses': ?uses});
    return (code: ok.get<String>('invite'), url: ok.get<String?>('url'));
  }

  Future<void> revokeInvites(String room) async => _op('revoke', room);
  Future<void> unpin(String room, String key) async => _op('pin', room, {'key': key});
  Future<void> pin(String room, String key, double lat, double lng, {String? name}) async =>
      _op('pin', room, {'key': key, 'lat': lat, 'lng': lng, 'name': ?name});

  Future<_Json> _op(String op, String? room, [_Json fields = const {}]) =>
      _session.request({'type': 'room', 'op': op, 'room': ?room, ...fields});

  void _onConnected() {
    _rejoining.clear();
    _rooms.keys.forEach(_rejoin);
  }

  // This happens even if the call has failed in the meantime.
  void _onLeaveSettled(String id, {required bool confirmed}) {
    if (confirmed) return _remove(id, 'left');
    if (_rooms.containsKey(id)) _rejoin(id);
  }

  void _onFrame(_Json frame) {
    final (id, event) = (frame.get<String>('room'), frame['event']);
    switch (event) {
      case 'state':
        _onState(id, Room._(frame));
      case 'closed' || 'left' when event == 'closed' || frame['user'] == _session.user:
        _remove(id, frame.get('reason'));
      case 'signal':
        _session.emit(RoomSignalReceived(id, _userOf(frame), frame['data']));
      case 'ending':
        _session.emit(RoomEnding(id));
      case 'peer' || 'left' || 'absent' || 'positions' || 'pins' || 'message' || 'retracted' || 'edited'
          when _rooms.containsKey(id):
        final applied = !_rejoining.contains(id) && _rooms[id]!._apply(frame, _session.user);
        if (!applied) _rejoin(id);
        if (event == 'edited') _session.clock.noteServerTime(_rooms[id]!.until);
        if (event != 'message') return _session.emit(RoomChanged(id));
        if (applied) _session.emit(RoomMessageReceived(id, RoomMessage._(frame))); // otherwise the state has it
    }
  }

  void _onState(String id, Room room) {
    final seen = _rooms[id]?._n ?? room._n;
    _rooms[id] = room;
    _rejoining.remove(id);
    _session.clock.noteServerTime(room.until);
    _session.emit(RoomChanged(id));
    for (final missed in room._messages.where((message) => message.n > seen)) {
      _session.emit(RoomMessageReceived(id, missed));
    }
  }

  void _remove(String id, String reason) {
    _rejoining.remove(id);
    if (_rooms.remove(id) != null) _session.emit(RoomClosed(id, reason));
  }

  // After a temporary failure, the next connection or gap asks again.
  void _rejoin(String id) {
    if (_outbox.isLeaving(id) || !_rejoining.add(id)) return;
    final Future<void> join = _session.ask({'type': 'room', 'op': 'join', 'room': id, 'rooms': true});
    unawaited(join.onError<KithException>((e, _) => e.temporary ? _rejoining.remove(id) : _remove(id, e.code)));
  }
}
