import 'dart:io';

import 'checks.dart';
import 'geolocator.dart';
import 'readme_example.dart';
import 'world.dart';

final Map<String, WorldTest> readmeTests = {
  'C13 the README has the example that is tested, and the permission that release builds need': (w) async {
    w.create();
    final (readme, example) = (
      File('README.md').readAsStringSync(),
      File('test/readme_example.dart').readAsStringSync(),
    );
    check(readme.contains(example.substring(example.indexOf('///'))), 'the class of test/readme_example.dart');
    check(readme.contains('`INTERNET`'), 'the INTERNET permission');
  },
  'C13 the example survives denied and lost location, and then stops vouching for the position': (w) async {
    Object? problem;
    final sharing = LocationSharing(w.create()..setBackground(false), (reason) => problem = reason);
    await w.accept();
    await sharing.refresh(ask: true);
    same((problem, Geolocator.positions.hasListener), ('Location is not allowed.', false));
    Geolocator.permission = LocationPermission.whileInUse;
    await Future.wait([sharing.refresh(), sharing.refresh()]);
    for (final lose in [
      () => Geolocator.positions.addError(Exception('lost')),
      () => Geolocator.status.add(ServiceStatus.disabled),
    ]) {
      Geolocator.positions.add((
        latitude: 1,
        longitude: 0,
        timestamp: w.deviceTime,
        accuracy: 5,
        speed: 0,
        isMocked: false,
      ));
      await w.pass();
      await w.ack();
      same(problem, null);
      Geolocator.enabled = false;
      lose();
      await w.idle(600);
      check(problem != null && w.socket.of('still').isEmpty, 'the user is told, and no still is sent');
      Geolocator.enabled = true;
      Geolocator.status.add(ServiceStatus.enabled);
      await w.pass();
    }
    final last = sharing.refresh();
    sharing.dispose();
    await last;
    same((w.socket.fixes.length, Geolocator.positions.hasListener, Geolocator.status.hasListener), (2, false, false));
  },
};
