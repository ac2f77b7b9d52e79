part of '../kith_client.dart';

/// A client is `waiting` between two attempts to connect.
enum KithState { idle, connecting, open, waiting, closed }

/// Something that has happened. The client's properties already reflect it.
sealed class KithEvent {}

/// The connection's state has changed. [code] and [reason] describe the last disconnect; 0 means the client gave up.
final class StateChanged extends KithEvent {
  StateChanged(this.state, {this.code, this.reason, this.retryIn});
  final KithState state;
  final int? code;
  final String? reason;
  final Duration? retryIn;
}

/// The server has accepted a connection. A guest gets a [guestToken], with which another client can return.
final class Connected extends KithEvent {
  Connected(this.config, this.guestToken);
  final ServerConfig config;
  final String? guestToken;
}

/// A fault that is not the answer to a request, such as a refused fix.
final class Failed extends KithEvent {
  Failed(this.error);
  final KithException error;
}

/// The near view has changed, or with [far] the far view. [gone] has a reason for each user.
final class ViewChanged extends KithEvent {
  ViewChanged(this.entered, this.updated, this.gone, {required this.far});
  final List<Friend> entered, updated;
  final Map<String, String> gone;
  final bool far;
}

/// [KithClient.pending] has changed.
final class PendingChanged extends KithEvent {}

/// [KithClient.sharing], a profile, or the result of [KithClient.contacts] has changed.
final class AccountChanged extends KithEvent {
  AccountChanged({this.greetings = const []});

  /// The ids of the greetings that were added, changed or removed. They are not repeated after a reconnect.
  final List<String> greetings;
}

/// [KithClient.strangers] has changed.
final class StrangersChanged extends KithEvent {}

/// The offers of [KithClient.places] have changed.
final class OffersChanged extends KithEvent {}

/// A friend request, which is repeated after each connect until it is answered. A stranger's greeting has its own id
/// as [user] and their alias as [name], and may have a [text].
final class FriendRequested extends KithEvent {
  FriendRequested(this.user, {required this.stranger, this.name, this.text});
  final String user;
  final bool stranger;
  final String? name, text;
}

/// A friendship has begun or ended.
final class FriendshipChanged extends KithEvent {
  FriendshipChanged(this.user, {required this.friends});
  final String user;
  final bool friends;
}

/// A friend or the user has arrived at one of their own places, or left it. [place] is its id.
final class PlaceCrossed extends KithEvent {
  PlaceCrossed(this.user, this.place, this.name, this.time, {required this.arrived});
  final String user, place, name;
  final DateTime time;
  final bool arrived;
}

/// The entry of [user] in [KithClient.sosCalls] has changed; [sos] is null if it was removed.
final class SosChanged extends KithEvent {
  SosChanged(this.user, this.sos);
  final String user;
  final Sos? sos;
}

/// Something has happened in the room with the id [room].
sealed class RoomEvent extends KithEvent {
  RoomEvent(this.room);
  final String room;
}

/// The user has entered a room, or its peers, positions or pins have changed.
final class RoomChanged extends RoomEvent {
  RoomChanged(super.room);
}

/// The room ends in five minutes.
final class RoomEnding extends RoomEvent {
  RoomEnding(super.room);
}

final class RoomMessageReceived extends RoomEvent {
  RoomMessageReceived(super.room, this.message);
  final RoomMessage message;
}

/// A peer has sent [data] to this user alone.
final class RoomSignalReceived extends RoomEvent {
  RoomSignalReceived(super.room, this.user, this.data);
  final String user;
  final Object? data;
}

/// The user is no longer in a room. [reason] is `left`, `kicked`, `closed`, `ended`, or the code of a failed rejoin.
final class RoomClosed extends RoomEvent {
  RoomClosed(super.room, this.reason);
  final String reason;
}
