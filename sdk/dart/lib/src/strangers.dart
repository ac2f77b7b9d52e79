part of '../kith_client.dart';

/// Somebody nearby who is not a friend. The id is valid for about a day, and for this user only. `bucket` is the
/// distance in kilometres (`<1`, `1-2`, `2-5`, `5-8`), and `seen` the age of the last report (`10m`, `1h`, `today`).
typedef Stranger = ({String id, String? name, String bucket, String seen});

/// The strangers nearby, nearest first. The list is updated at [next], and the opt-in ends at [until]; both are null
/// unless the user has opted in. A square kilometre with fewer than [minPeople] shows nobody.
final class Strangers {
  Strangers._(_Json frame, List<Stranger> before)
    : near = _merge(frame, frame.flag('full') ? const [] : before),
      minPeople = frame.get('min_people'),
      next = frame.maybeTime('next'),
      until = frame.maybeTime('until');
  final List<Stranger> near;
  final int? minPeople;
  final DateTime? next, until;

  static List<Stranger> _merge(_Json frame, List<Stranger> before) {
    final byId = {for (final one in before) one.id: one};
    frame.list<String>('gone').forEach(byId.remove);
    for (final row in frame.list<_Json>('near')) {
      byId[row.get('id')] = (
        id: row.get('id'),
        name: row.get('name'),
        bucket: row.get('bucket'),
        seen: row.get('seen'),
      );
    }
    String rank(Stranger one) => '${one.bucket.replaceFirst('<', '0')} ${one.id}';
    return List.unmodifiable(byId.values.toList()..sort((a, b) => rank(a).compareTo(rank(b))));
  }
}
