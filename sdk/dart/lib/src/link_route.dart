part of '../kith_client.dart';

/// Whether a node of release 0.12, which lacks the message `link`, has refused a choice. The link would stay active,
/// so the route that all releases have must end it.
bool _needsLinkRoute(_Command entry, KithException? refusal) =>
    entry.message['type'] == 'link' && refusal?.code == 'unknown_type';

/// Returns the server's refusal, if any. It throws if the choice must be sent again.
Future<KithException?> _endByRoute(_Command entry, Environment env, Uri socket, String token, Duration limit) async {
  final id = entry.message.get<String>('link');
  // An id such as ".." would name another route.
  if (!RegExp(r'^\w+$').hasMatch(id)) return const KithException('not_found', 'No such link.');
  final response = await _callHttp(env, 'DELETE', _httpUrl(socket, ['me', 'links', id]), token, null, limit);
  if (response.$1 == 204) return null;
  // Any other error may be a proxy's, and leaves the link active.
  final error = _problem(response);
  return error.code == 'not_found' ? error : throw error;
}
