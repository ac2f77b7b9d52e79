/// The Dart client of Kith, a live-location server. Start with [KithClient].
library;

import 'dart:async';
import 'dart:collection';
import 'dart:convert';
import 'dart:io';
import 'dart:math';

import 'src/environment.dart';

part 'src/account.dart';
part 'src/allowed.dart';
part 'src/api.dart';
part 'src/backoff.dart';
part 'src/choice.dart';
part 'src/client.dart';
part 'src/clock.dart';
part 'src/clock_steps.dart';
part 'src/connection.dart';
part 'src/events.dart';
part 'src/exception.dart';
part 'src/fallback.dart';
part 'src/fix.dart';
part 'src/greetings.dart';
part 'src/json.dart';
part 'src/link_route.dart';
part 'src/lock.dart';
part 'src/model.dart';
part 'src/outbox.dart';
part 'src/pacer.dart';
part 'src/queue.dart';
part 'src/queue_file.dart';
part 'src/reporter.dart';
part 'src/requests.dart';
part 'src/rest.dart';
part 'src/rooms.dart';
part 'src/session.dart';
part 'src/store.dart';
part 'src/strangers.dart';
part 'src/upload.dart';
part 'src/view.dart';
