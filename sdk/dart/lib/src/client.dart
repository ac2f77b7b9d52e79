part of '../kith_client.dart';

enum FriendAction { request, accept, decline, remove, block, unblock }

/// One device of one user. It reconnects automatically, and resends fixes until they are acknowledged.
///
/// Requests wait up to 20 s for a connection, and fail with a [KithException]. A protective choice, such as a hide
/// or an SOS, stays in [choices] after its call has failed, and all but an SOS hold back fixes.
final class KithClient {
  /// Give either [token] or, for a room's guest, [invite]. The README describes the options.
  KithClient({
    required Uri url,
    TokenSource? token,
    Invite? invite,
    QueueFile? queue,
    String? device,
    double? radius,
    int capacity = 10000,
    bool stills = true,
    bool allowed = false,
    Duration ping = const Duration(minutes: 5),
    Duration ackDelay = const Duration(seconds: 1),
    Environment environment = const Environment(),
  }) {
    if ((token == null) == (invite == null)) throw ArgumentError('give either token or invite');
    if (capacity < 1) throw ArgumentError('capacity must be at least 1');
    if (ping.inMilliseconds < 1) throw ArgumentError('ping must be positive');
    RangeError.checkValueInInterval(ackDelay.inMilliseconds, 0, 30000, 'ackDelay');
    _settings = {
      'ping_s': ping.inMilliseconds / 1000,
      'ack_delay_ms': ackDelay.inMilliseconds,
      if (allowed) 'allowed': true,
    };
    _session = _Session(environment, _socketUrl(url), token, invite, queue?.user, this);
    _session.radius = _checkRadius(radius);
    _store = _Store(queue, device, _session.clock, capacity, _onStorageFailure, takeOver: true)..fixes.trim();
    _store.onChange = () => scheduleMicrotask(_onStoreChanged);
    _reporter = _Reporter(_session, _store, stills: stills);
  }

  // ignore: close_sinks, because a closed client can be started again.
  final _events = StreamController<KithEvent>.broadcast();
  late final _Json _settings;
  late final _Session _session;
  late final _Store _store;
  late final _Reporter _reporter;
  late final _Outbox _outbox = _Outbox(_session, _store.choices, _onChoiceSettled, _sendReady);
  late final _fallback = _Fallback(this);
  late final _account = _Account(_session);
  late final _allowed = _AllowedState(_session);
  late final _api = _Api(_session);
  late final _near = _View(_events.add, far: false), _far = _View(_events.add, far: true);
  Strangers _strangers = Strangers._(const {'status': 'off'}, null);
  bool _background = false, _connectedInBackground = false, _watchingFar = false, _visible = false;
  Timer? _storageRetry;
  Future<List<Choice>>? _signOut;

  late final Rooms rooms = Rooms._(_session, _outbox);

  /// All events, as a broadcast stream. Events without a listener are discarded.
  Stream<KithEvent> get events => _events.stream;

  /// The events of one type.
  Stream<T> on<T extends KithEvent>() => events.where((event) => event is T).cast();

  /// Changes of [choices], and the outcome of each choice, as a broadcast stream.
  Stream<ChoiceEvent> get choiceEvents => _outbox.events.stream;

  /// The protective choices that the server has not answered, oldest first.
  List<Choice> get choices => _store.choices.waiting;

  /// The current time by the server's clock, or by the device's before the first connection.
  DateTime get serverTime => DateTime.fromMillisecondsSinceEpoch(_session.clock.serverNow, isUtc: true);

  KithState get state => _session.state;
  String? get user => _session.user;
  String get device => _store.device;
  Strangers get strangers => _strangers;

  /// The friends within the radius, by user. The map is replaced after each change.
  Map<String, Friend> get near => _near.snapshot;

  /// The friends beyond the radius; see [watchFar].
  Map<String, Friend> get far => _far.snapshot;

  /// How the user shares with everyone; null before the first connection.
  Share? get sharing => _account.sharing;

  /// With the option `allowed`, what the user allows others to see; null until the current connection has told it.
  Allowed? get allowed => _allowed.now;

  /// Each new value of [allowed], as a broadcast stream.
  Stream<Allowed?> get allowedChanges => _allowed.changes.stream;

  /// Names and colours by user, including the user's own. Each arrives before its user is first shown.
  Map<String, Profile> get profiles => UnmodifiableMapView(_account.profiles);

  /// The active SOS calls by user, including the user's own.
  Map<String, Sos> get sosCalls => UnmodifiableMapView(_account.calls);

  /// The number of unacknowledged fixes.
  int get pending => _reporter.queue.length;

  /// The number of fixes dropped from a full queue.
  int get dropped => _reporter.queue.dropped;

  /// Whether fixes and choices are being written to the queue file.
  bool get durable => _store.durable;

  /// Connects, and stays connected until [close] or a final close code.
  void start() {
    _session.start();
    _scheduleStorageRetry();
  }

  /// Disconnects and fails all pending requests. Unacknowledged fixes and waiting choices stay queued.
  void close() => _session.close('Closed by the application.');

  /// Ends the client for good, deletes its stored fixes and choices, and returns the choices that were not confirmed.
  /// If it is connected, waiting choices first get up to 10 s.
  Future<List<Choice>> signOut() => _signOut ??= _endForGood();

  /// Queues a position, even while offline. Returns its sequence number, or null if [setBackground] omits it or the
  /// user has signed out.
  int? report(Fix fix) =>
      _session.signedOut ? null : _reporter.report(fix, mayOmit: _background && !sosCalls.containsKey(user));

  /// Reports that the device has not moved. Nothing is sent while disconnected.
  void still() => _session.signedOut ? null : _reporter.still();

  /// Stops automatic stills until the next [report] or [still], so that the position goes stale.
  void pauseStills() => _reporter.pauseStills();

  /// Says whether no map is visible. In the background no positions arrive, and fixes at rest are omitted.
  void setBackground(bool on) {
    _visible = !on;
    _reporter.stills?.visible = _visible;
    if (!on && _session.displaced) _resume();
    if (on == _background) return;
    _background = on;
    if (_session.isOpen) _sendView();
    if (!on) _session.wake();
  }

  /// Checks the connection, or retries without the remaining delay. Call it when connectivity changes.
  void networkChanged() => _session.wake();

  /// Sets the radius of the near view, for this and later connections.
  Future<void> setRadius(double metres) => _session.setRadius(_checkRadius(metres)!);

  /// Starts or stops the far view, for this and later connections. The server must have `presence.far`.
  Future<void> watchFar(bool on) async {
    if (_session.signedOut) throw _signedOut;
    _watchingFar = on;
    if (!on) _far.clear();
    if (_session.isOpen) await _persist('far', () => _session.ask({'type': 'far', 'on': _watchingFar}));
  }

  /// Makes this the device whose position counts.
  Future<void> takeLead() async => _session.request({'type': 'lead'});

  /// Sets how the user is shown. An empty string clears a field, and null leaves it unchanged.
  Future<void> setProfile({String? name, String? color}) async =>
      _api.call('PUT', [], body: {'name': ?name, 'color': ?color});

  Future<Contacts> contacts() => _account.load(_api);

  Future<void> friend(FriendAction action, String user) async =>
      _session.request({'type': 'friend', 'op': action.name, 'user': user});

  /// Sets the precision for one friend, or without [user] for everyone. [then] is the mode after [until].
  Future<void> share(ShareMode mode, {String? user, DateTime? until, ShareMode? then}) async {
    final end = {'until': ?until?.millisecondsSinceEpoch, 'then': ?then?.name};
    await _session.request({'type': 'share', 'mode': mode.name, 'user': ?user, ...end});
  }

  /// Opts in to seeing strangers and being seen by them, by default for an hour. [card] is shown in the user's entry,
  /// [linger] keeps the user listed while offline, and only members of the same [pool] see each other (`''` is the public).
  /// During an opt-in, these three keep their values if omitted, and [pool] also for a day afterwards.
  Future<void> meetStrangers({
    Duration? duration,
    String? name,
    Map<String, Object?>? card,
    bool? linger,
    String? pool,
  }) async {
    await _session.request({
      'type': 'strangers',
      'on': true,
      'for_s': ?duration?.inSeconds,
      'name': ?name,
      'card': ?card,
      'linger': ?linger,
      'pool': ?pool,
    });
  }

  /// Opts out. With [endMatches], the user also stops sharing with every match.
  Future<void> leaveStrangers({bool endMatches = false}) async {
    await _session.request({'type': 'strangers', 'on': false, if (endMatches) 'end_matches': true});
  }

  /// Reads the first page of the list, or within a pool the page that an earlier [Strangers.more] names.
  Future<Strangers> listStrangers({String? cursor}) async =>
      Strangers._(await _api.call('GET', [], root: 'strangers', cursor: cursor), null);

  /// Sends a stranger a friend request with a [text] of up to 280 characters.
  /// They get the user's id only if they accept.
  Future<void> greetStranger(String id, {String? text}) async => text == null
      ? _session.request({'type': 'friend', 'op': 'request', 'stranger': id})
      : _api.call('POST', [id, 'greet'], root: 'strangers', body: {'text': text});

  /// Reads the first page of the user's greetings, or the page that an earlier [Greetings.next] names.
  Future<Greetings> listGreetings({String? cursor}) async =>
      Greetings._(await _api.call('GET', ['greetings'], cursor: cursor));

  /// Adds a message of up to 280 characters. The sender of a greeting can write again only after an answer.
  ///
  /// The server stores a message once for each [key], which is random by default. After a server error or a lost
  /// response, the call is repeated twice. Pass your own key if the app repeats a failed call.
  Future<void> replyToGreeting(String id, String text, {String? key}) {
    final body = {'text': text, 'key': key == null || key.isEmpty ? _randomName() : key};
    return _sendReply(() => _api.call('POST', ['greetings', id, 'reply'], body: body));
  }

  /// Makes the user and the sender of a greeting friends who share at most an area.
  Future<void> acceptGreeting(String id) => greetStranger(id, text: '');

  /// Takes a greeting off the list. Unless it was accepted, that withdraws or declines it.
  Future<void> closeGreeting(String id) async => _api.call('DELETE', ['greetings', id]);

  /// The pools that the user may join, from the token or from an invite.
  Future<List<String>> pools() async => (await _api.call('GET', [])).list<String>('pools');

  /// Blocks a stranger, or a greeting by its id.
  Future<void> blockStranger(String id) async => _session.request({'type': 'friend', 'op': 'block', 'stranger': id});

  /// Blocks like [blockStranger], and reports the person to the operator. It also takes a friend.
  /// A failed call is not repeated.
  Future<void> reportStranger(String id, String reason) async =>
      _api.call('POST', [id, 'report'], root: 'strangers', body: {'reason': reason});

  Future<List<StrangerBlock>> strangerBlocks() async =>
      (await _api.call('GET', ['strangers', 'blocks'])).objects('blocks', StrangerBlock._);

  /// Lifts a block by its id in [strangerBlocks], at most five a day.
  Future<void> unblockStranger(String block) async => _api.call('DELETE', ['strangers', 'blocks', block]);

  /// Starts or repeats the user's SOS. Returns how many friends receive it, which can be 0, and how many of those are
  /// connected or have notifications.
  Future<({int friends, int? reachable})> startSos() async {
    final ok = await _session.request({'type': 'sos', 'on': true});
    return (friends: ok.get<int>('friends'), reachable: ok.get<int?>('reachable'));
  }

  /// Ends the user's SOS, and cancels one that still waits.
  Future<void> endSos() async {
    if (!_session.signedOut) _store.update(_outbox.cancelSos);
    _fallback.following = false;
    final ended = _session.request({'type': 'sos', 'on': false});
    _sendReady();
    await ended;
  }

  /// Tells a friend that the user has seen their SOS.
  Future<void> markSosSeen(String user) async => _api.call('PUT', ['sos', 'seen', user]);

  /// Creates a follow link, which lasts for an hour by default and seven days at most. Anybody with the URL sees the
  /// user's name and latest position, but not [name].
  Future<NewFollowLink> createLink({Duration? lifetime, String? name}) =>
      _api.call('POST', ['links'], body: {'for_s': ?lifetime?.inSeconds, 'name': ?name}).then(_newFollowLink);

  /// Lists the active follow links, oldest first.
  Future<List<FollowLink>> links() async => (await _api.call('GET', ['links'])).objects('links', _followLink);

  /// Ends a follow link, as a protective choice. If it has ended already, that is refused with `not_found`.
  Future<void> endLink(String id) async => _session.request({'type': 'link', 'op': 'end', 'link': id});

  /// Lists the user's places, and those that friends offer.
  Future<({List<Place> places, List<Place> offers})> places() async {
    final json = await _api.call('GET', ['places']);
    return (places: json.objects('places', Place._), offers: json.objects('offers', Place._));
  }

  /// Creates or replaces a place, with a [radius] of 50 to 5,000 m.
  Future<void> putPlace(String id, String name, double lat, double lng, {double radius = 150}) async =>
      _api.call('PUT', ['places', id], body: {'name': name, 'lat': lat, 'lng': lng, 'radius_m': radius});

  Future<void> deletePlace(String id) async => _api.call('DELETE', ['places', id]);

  /// Offers a place to a friend, who thereby learns its position.
  Future<void> offerPlace(String id, String user) async => _api.call('PUT', ['places', id, 'offers', user]);

  Future<void> withdrawOffer(String place, String user) async => _api.call('DELETE', ['places', place, 'offers', user]);

  Future<Place> acceptOffer(String id) => _api.call('POST', ['offers', id, 'accept']).then(Place._);

  Future<void> declineOffer(String id) async => _api.call('DELETE', ['offers', id]);

  static double? _checkRadius(double? metres) =>
      metres == null || metres.isFinite ? metres : throw ArgumentError('radius must be finite');

  Future<List<Choice>> _endForGood() async {
    _session.signedOut = true;
    pauseStills();
    if (_session.isOpen && _store.choices.all.isNotEmpty) await _outbox.drain();
    _outbox.failCalls(_signedOut);
    _session.close('The user has signed out.');
    final unsent = _store.update(() {
      final waiting = choices;
      _store.erase();
      return waiting;
    });
    _onStoreChanged();
    return unsent;
  }

  void _resume() {
    _store.sync(); // the other isolate may have signed out
    if (!_store.signedOut) start();
  }

  // Requests that are ready go first, then choices, then fixes.
  void _sendReady() {
    _session.requests.sendReady();
    _outbox.send();
    _reporter.flush();
    _fallback.update();
  }

  void _onChoiceSettled(_Json message, {required bool confirmed}) {
    if (message case {'op': 'leave', 'room': final String room}) rooms._onLeaveSettled(room, confirmed: confirmed);
  }

  void _discard(int seq, int order) {
    const reason = KithException('cancelled', 'The choice was made before any user was known. Make it again.');
    _outbox.cancel((entry) => entry.order <= order, reason);
    _store.fixes.dropUpTo(seq);
    _onStoreChanged();
  }

  void _onStoreChanged() {
    _events.add(PendingChanged());
    _sendReady();
  }

  // The microtask lets the caller of the constructor subscribe first.
  void _onStorageFailure(KithException error) => scheduleMicrotask(() {
    _events.add(Failed(error));
    _scheduleStorageRetry();
  });

  void _retryStorage() {
    if (_store.failing) _store.sync();
    _scheduleStorageRetry();
  }

  // A client that is not running has no timer. It tries again with each fix or choice.
  void _scheduleStorageRetry() {
    _storageRetry?.cancel();
    if (_store.failing && _session.running) _storageRetry = Timer(const Duration(seconds: 1), _retryStorage);
  }

  _Json _connectFields() {
    _connectedInBackground = _background;
    const rooms = {'rooms': true, 'absent_events': true, 'short_events': true};
    return {..._settings, 'device': device, ...rooms, if (_background) 'view': false};
  }

  // A visible map must not freeze for long, but a probe would wait behind a backlog on a slow uplink.
  bool get _patient => _background || pending > 10;

  // Repeats [action] after temporary failures while this connection lasts. The next connection starts it again.
  Future<void> _persist(String name, Future<void> Function() action) async {
    final connection = _session.connection;
    try {
      await action();
    } on KithException catch (error) {
      if (!error.temporary) rethrow;
      connection?.after(name, 2000, () => _session.report(_persist(name, action)));
    }
  }

  void _sendView() => _persist('view', () => _session.ask({'type': 'view', 'on': !_background})).ignore();

  void _onConnected(_Json frame) {
    _near.version = -1;
    if (_reporter.onConnected(frame)) _near.clear();
    _account.onConnected(frame);
    // The server repeats an opt-in.
    if (_strangers.next != null) _onFrame({'type': 'strangers', 'full': true, 'status': 'off'});
    if (_background != _connectedInBackground) _sendView();
    if (!_session.config!.far) _far.clear();
    if (_session.config!.far && _watchingFar) _session.report(watchFar(true));
    rooms._onConnected();
    _session.requests.released = true;
    _sendReady();
  }

  void _onFrame(_Json frame) {
    switch (frame['type']) {
      case 'connected':
        _onConnected(frame);
      case 'ack':
        _reporter.onAck(frame.get('seq'));
      case 'error' when frame['seq'] != null:
        _reporter.onRefusal(frame.get('seq'), temporary: frame.flag('temporary'));
      case 'ping':
        _store.sync();
        _reporter.onPing();
      case 'friends':
        _near.apply(frame);
      case 'far' when _watchingFar:
        _far.apply(frame);
      case 'room':
        rooms._onFrame(frame);
      case 'me' || 'people':
        _account.apply(frame);
      case 'allowed':
        _allowed.apply(frame);
      case 'strangers':
        _strangers = Strangers._(frame, _strangers);
        _session.clock.noteServerTime(_strangers.until);
        _events.add(StrangersChanged());
      case 'sos':
        _account.setCall(_userOf(frame), frame.get<bool>('on') ? Sos._(frame) : null);
      case 'request':
        final (name, text) = (frame.get<String?>('name'), frame.get<String?>('text'));
        _events.add(FriendRequested(frame.get('user'), stranger: frame.flag('stranger'), name: name, text: text));
      case 'friend' when frame['op'] == 'accepted' || frame['op'] == 'removed':
        if (frame['op'] == 'removed') _account.setCall(_userOf(frame));
        _events.add(FriendshipChanged(frame.get('user'), friends: frame['op'] == 'accepted'));
      case 'place' when frame['event'] == 'arrived' || frame['event'] == 'left':
        final (user, arrived) = (frame.get<String>('user'), frame['event'] == 'arrived');
        _events.add(PlaceCrossed(user, frame.get('place'), frame.get('name'), frame.time('ts'), arrived: arrived));
      case 'offers':
        _events.add(OffersChanged());
    }
  }
}
