package scenarios

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/nodetest"
)

// annsArrivals is the part of a world about ann's recent arrivals. An event has the time of its fix,
// so it shows that fix. It must also be later than the last moment at which the viewer was denied the list.
type annsArrivals struct {
	rng     *rand.Rand // separate, so that these steps do not change the others
	shared  bool
	denied  map[string]time.Time // by friend
	deleted [][2]int64           // ranges of history

	beforeOtto []listedArrival // were recorded before the friendship with otto last began
}

func (d *annsDay) beginArrivals(seed uint64) {
	d.arrivals.rng = rand.New(rand.NewPCG(seed, 75))
	for bearing := 0; bearing < 360; bearing += 120 {
		d.putPlace(bearing)
	}
	d.shareArrivals(true)
}

// putPlace creates a place that holds about a third of ann's fixes.
func (d *annsDay) putPlace(bearing int) {
	id, at := fmt.Sprint(bearing), degreesOf(geo.Offset(geo.Point{Lat: 52.5 * geo.Units, Lng: 13.4 * geo.Units}, 4000, float64(bearing)))
	d.tw.ask("ann", http.MethodPut, "/v1/me/places/"+id, msg{"name": id, "lat": at.lat, "lng": at.lng, "radius_m": 3500})
}

func (d *annsDay) shareArrivals(on bool) {
	d.note("share_arrivals: %t", on)
	d.noteDenials()
	d.tw.ask("ann", http.MethodPut, "/v1/me", msg{"share_arrivals": on})
	d.arrivals.shared = on
}

// noteDenials must be called at the start and the end of each period without choices.
func (d *annsDay) noteDenials() {
	if d.arrivals.denied == nil {
		d.arrivals.denied = map[string]time.Time{}
	}
	now := d.frozen(d.tw.now.now())
	for _, friend := range annsFriends {
		if !d.arrivals.shared || now.allow([]string{friend}, "") != thePoint {
			d.arrivals.denied[friend] = now.when
		}
	}
}

// stepArrivals may do one thing that withdraws events, and then judges each friend's list.
func (d *annsDay) stepArrivals() {
	a, now := &d.arrivals, d.tw.now.now()
	switch n := a.rng.IntN(100); {
	case n < 3 || n < 40 && !a.shared:
		d.shareArrivals(!a.shared)
	case n < 6:
		d.note("the friendship with otto ends and begins again")
		d.tw.holder(nodetest.Key, anyNode).ok(http.MethodDelete, "/v1/users/ann/friends/otto", nil)
		d.tw.befriend("ann", "otto")
		// A new friend is shown the current fix even if it is older, and is told of a crossing that it causes.
		a.beforeOtto = decodeAs[arrivalsPage](d.tw.t, d.tw.ask("ann", http.MethodGet, "/v1/me/arrivals", nil)).Arrivals
	case n < 9:
		span := [2]int64{now.Add(-10 * time.Minute).UnixMilli(), now.UnixMilli()}
		d.note("the last ten minutes of history are deleted")
		d.tw.ask("ann", http.MethodDelete, fmt.Sprintf("/v1/history?from=%d&to=%d", span[0], span[1]), nil)
		a.deleted = append(a.deleted, span)
	}
	d.noteDenials()
	for _, friend := range annsFriends {
		d.judgeArrivals(friend)
	}
}

func (d *annsDay) judgeArrivals(friend string) {
	t, a := d.tw.t, &d.arrivals
	status, body := d.tw.as(friend, anyNode).served(http.MethodGet, "/v1/me/arrivals?user=ann", nil)
	if status == http.StatusNotFound { // a block or a restore has ended the friendship
		return
	}
	require.Equal(t, http.StatusOK, status, body)
	for _, e := range decodeAs[arrivalsPage](t, body).Arrivals {
		i := slices.IndexFunc(d.fixes, func(f *markedFix) bool {
			return slices.ContainsFunc(f.taken, func(w wishes) bool { return w.when.UnixMilli() == e.TS })
		})
		require.GreaterOrEqual(t, i, 0, "ann took no fix at the time of %v", e)
		// An offline hide is known only from the fix that was taken during it.
		hidden := slices.ContainsFunc(d.fixes, func(f *markedFix) bool {
			return f.taken[0].when.UnixMilli() >= e.TS && f.taken[0].allow([]string{friend}, "") != thePoint
		})
		deleted := slices.ContainsFunc(a.deleted, func(span [2]int64) bool { return span[0] <= e.TS && e.TS < span[1] })
		withdrawn := e.TS < a.denied[friend].UnixMilli() || friend == "otto" && slices.Contains(a.beforeOtto, e)
		if hidden || deleted || withdrawn {
			t.Fatalf("%s is shown %v, of fix %d; hidden: %t, deleted: %t, withdrawn: %t", friend, e, i, hidden, deleted, withdrawn)
		}
		d.judged(receipt{channel: "arrivals", viewers: []string{friend}, at: d.fixes[i].point})
	}
}
