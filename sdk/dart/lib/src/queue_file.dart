part of '../kith_client.dart';

/// The file in which a client keeps unacknowledged fixes across restarts. Only one client may use it at a time.
/// `user` is the `sub` of the tokens, so that fixes can be stored before a token is obtained.
typedef QueueFile = ({String path, String user});

/// What an earlier run left: its device name, its last sequence number, and its fixes in order.
typedef _Stored = ({String? device, int seq, List<_Queued> fixes});

/// Reads and writes a [QueueFile]: a header line and then a line for each change, each with a checksum.
///
/// Appends are synchronous, so they survive the process, but are not flushed to disk. A rewrite is flushed and
/// replaces the file atomically. After the first failure the file is left alone.
final class _Journal {
  _Journal(this._file, this._onFailure);

  QueueFile? _file;
  final void Function(KithException) _onFailure;
  int _headerBytes = 0;
  int appended = 0; // lines since the file was last rewritten or cleared

  bool get working => _file != null;

  /// Skips damaged lines, such as one that a crash has cut short, and all lines of another user's file.
  _Stored read() {
    var lines = const <String>[];
    _guard((file) => lines = file.existsSync() ? latin1.decode(file.readAsBytesSync()).split('\n') : lines);
    final fixes = <int, _Queued>{};
    String? device;
    var seq = 0;
    for (final line in lines) {
      try {
        if (!line.startsWith('${_checksum(line.codeUnits.skip(9))} ')) continue;
        final record = _parseObject(utf8.decode(line.codeUnits.sublist(9), allowMalformed: true));
        if (record['user'] == _file?.user) device = record.get('device');
        if (device == null) break;
        seq = max(seq, record.get<int?>('seq') ?? 0);
        if (record['fix'] != null) fixes[record.get('seq')] = _restore(record);
        record.list<int>('remove').forEach(fixes.remove);
      } on KithException {
        continue;
      }
    }
    return (device: device, seq: seq, fixes: fixes.values.toList()..sort((a, b) => a.seq.compareTo(b.seq)));
  }

  void add(_Queued fix) => _append(_record(fix));

  void remove(Iterable<_Queued> fixes) => _append({'remove': fixes.map((fix) => fix.seq).toList()});

  /// Deletes all positions. Unlike a rewrite, it does not wait for the disk.
  void clear(int seq) => _guard((file) {
    final open = file.openSync(mode: FileMode.writeOnlyAppend);
    try {
      open.truncateSync(_headerBytes);
    } finally {
      open.closeSync();
    }
    appended = 0;
    _append({'seq': seq});
  });

  void rewrite(String device, int seq, Iterable<_Queued> fixes) => _guard((file) {
    final header = _line({'user': _file?.user, 'device': device, 'seq': seq});
    File('${file.path}.new')
      ..createSync(recursive: true)
      ..writeAsStringSync(header + fixes.map((fix) => _line(_record(fix))).join(), flush: true)
      ..renameSync(file.path);
    _headerBytes = utf8.encode(header).length;
    appended = 0;
  });

  void _append(_Json record) => _guard((file) {
    file.writeAsStringSync(_line(record), mode: FileMode.writeOnlyAppend);
    appended++;
  });

  void _guard(void Function(File) action) {
    try {
      if (_file case final file?) action(File(file.path));
    } on FileSystemException catch (error) {
      _file = null;
      _onFailure(KithException('storage', 'The queue file failed. Fixes are kept in memory only.', cause: error));
    }
  }
}

_Json _record(_Queued fix) => {'seq': fix.seq, 'ts': fix.ts, 'corrected': fix.corrected, 'fix': fix.fields};

_Queued _restore(_Json json) =>
    _Queued(json.get('fix'), json.get('seq'), json.get('ts'), corrected: json.flag('corrected'));

String _line(_Json record) {
  final text = jsonEncode(record);
  return '${_checksum(utf8.encode(text))} $text\n';
}

// 32-bit FNV-1a.
String _checksum(Iterable<int> bytes) =>
    bytes.fold(0x811c9dc5, (hash, byte) => (hash ^ byte) * 0x01000193 & 0xffffffff).toRadixString(16).padLeft(8, '0');
