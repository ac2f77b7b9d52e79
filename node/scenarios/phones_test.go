package scenarios

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// phone is an OwnTracks app with its standard settings, which posts one message at a
// time. Its system decides what becomes of one that got no 2xx.
type phone struct {
	tw    *town
	user  string
	token string
	ios   bool // deletes what gets 4xx; Android tries again, and nothing else meanwhile
	queue []string
	lat   float64
	tst   int64 // of the last position
}

func (tw *town) phone(user string, ios bool) *phone {
	return &phone{tw: tw, user: user, token: tw.token(user), ios: ios, lat: 52.5}
}

func (p *phone) location(members string) {
	p.queue = append(p.queue, fmt.Sprintf(`{"_type":"location","acc":12,"lon":13.4,"m":1,"topic":"owntracks/%s/phone",%s}`, p.user, members))
}

// moves queues a new position, metres north of the last.
func (p *phone) moves(metres float64) {
	p.lat += metres / 111_195
	p.tst = p.tw.now.now().Unix()
	p.location(fmt.Sprintf(`"lat":%.7f,"tst":%d,"created_at":%d`, p.lat, p.tst, p.tst))
}

// pings queues the last position once more.
func (p *phone) pings() {
	p.location(fmt.Sprintf(`"lat":%.7f,"tst":%d,"created_at":%d,"t":"p"`, p.lat, p.tst, p.tw.now.now().Unix()))
}

// send posts what is queued, and returns the last answer.
func (p *phone) send() (answer string) {
	wait := time.Second
	for tries := 0; len(p.queue) > 0; tries++ {
		require.Less(p.tw.t, tries, 1000, "%s is stuck", p.user)
		resp, body := p.tw.holder(p.token, anyNode).do(http.MethodPost, "/owntracks", json.RawMessage(p.queue[0]))
		if resp.StatusCode < 300 || p.ios && resp.StatusCode < 500 {
			p.queue, answer, wait = p.queue[1:], body, time.Second
			continue
		}
		p.tw.later(wait)
		wait = min(2*wait, 2*time.Minute)
	}
	return answer
}

// incurable is what no server can take.
var incurable = []string{
	`"lat":52.5,"tst":0`, `"lat":91,"tst":1`, `"lat":91,"tst":%d`, `"lat":"north","tst":%d`, `"tst":%d`, `"lat":52.5,"tst":%d0`,
	`"lat":52.5,"tst":"now"`, `"lat":null,"tst":%d`, `"lat":52.5,"lon":181,"tst":%d`, `"lat":52.5,"tst":-%d`,
}

// seen is whom a phone's user sees, by /v1/nearby.
func (p *phone) seen() map[string]kith.Friend { return p.tw.holder(p.token, anyNode).near() }

// TestPhones_LoseNothingAndStayInSight has two phones that were offline, with 290 good
// positions and 10 bad ones, and then a day of theirs: 12 hours at rest, with a restart
// of the node, and 12 on the move. A friend with such a phone looks at them.
func TestPhones_LoseNothingAndStayInSight(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		tw.befriend("anna", "ivo", "bob")
		bob, phones := tw.phone("bob", false), []*phone{tw.phone("anna", false), tw.phone("ivo", true)}
		kept := map[string]map[int64]bool{}
		for _, p := range phones {
			kept[p.user] = map[int64]bool{}
			for i := range 300 {
				tst := tw.now.now().Add(-time.Duration(300-i) * 5 * time.Minute).Unix()
				if i%30 == 0 {
					p.location(strings.ReplaceAll(incurable[i/30], "%d", fmt.Sprint(tst)))
					continue
				}
				p.location(fmt.Sprintf(`"lat":52.4,"tst":%d,"created_at":%d`, tst, tst))
				kept[p.user][tst] = true
			}
			p.moves(0)
		}
		bob.moves(0)
		const steps = 24 * 4
		for step := range steps {
			if step == steps/4 {
				tw.restart()
			}
			for _, p := range append(phones, bob) {
				switch {
				case step == 0:
				case step < steps/2 || p == bob:
					p.pings()
				default:
					p.moves(600 - 1200*float64(step/12%2)) // 7 km there, and back
				}
				if p != bob {
					kept[p.user][p.tst] = true
				}
				p.send()
			}
			for _, wait := range []time.Duration{time.Second, 7 * time.Minute, 8*time.Minute - 2*time.Second} {
				tw.later(wait)
				near := bob.seen()
				for _, p := range phones {
					f, ok := near[p.user]
					require.True(t, ok, "%s is out of sight in step %d, %v after a message", p.user, step, wait)
					require.InDelta(t, p.lat, f.Lat, 1e-6, "step %d", step)
					require.Equal(t, p.tst, f.TS/1000, "its age is shown")
				}
			}
		}
		bob.pings()
		answer := bob.send()
		for _, p := range phones {
			require.Contains(t, answer, fmt.Sprintf(`"tst":%d`, p.tst), "the app is told what /v1/nearby says")
			_, body := tw.operator(http.MethodGet, "/v1/users/"+p.user+"/history?limit=1000", nil)
			var page struct{ Fixes []struct{ TS int64 } }
			require.NoError(t, json.Unmarshal([]byte(body), &page))
			got := map[int64]bool{}
			for _, f := range page.Fixes {
				got[f.TS/1000] = true
			}
			require.Equal(t, kept[p.user], got)
			require.Len(t, page.Fixes, len(got), "no doubles")
		}
	})
}

// TestPhones_ARestartHidesNobody: a phone without a connection does not notice it, and may
// say nothing for a quarter of an hour.
func TestPhones_ARestartHidesNobody(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		tw.befriend("anna", "ivo", "bob", "cleo")
		anna, ivo, bob, cleo := tw.phone("anna", false), tw.phone("ivo", true), tw.phone("bob", false), tw.phone("cleo", true)
		anna.moves(0)
		anna.send()
		tw.later(2 * time.Hour)
		anna.pings() // she still is there
		ivo.moves(100)
		cleo.moves(200)
		for _, p := range []*phone{anna, ivo, cleo} {
			p.send()
		}
		status, body := tw.call(http.MethodDelete, "/v1/me", cleo.token, nil)
		require.Equal(t, http.StatusNoContent, status, body)
		tw.later(12 * time.Minute)
		tw.restart()
		bob.moves(0)
		bob.send()
		var near map[string]kith.Friend
		eventually(t, func() bool {
			near = bob.seen()
			return len(near) == 2
		}, "%v", near)
		require.Equal(t, anna.tst, near["anna"].TS/1000, "its age is shown")
		require.InDelta(t, ivo.lat, near["ivo"].Lat, 1e-6)
		tw.later(30 * time.Minute)
		require.Len(t, bob.seen(), 2)
		tw.later(5 * time.Minute)
		require.Empty(t, bob.seen(), "their last word holds for 45 minutes, with the restart")
	})
}
