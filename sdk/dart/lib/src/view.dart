part of '../kith_client.dart';

/// The near or the far view: the last full frame with all that followed it.
final class _View {
  _View(this._emit, {required this.far});
  final void Function(KithEvent) _emit;
  final bool far;
  final _items = <String, Friend>{};
  final _reasons = <String, String>{};
  Timer? _morePages;

  /// The `v` of the last frame on this connection. Older frames are ignored.
  int version = -1;
  Map<String, Friend> snapshot = const {};

  void apply(_Json frame) {
    final (items, gone) = (frame.objects(far ? 'far' : 'near', Friend._), frame.list<_Json>('gone'));
    final v = far ? version + 1 : frame.get<int>('v');
    if (v <= version) return;
    version = v;
    if (frame.flag('full')) _items.clear();
    for (final row in gone) {
      _reasons[_userOf(row)] = row.get('reason');
      _items.remove(_userOf(row));
    }
    _items.addAll({for (final item in items) item.user: item});
    // A full view comes in pages of 100. Published one by one, everybody on a later page would leave and enter again.
    if (items.length + gone.length < 100 || !(frame.flag('full') || _morePages != null)) return _publish();
    _morePages?.cancel();
    _morePages = Timer(const Duration(milliseconds: 250), _publish);
  }

  void clear() {
    _items.clear();
    if (snapshot.isNotEmpty) _publish();
  }

  void _publish() {
    final changed = _items.values.where((item) => item != snapshot[item.user]);
    final entered = changed.where((item) => !snapshot.containsKey(item.user)).toList();
    final updated = changed.where((item) => snapshot.containsKey(item.user)).toList();
    final gone = snapshot.keys.where((user) => !_items.containsKey(user));
    _emit(ViewChanged(entered, updated, {for (final user in gone) user: _reasons[user] ?? 'replaced'}, far: far));
    snapshot = Map.unmodifiable(_items);
    _reasons.clear();
    _morePages?.cancel();
    _morePages = null;
  }
}
