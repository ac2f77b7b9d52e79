part of '../kith_client.dart';

/// What an [upload] achieved.
final class UploadResult {
  UploadResult._(_Upload upload)
    : sent = upload.sent,
      refused = List.unmodifiable(upload.refused),
      settled = List.unmodifiable(upload.settled),
      pending = upload.store.fixes.length,
      choices = upload.store.choices.waiting,
      durable = upload.store.durable,
      error = upload.error;

  /// The number of fixes that the server accepted, and the number that still wait.
  final int sent, pending;

  /// An error for each fix that the server refused.
  final List<KithException> refused;

  /// The choices that the server confirmed or refused.
  final List<ChoiceSettled> settled;

  /// The choices that still wait.
  final List<Choice> choices;

  /// Whether all that still waits is in the queue file.
  final bool durable;

  /// Why the upload ended early, or else why the queue file failed.
  final KithException? error;
}

/// Adds [fixes] to the [queue], and sends its choices and then its fixes over HTTP, for at most [timeLimit].
///
/// It needs no client, and can run in any isolate or process while a client of the same file is connected. The options
/// are those of [KithClient]. It does not throw for a failure of the network, the token function or the file.
Future<UploadResult> upload({
  required Uri url,
  required TokenSource token,
  required QueueFile queue,
  String? device,
  Iterable<Fix> fixes = const [],
  Duration timeLimit = const Duration(seconds: 20),
  int capacity = 10000,
  Environment environment = const Environment(),
}) async {
  if (capacity < 1) throw ArgumentError('capacity must be at least 1');
  final work = _Upload(environment, _socketUrl(url), token, queue.user, timeLimit);
  final store = work.store = _Store(queue, device, work.clock, capacity, (e) => work.error = e, takeOver: false);
  final dated = [for (final fix in fixes) _Queued.of(fix, work.clock)];
  store.update(() => dated.forEach(store.fixes.add));
  try {
    while (true) {
      final step = store.update(work.next);
      if (step == null) break;
      await step();
    }
  } on KithException catch (error) {
    work.error = error;
    store.sync();
  }
  return UploadResult._(work);
}

final class _Upload {
  _Upload(this._env, this._url, this._source, this._user, this._limit);

  final Environment _env;
  final Uri _url;
  final TokenSource _source;
  final String _user;
  final Duration _limit;
  final _watch = Stopwatch()..start();
  late final clock = _Clock(_env.now);
  late final _Store store;
  final refused = <KithException>[];
  final settled = <ChoiceSettled>[];
  KithException? error;
  KithException? _sosError; // why the server has just refused an SOS for the moment
  String? _token;
  bool _renewed = false; // since the last accepted request
  int sent = 0;

  Duration get _left => _watch.elapsed < _limit ? _limit - _watch.elapsed : throw _timedOut;

  /// Chooses the next request. It runs under the lock, so no fix overtakes a restriction that was stored before it.
  Future<void> Function()? next() {
    final choice = store.choices.all.firstOrNull;
    if (store.signedOut || store.hasUnreadChoices || (choice == null && store.fixes.length == 0)) return null;
    if (_token == null) return () => _fetchToken(refused: false);
    if (clock.ahead == null) return _measureClock;
    if (choice != null) {
      final sosError = _sosError;
      if (sosError == null || !_onlySos) return () => _sendChoice(choice).onError<KithException>(_passSos);
      if (store.fixes.length == 0) return () => Future.error(sosError);
    }
    final (fixes, more) = store.fixes.batch();
    return () => _sendFixes(fixes, more: more);
  }

  bool get _onlySos => store.choices.all.every((entry) => entry.isSos);

  /// Lets the fixes pass an SOS that the server cannot store now. Any other failure of a choice ends the upload.
  void _passSos(KithException error, StackTrace _) {
    if (!error.temporary || !_onlySos) throw error;
    _sosError = error;
  }

  Future<void> _fetchToken({required bool refused}) async {
    final token = await _callTokenSource(_source, refused, _left);
    if (_subject(token) != _user) throw const KithException('token', "The token's sub is not the user of the queue.");
    _token = token;
  }

  Future<void> _measureClock() async {
    final askedAt = clock.now();
    final answer = _bodyOf(await _callHttp(_env, 'GET', _httpUrl(_url, ['time']), '', null, _left));
    clock.measure(answer.time('now').millisecondsSinceEpoch, askedAt);
  }

  Future<void> _sendChoice(_Command entry) async {
    final answer = await _post(['me', 'choices'], {'choice': entry.encode(clock, atOnce: false, awaited: false)});
    if (answer == null) return;
    var refusal = answer['refused'] == null ? null : _refusal(answer.get('refused'));
    if (_needsLinkRoute(entry, refusal)) refusal = await _endByRoute(entry, _env, _url, _token!, _left);
    store.choices.remove(entry);
    settled.add(
      ChoiceSettled(entry.choice, refusal == null ? ChoiceOutcome.confirmed : ChoiceOutcome.refused, refusal),
    );
  }

  Future<void> _sendFixes(List<_Queued> fixes, {required bool more}) async {
    final answer = await _post(['fixes'], {'fixes': fixes.map((fix) => fix.json).toList(), if (more) 'more': true});
    if (answer == null) return;
    _sosError = null; // the server stores again
    final errors = answer.objects('refused', (row) => _refusal(row, fixes.asMap()[row['index']]?.seq));
    sent += answer.get<int>('accepted');
    refused.addAll(errors);
    store.fixes.remove(fixes);
  }

  /// Returns null after renewing the token. The request is then chosen again, because the file may have changed.
  Future<_Json?> _post(List<String> path, _Json body) async {
    final text = jsonEncode({'device': store.device, ...body});
    final response = await _callHttp(_env, 'POST', _httpUrl(_url, path), _token!, text, _left);
    _renewed = response.$1 == 401 && !_renewed;
    if (!_renewed) return response.$1 == 200 ? _parseObject(response.$2) : throw _problem(response);
    await _fetchToken(refused: true);
    return null;
  }

  static KithException _refusal(_Json json, [int? seq]) =>
      KithException(json.get('code'), json.get('message'), field: json.get('field'), seq: seq);
}
