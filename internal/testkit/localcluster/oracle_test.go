package localcluster

import (
	"fmt"
	"math"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// Distances in metres. Between radius and exitRadius a friend may be shown or not.
const (
	earth      = 6_371_008.8
	degree     = earth * math.Pi / 180
	radius     = 8047
	exitRadius = radius * 1.05
	rounding   = 0.1
)

// distance is the haversine formula. The oracle shares no geometry with the server.
func distance(lat1, lng1, lat2, lng2 float64) float64 {
	const rad = math.Pi / 180
	a, b := math.Sin((lat2-lat1)*rad/2), math.Sin((lng2-lng1)*rad/2)
	return 2 * earth * math.Asin(math.Sqrt(a*a+math.Cos(lat1*rad)*math.Cos(lat2*rad)*b*b))
}

func alwaysNear(a, b *person) bool {
	return !a.left() && !b.left() && distance(a.Lat, a.Lng, b.Lat, b.Lng) < radius-2*orbit-1
}

// rest stops all movement until every fix is acknowledged, and every view and the state
// reported by webhooks agree with brute force. It returns how long that took.
func (c *crowd) rest() time.Duration {
	c.t.Helper()
	c.moving.Lock()
	defer c.moving.Unlock()
	took := eventually(c.t, patience, func() error { return c.check(c.checkSockets, c.checkWebhooks, c.checkHTTPView) })
	for _, p := range c.people {
		p.settled.Store(!p.left())
	}
	return took
}

// check returns the problems of the first check that finds any. The crowd must not move.
func (c *crowd) check(checks ...func(*person) []string) error {
	for _, check := range checks {
		var problems []string
		for _, p := range c.people {
			problems = append(problems, check(p)...)
		}
		if len(problems) > 0 {
			return summary(problems)
		}
	}
	return nil
}

func (c *crowd) checkSockets(p *person) (problems []string) {
	if p.left() {
		return nil
	}
	if err := c.post(c.t.Context(), p); err != nil {
		return []string{err.Error()}
	}
	for _, d := range p.devices {
		if s := d.Stats(); s.Pending > 0 || s.Refused > 0 || s.Dropped > 0 {
			problems = append(problems, fmt.Sprintf("unacknowledged: %v: %+v", p, s))
		}
	}
	return append(problems, c.checkViews(p)...)
}

func (c *crowd) checkViews(p *person) (problems []string) {
	if p.left() {
		return nil
	}
	for _, d := range p.devices {
		problems = append(problems, c.judge("socket", p, d.View())...)
	}
	return problems
}

func (c *crowd) checkHTTPView(p *person) []string {
	if len(p.devices) > 0 || p.left() {
		return nil
	}
	view, err := c.nearby(c.t.Context(), p.Name)
	if err != nil {
		return []string{err.Error()}
	}
	return c.judge("HTTP", p, view)
}

func (c *crowd) checkWebhooks(p *person) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	view := map[string]kith.Friend{}
	for _, i := range p.Friends {
		if f := c.people[i]; c.told[[2]string{p.Name, f.Name}].Type == "friend.near" {
			view[f.Name] = kith.Friend{Lat: f.last.Lat, Lng: f.last.Lng} // webhooks carry no position
		}
	}
	return c.judge("webhooks", p, view)
}

func (c *crowd) judge(source string, p *person, view map[string]kith.Friend) (problems []string) {
	note := func(kind string, f *person) {
		problems = append(problems, fmt.Sprintf("%s by %s: %v in the view of %v", kind, source, f, p))
	}
	within := func(f *person, metres float64) bool {
		return !p.left() && !f.left() && distance(p.last.Lat, p.last.Lng, f.last.Lat, f.last.Lng) <= metres
	}
	for name, shown := range view {
		switch f := p.friends[name]; {
		case f == nil:
			note("ghost (no friend)", c.byName[name])
		case p.excused.Load() || f.excused.Load():
		case !within(f, exitRadius+rounding):
			note("ghost", f)
		case distance(shown.Lat, shown.Lng, f.last.Lat, f.last.Lng) > rounding:
			note("wrong", f)
		}
	}
	for name, f := range p.friends {
		if _, shown := view[name]; !shown && within(f, radius-rounding) {
			note("missing", f)
		}
	}
	return problems
}

// verify ends a test: views are correct at rest, and history has every acknowledged fix once.
func (c *crowd) verify() {
	c.t.Helper()
	time.Sleep(c.interval + min(c.interval, 10*time.Second)) // everybody moves once more after the fault
	for _, p := range c.people {
		p.excused.Store(false)
	}
	took := c.rest()
	c.moving.Lock()
	defer c.moving.Unlock()
	var fixes atomic.Int64
	var readers sync.WaitGroup
	for people := range slices.Chunk(c.people, len(c.people)/8+1) {
		readers.Go(func() {
			for _, p := range people {
				n, err := c.checkHistory(p)
				if fixes.Add(int64(n)); !assert.NoError(c.t, err) {
					return
				}
			}
		})
	}
	readers.Wait()
	require.GreaterOrEqual(c.t, int(fixes.Load()), len(c.people))
	for _, n := range c.Nodes {
		require.False(c.t, n.Exited(), "%s has exited", n.Name)
	}
	c.t.Logf("%d people: views correct after %v at rest; %d acknowledged fixes stored once each", len(c.people), took, fixes.Load())
}

// checkHistory returns the number of a person's acknowledged fixes, if each is stored once.
func (c *crowd) checkHistory(p *person) (int, error) {
	acknowledged := len(p.sent) - len(p.pending)
	for _, d := range p.devices {
		acknowledged -= d.Stats().Pending * len(p.devices) // the devices' fixes alternate in sent
	}
	acknowledged = max(acknowledged, 0)
	var page struct{ Fixes []historyRow }
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		// Unlike the API key, a user's token has a rate limit of its own.
		err := call(c.t.Context(), http.MethodGet, c.URL+"/v1/history?limit=10000", p.token, nil, &page)
		if err == nil {
			break
		}
		if time.Since(began) > patience {
			return 0, err
		}
	}
	stored := map[string]historyRow{}
	for _, row := range page.Fixes {
		key := fmt.Sprint(row.Device, "/", row.Seq)
		if _, twice := stored[key]; twice {
			return 0, fmt.Errorf("fix %s of %v is stored twice", key, p)
		}
		stored[key] = row
	}
	for _, f := range p.sent[:acknowledged] {
		if row, found := stored[fmt.Sprint(f.Device, "/", f.Seq)]; !found || distance(row.Lat, row.Lng, f.Lat, f.Lng) >= rounding {
			return 0, fmt.Errorf("fix %s/%d of %v is lost or altered", f.Device, f.Seq, p)
		}
	}
	return acknowledged, nil
}
