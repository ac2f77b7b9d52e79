import 'dart:async';
import 'dart:convert';
import 'dart:io';
import 'dart:math';

/// The close code of a connection that ended without a close frame.
const int lost = 1006;

/// A WebSocket. Frames can be sent once it is open.
typedef Transport = ({void Function(String text) send, void Function() close});

/// How long a request waits for a connection and for its answer, and the limits of the delay before reconnecting.
typedef Waits = ({Duration connection, Duration answer, int firstRetryMs, int longestRetryMs});

/// An [Environment] that changes the client's waits.
abstract interface class CustomWaits {
  Waits get waits;
}

/// The clock, randomness and the network. Tests replace them.
class Environment {
  const Environment();

  /// Unix milliseconds.
  int now() => DateTime.now().millisecondsSinceEpoch;

  double random() => Random().nextDouble();

  /// Opens a WebSocket. The callbacks may still be called after it is closed.
  Transport dial(Uri url, void Function() onOpen, void Function(String) onText, void Function(int, String) onEnd) {
    final http = HttpClient(); // closing it aborts a stalled handshake
    WebSocket? socket;
    var closed = false;
    void close() {
      closed = true;
      http.close(force: true);
      socket?.close(WebSocketStatus.normalClosure).ignore();
    }

    void opened(WebSocket open) {
      socket = open..done.ignore();
      if (closed) return close();
      open.listen(
        (Object? data) => data is String ? onText(data) : null,
        // dart:io reports a reset connection as 1002, which would be final. Only the server's close has a reason.
        onDone: () => switch ((open.closeCode ?? lost, open.closeReason ?? '')) {
          (< 4000, '') => onEnd(lost, 'The connection was lost.'),
          (final code, final reason) => onEnd(code, reason),
        },
      );
      onOpen();
    }

    const off = CompressionOptions.compressionOff;
    final opening = WebSocket.connect('$url', protocols: ['kith.v1.json'], compression: off, customClient: http);
    unawaited(opening.then(opened, onError: (Object error) => onEnd(lost, 'Could not connect: $error')));
    return (send: (text) => socket?.add(text), close: close);
  }

  /// Makes an HTTP request with a JSON [body], and returns the status and the response. An empty [token] is not sent.
  Future<(int, String)> call(String method, Uri url, String token, String? body, Duration timeout) {
    final http = HttpClient();
    Future<(int, String)> exchange() async {
      final request = await http.openUrl(method, url);
      request.followRedirects = false;
      if (token.isNotEmpty) request.headers.set(HttpHeaders.authorizationHeader, 'Bearer $token');
      if (body != null) request.headers.contentType = ContentType.json;
      final bytes = utf8.encode(body ?? '');
      request.contentLength = bytes.length;
      request.add(bytes);
      final response = await request.close();
      return (response.statusCode, await const Utf8Decoder(allowMalformed: true).bind(response).join());
    }

    return exchange().timeout(timeout).whenComplete(() => http.close(force: true));
  }
}
