// Package dart holds the Dart client. It has no Go code: its Go tests run the analyzer and the
// client's own tests, so that `go test ./...` covers them.
//
// Invariants, tested by the tests that name them:
//
//	D1  A fix is kept until the server acknowledges or refuses it, or until the queue is
//	    full; then the oldest is dropped and counted. With a queue file, it survives the process.
//	D2  Fixes are sent in rising seq on every connection, within the server's limits.
//	D3  The view is the last full `friends` frame with all that followed it.
//	D4  Close codes and retry_after_ms are obeyed.
//	D5  There is at most one connection, and a closed client leaves no timer or socket.
//	D6  A connection whose server has vanished is replaced, and a quiet one is kept.
//	D7  No frame makes the client throw.
//	D8  Positions appear neither in errors nor in the result of toString.
//	D9  A protective choice is kept until the server answers it, and no fix or still is sent
//	    while one waits.
//	D10 Clients and uploads that share a queue file lose nothing of each other's, and send a
//	    fix with the same ts and seq.
package dart
