part of '../kith_client.dart';

/// Excludes other isolates and processes from a queue file. It is held only within synchronous code.
///
/// A POSIX lock belongs to the process: it excludes no isolate, and any isolate releases it by closing the file. So
/// the isolates of a process first compete to create a marker, and only the winner opens and locks the lock file.
/// The marker's name has the process id, so that one left by a killed process delays nobody.
final class _Lock {
  /// Waits for the lock, or throws a [FileSystemException]. Unless it is [patient], it does not wait for a process.
  _Lock(String path, {required bool patient}) : _marker = File('$path.lock.$pid') {
    _createMarker();
    try {
      _lock(_file = File('$path.lock').openSync(mode: FileMode.writeOnlyAppend), patient ? _maxPauses : 0);
    } on FileSystemException {
      release();
      rethrow;
    }
  }

  // Waits are counted rather than timed, because the process can be suspended.
  static const _pause = Duration(milliseconds: 1), _maxPauses = 4000;

  final File _marker;
  RandomAccessFile? _file;

  /// Deletes the markers that killed processes left more than an hour ago.
  static void sweep(String path) {
    final (file, limit) = (File(path), DateTime.now().subtract(const Duration(hours: 1)));
    final marker = RegExp('^${RegExp.escape(file.uri.pathSegments.last)}\\.lock\\.\\d+\$');
    _ignoreFailure(() {
      for (final other in file.parent.listSync().where((other) => marker.hasMatch(other.uri.pathSegments.last))) {
        // A marker that has just been deleted has the time 0, and its successor must stay.
        final stat = other.statSync();
        if (stat.type == FileSystemEntityType.file && stat.modified.isBefore(limit)) other.deleteSync();
      }
    });
  }

  void release() {
    _ignoreFailure(() => _file?.closeSync());
    _ignoreFailure(_marker.deleteSync);
  }

  void _createMarker() {
    if (!_marker.parent.existsSync()) _marker.parent.createSync(recursive: true);
    DateTime? created;
    for (var pauses = 0; ; pauses++) {
      try {
        return _marker.createSync(exclusive: true);
      } on PathExistsException {
        final current = _marker.statSync().modified;
        if (current != created) pauses = 0;
        created = current;
        if (pauses > _maxPauses) rethrow;
        // The isolate that created this marker was killed.
        pauses == _maxPauses ? _ignoreFailure(_marker.deleteSync) : sleep(_pause);
      }
    }
  }

  // A blocking lock would wait forever for a suspended process.
  static void _lock(RandomAccessFile file, int maxPauses) {
    for (var pauses = 0; ; pauses++) {
      try {
        return file.lockSync();
      } on FileSystemException catch (error) {
        final busy = Platform.isWindows ? const {33} : {13, Platform.isIOS || Platform.isMacOS ? 35 : 11};
        // On a file system without locks, the marker still excludes isolates.
        if (!busy.contains(error.osError?.errorCode)) return;
        if (pauses == maxPauses) rethrow;
        sleep(_pause);
      }
    }
  }
}

void _ignoreFailure(void Function() cleanUp) {
  try {
    cleanUp();
  } on FileSystemException {
    // What remains is harmless, and a later attempt removes it.
  }
}
