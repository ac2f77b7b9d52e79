package node_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/wire"
)

// Alice commutes while her home changes and is killed. The webhook is down meanwhile, so
// each event must outlast the node that recorded it.
func TestAlerts_OutlastTheNodesThatRecordedThem(t *testing.T) {
	t.Parallel()
	r := newJobsRing(t, 20*time.Second)
	var up atomic.Bool
	var mu sync.Mutex
	var heard []string
	var last uint64
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		var e wire.AlertEvent
		if !up.Load() || json.NewDecoder(q.Body).Decode(&e) != nil {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if e.Data.N > last {
			heard, last = append(heard, e.Type), e.Data.N
		}
	}))
	t.Cleanup(receiver.Close)
	r.cfg.Webhooks[0].URL, r.cfg.Webhooks[0].Events = receiver.URL, []string{wire.PlaceArrived, wire.PlaceLeft}
	for i := range r.nodes {
		r.open(i)
	}
	bob := r.as("bob", 2).connect(t, "phone").at(0)
	alice := r.as("alice", 0).connect(t, "phone").at(100)
	bob.sees("alice", 100)
	r.as("alice", 0).call(t, http.MethodPut, "/v1/me/places/work", map[string]any{"name": "Work", "lat": 52.5 + 2000./111_195, "lng": 13.4, "radius_m": 100}, nil)
	events := 0
	goTo := func(metres float64) {
		events++
		r.await("bob is told", func() bool {
			alice.at(metres) // a departure needs a second fix
			return len(bob.all("place")) >= events
		})
	}
	stayAt := func(node int, metres float64) {
		alice = r.as("alice", node).connect(t, "phone").at(metres)
		bob.sees("alice", metres)
	}
	goTo(2000)
	stayAt(1, 1990) // her home follows the socket
	goTo(500)
	r.kill(1)
	stayAt(0, 300)
	goTo(2000)
	r.kill(0)
	stayAt(2, 1980)
	goTo(500)

	up.Store(true)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		mu.Lock()
		defer mu.Unlock()
		assert.Equal(c, slices.Repeat([]string{wire.PlaceArrived, wire.PlaceLeft}, 2), heard)
	}, time.Minute, 50*time.Millisecond)
	require.Len(t, bob.all("place"), 4)
}
