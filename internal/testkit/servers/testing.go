package servers

import (
	"os"
	"testing"

	"github.com/kith-nearby/kith/internal/testkit/port"
)

// The variables that hold the URLs of the servers that all tests share.
const (
	RedisVariable    = "KITH_TEST_REDIS"
	PostgresVariable = "KITH_TEST_POSTGRES"
	S3Variable       = "KITH_TEST_S3"
)

// sharedPrograms maps each of these variables to the program of its server.
var sharedPrograms = map[string]string{RedisVariable: "redis-server", PostgresVariable: "postgres", S3Variable: "weed"}

// Shared returns the URL in one of these variables, or skips the test if there is none.
func Shared(tb testing.TB, variable string) string {
	tb.Helper()
	Integration(tb)
	url := os.Getenv(variable)
	if url == "" {
		Need(tb, sharedPrograms[variable])
		tb.Skip(variable + " is not set; make test-integration and make bench start a server")
	}
	return url
}

// TestRedis is a redis-server that belongs to one test.
type TestRedis struct {
	*Process
	Addr string // HOST:PORT
}

// StartRedis starts a server with extra arguments and kills it when the test ends.
// Without RedisVariable the test is skipped.
func StartRedis(tb testing.TB, args ...string) *TestRedis {
	tb.Helper()
	Shared(tb, RedisVariable)
	Need(tb, "redis-server")
	r := &TestRedis{}
	var err error
	for range 20 { // a cluster node also needs the port 10 000 higher, which may be unavailable
		if r.Addr, err = port.Spare(); err != nil {
			break
		}
		// It stays in the test's process group, because an interrupted test runs no cleanup.
		if r.Process, err = launch(redisCommand(r.Addr, args), tb.TempDir()); err != nil {
			break
		}
		if err = r.Ready(tb.Context(), func() bool { return redisAnswers(r.Addr) }); err == nil {
			tb.Cleanup(func() { r.Kill() }) // Process changes with a restart
			return r
		}
	}
	tb.Fatalf("start redis-server: %v", err)
	return nil
}

// Dir returns a temporary directory for the directories of Postgres and Standby. They
// run as another user when the tests run as root, and that user cannot enter tb.TempDir.
func Dir(tb testing.TB) string {
	tb.Helper()
	dir, err := os.MkdirTemp("", "kith-servers-")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}
