package scenarios

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/wire"
)

// Alice commutes while her home changes and is killed. The webhook is down meanwhile, so
// each event must outlast the node that recorded it.
func TestAlerts_OutlastTheNodesThatRecordedThem(t *testing.T) {
	t.Parallel()
	r := newJobsTown(t, 20*time.Second)
	var up atomic.Bool
	var mu sync.Mutex
	var heard []string
	var last uint64
	receiver := r.serve(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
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

	r.cfg.Webhooks[0].URL, r.cfg.Webhooks[0].Events = receiver, []string{wire.PlaceArrived, wire.PlaceLeft}
	instantPlaces(&r.cfg)
	r.open()
	bob := r.as("bob", 2).connect("phone").at(0)
	alice := r.as("alice", 0).connect("phone").at(100)
	bob.sees("alice", 100)
	r.as("alice", 0).ok(http.MethodPut, "/v1/me/places/work", map[string]any{"name": "Work", "lat": latNorth(2000), "lng": 13.4, "radius_m": 100})
	events := 0
	goTo := func(metres float64) {
		events++
		eventually(t, func() bool {
			alice.at(metres)
			<-time.After(poll)
			return len(bob.all("place")) >= events
		}, "bob is told")
	}
	stayAt := func(node int, metres float64) {
		alice = r.as("alice", node).connect("phone").at(metres)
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
	}, patience, poll)
	require.Len(t, bob.all("place"), 4)
}

// Traccar Client does not retry an SOS, so it cannot wait until a dead home has been replaced.
func TestAlerts_AnSOSNeedsNoHome(t *testing.T) {
	t.Parallel()
	r := newJobsTown(t, 20*time.Second)
	r.open(0, 1)
	bob, alice := r.as("bob", 1).connect("phone").at(0), r.as("alice", 1)
	r.as("alice", 0).connect("phone").at(100)
	bob.sees("alice", 100)
	device := decodeAs[struct{ Key string }](t, alice.ok(http.MethodPost, "/v1/me/devices", msg{"device": "app"}))
	active := func() []model.Alert {
		all, err := r.db.ActiveSOS(t.Context(), r.id("bob"), 1)
		require.NoError(t, err)
		return all
	}
	alice.expect(200, "POST /v1/me/sos", "")
	eventually(t, func() bool { return active()[0].Located }, "her home adds the position")
	r.kill(0)
	alice.expect(200, "POST /v1/me/sos", `{"on":false}`)
	require.Empty(t, active())
	alice.do(http.MethodPost, "/in/"+device.Key, "id=1&lat=60.25&lon=13.4&alarm=sos")
	require.Len(t, active(), 1)
	require.EqualValues(t, 60.25e7, active()[0].At.Lat)
	eventually(t, func() bool { return len(bob.all("sos")) >= 3 }, "bob is told")
}

func TestAlerts_ClientsReconnectIfTheirNodeMissedAnSOS(t *testing.T) {
	t.Parallel()
	r := newJobsTown(t, time.Minute)
	r.open(0)
	miss := func(change string) {
		pgtest.Exec(t, string(r.cfg.Store.URL), change+"; DELETE FROM change_log; INSERT INTO change_log DEFAULT VALUES")
	}
	carol, bob := r.as("carol", 0).connect("phone").at(0), r.as("bob", 0).connect("phone")
	alice := r.as("alice", 0).connect("phone").at(0)
	alice.sees("carol", 0) // her catch-up is over
	miss(fmt.Sprintf("INSERT INTO sos VALUES (%d, 1, '', '', '')", r.id("bob")))
	require.EqualValues(t, model.Overloaded, alice.closed())
	bob.first("closed")
	alice = r.as("alice", 0).connect("phone")
	alice.first("sos")
	miss("DELETE FROM sos")
	alice.first("closed")
	require.Empty(t, carol.all("closed"), "she is not bob's friend")
}
