package servers

import (
	"errors"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/port"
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
	client, err1 := port.Spare()
	peer, err2 := port.Spare()
	client, peer = "http://"+client, "http://"+peer
	cmd := exec.Command(etcd, "--data-dir", "data",
		"--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	cmd.Env = append(os.Environ(), "ETCD_UNSUPPORTED_ARCH="+runtime.GOARCH) // etcd 3.4 needs it on arm64
	e, err := &TestEtcd{URL: client}, errors.Join(err1, err2)
	if err == nil {
		e.Process, err = launch(cmd, tb.TempDir())
	}
	if err == nil {
		err = e.Ready(tb.Context(), e.healthy)
	}
	if err != nil {
		tb.Fatalf("start etcd: %v", err)
	}
	tb.Cleanup(func() { e.Kill() }) // Process changes with a restart
	return e
}

func (e *TestEtcd) healthy() bool {
	client := http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(e.URL + "/health")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}
