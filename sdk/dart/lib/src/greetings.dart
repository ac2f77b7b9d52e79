part of '../kith_client.dart';

/// One message of a [Greeting]. The [text] of the first may be empty.
final class GreetingMessage {
  GreetingMessage._(_Json json) : mine = json.flag('mine'), text = json.get('text'), time = json.time('ts');
  final bool mine;
  final String text;
  final DateTime time;
}

/// The user's side of a conversation with a stranger. A greeting that the other person has declined or blocked looks
/// like one that nobody answers.
final class Greeting {
  Greeting._(_Json json)
    : id = json.get('id'),
      sent = json.flag('sent'),
      accepted = json['state'] == 'accepted',
      name = json['name'] == '' ? null : json.get('name'),
      card = json.get('card'),
      user = json.get('user'),
      optInUntil = json.maybeTime('opt_in_until'),
      messages = json.objects('messages', GreetingMessage._);

  /// [KithClient.blockStranger] and [KithClient.reportStranger] also take it.
  final String id;

  /// Whether the user began it.
  final bool sent;
  final bool accepted;

  /// The other person's alias at the time of the greeting.
  final String? name;

  /// The other person wrote it, so check its types.
  final Map<String, Object?>? card;

  /// The friend, once the greeting is accepted.
  final String? user;

  /// The end of the opt-in in which the user sent or received it; null once that opt-in is over.
  final DateTime? optInUntil;

  /// Oldest first.
  final List<GreetingMessage> messages;
}

/// A page of the user's greetings, with the server's rules for them.
final class Greetings {
  Greetings._(_Json json)
    : greetings = json.objects('greetings', Greeting._),
      next = json.get('next'),
      matchShare = json.get('match_share'),
      replies = json.flag('replies');

  /// Newest first. A reply does not change the order.
  final List<Greeting> greetings;

  /// The cursor of the next page, or null on the last.
  final String? next;

  /// `lasting`, or `opt_in` if a match's share ends with its user's opt-in.
  final String matchShare;

  /// Whether [KithClient.replyToGreeting] is allowed.
  final bool replies;
}

/// Calls [send] again after a server error or a lost response, at most twice.
Future<void> _sendReply(Future<void> Function() send) async {
  for (final pause in const [Duration(seconds: 1), Duration(seconds: 3)]) {
    try {
      return await send();
    } on KithException catch (error) {
      // A full greeting stays full, and an unsent call has already waited for a connection.
      final hopeless = error.code == 'too_many' || identical(error, _notSent);
      if (hopeless || !error.temporary) rethrow;
    }
    await Future<void>.delayed(pause);
  }
  return send();
}
