package servers

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"testing"
)

// TestEtcd is an etcd cluster of one member that belongs to one test.
type TestEtcd struct {
	*Process
	URL string // for clients
}

// StartEtcd starts etcd and kills it when the test ends. Without etcd the test is skipped.
func StartEtcd(tb testing.TB) *TestEtcd {
	tb.Helper()
	etcd := Need(tb, "etcd")
	client, peer := "http://"+spare(tb), "http://"+spare(tb)
	cmd := exec.Command(etcd, "--data-dir", "data",
		"--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	cmd.Env = append(os.Environ(), "ETCD_UNSUPPORTED_ARCH="+runtime.GOARCH) // etcd 3.4 needs it on arm64
	e := &TestEtcd{URL: client}
	e.Process = start(tb, cmd, func() bool { return Status(context.Background(), client+"/health") == http.StatusOK })
	tb.Cleanup(func() { e.Kill() }) // Process changes with a restart
	return e
}
