package feedtest

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// Member is a member of an etcd cluster. Its peers reach it through a proxy.
type Member struct {
	*servers.Process
	clientURL, peerAddress string
	peerURL                string // of the proxy
	proxy                  *httptest.Server
	connected              context.Context
	isolate                context.CancelFunc
}

// StartCluster starts three etcd members, and kills them when the test ends.
func StartCluster(tb testing.TB) (members []*Member, endpoints []string) {
	servers.Need(tb, "etcd")
	spare := func() string {
		address, err := port.Spare()
		require.NoError(tb, err)
		return address
	}
	var peers []string
	for i := range 3 {
		m := &Member{clientURL: "http://" + spare(), peerAddress: spare()}
		m.connected, m.isolate = context.WithCancel(tb.Context())
		m.proxy = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { m.forward(w, r, members) }))
		m.peerURL = "http://" + m.proxy.Listener.Addr().String()
		tb.Cleanup(m.proxy.Close)
		members, endpoints = append(members, m), append(endpoints, m.clientURL)
		peers = append(peers, fmt.Sprintf("m%d=%s", i, m.peerURL))
	}
	for i, m := range members {
		m.proxy.Start()
		cmd := exec.Command(servers.Find("etcd"), "--name", fmt.Sprint("m", i), "--data-dir", "data",
			"--listen-client-urls", m.clientURL, "--advertise-client-urls", m.clientURL,
			"--listen-peer-urls", "http://"+m.peerAddress, "--initial-advertise-peer-urls", m.peerURL,
			"--initial-cluster", strings.Join(peers, ","))
		cmd.Env = append(os.Environ(), "ETCD_UNSUPPORTED_ARCH="+runtime.GOARCH) // etcd 3.4 needs it on arm64
		var err error
		m.Process, err = servers.Launch(cmd, tb.TempDir())
		require.NoError(tb, err)
		tb.Cleanup(m.Kill)
	}
	for _, m := range members {
		require.NoError(tb, m.Ready(tb.Context(), m.Healthy))
	}
	return members, endpoints
}

// forward passes on a peer's request until either member is isolated.
func (m *Member) forward(w http.ResponseWriter, r *http.Request, all []*Member) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	for _, end := range all {
		if end == m || end.peerURL == r.Header.Get("X-PeerURLs") { // etcd names the sender there
			if end.connected.Err() != nil {
				panic(http.ErrAbortHandler)
			}
			defer context.AfterFunc(end.connected, cancel)()
		}
	}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: m.peerAddress})
	proxy.Transport, proxy.ErrorLog = &http.Transport{DisableKeepAlives: true}, log.New(io.Discard, "", 0)
	proxy.ServeHTTP(w, r.WithContext(ctx))
}

// Isolate cuts the member off from its peers. Clients still reach it.
func (m *Member) Isolate() { m.isolate() }

// Healthy reports whether the member can read through a leader.
func (m *Member) Healthy() bool {
	client := http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(m.clientURL + "/health")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}
