part of '../kith_client.dart';

/// Somebody nearby who is not a friend. The id is for this user only, and is accepted for 48 hours. `bucket` is the
/// distance in kilometres (`<1`, `1-2`, `2-5`, `5-8`; with large cells `<5`, `5-8`), and `seen` the age of the last
/// report (`10m`, `1h`, `today`).
typedef Stranger = ({String id, String? name, String bucket, String seen});

/// The strangers nearby, nearest first. The list is updated at [next], and the opt-in ends at [until]; both are null
/// unless the user has opted in. A cell with fewer than [minPeople] shows nobody.
final class Strangers {
  Strangers._(_Json frame, Strangers? before)
    : _rows = _merge(frame, frame.flag('full') ? null : before),
      minPeople = frame.get('min_people'),
      next = frame.maybeTime('next'),
      until = frame.maybeTime('until'),
      status = frame.get('status'),
      cause = frame.get('cause'),
      cellSize = frame.maybeNumber('cell_m') ?? 1000,
      more = frame.get('more'),
      name = frame.get('name'),
      card = frame.get('card'),
      linger = frame.flag('linger'),
      pool = frame.get('pool');
  final Map<String, (Stranger, _Json?)> _rows;
  final int? minPeople;
  final DateTime? next, until;

  /// `ok`, or why the user sees nobody: `off`, `no_fix`, `rough`, `hidden`, `limit`, `lingering` or `unavailable`.
  /// With the last three, others may still see the user.
  final String? status;

  /// Why the status is `unavailable`: `database`, `timeout` or `settings`. The server tries again at [next].
  /// With `no_fix`, `unconfirmed` asks for another fix, at least 5 s after the last.
  final String? cause;

  /// The side of a cell, in metres.
  final double cellSize;

  /// The cursor of the next page. Only [KithClient.listStrangers] gives it, within a pool.
  final String? more;

  /// The user's own opt-in.
  final String? name, pool;
  final Map<String, Object?>? card;
  final bool linger;

  late final List<Stranger> near = List.unmodifiable(
    _rows.values.map((row) => row.$1).toList()..sort((a, b) => _rank(a).compareTo(_rank(b))),
  );

  /// The card of an entry of [near]. The stranger wrote it, so check its types.
  Map<String, Object?>? cardOf(String id) => _rows[id]?.$2;

  static String _rank(Stranger one) => '${one.bucket.replaceFirst('<', '0')} ${one.id}';

  static Map<String, (Stranger, _Json?)> _merge(_Json frame, Strangers? before) {
    final rows = {...?before?._rows};
    frame.list<String>('gone').forEach(rows.remove);
    for (final row in frame.list<_Json>('near')) {
      final Stranger one = (id: row.get('id'), name: row.get('name'), bucket: row.get('bucket'), seen: row.get('seen'));
      rows[one.id] = (one, row.get('card'));
    }
    return rows;
  }
}

/// A block of a stranger. [id] identifies the block, not the person, and [name] is their alias at that time.
final class StrangerBlock {
  StrangerBlock._(_Json json) : id = json.get('id'), name = json.get('name'), created = json.time('created');
  final String id;
  final String? name;
  final DateTime created;
}
