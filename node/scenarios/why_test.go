package scenarios

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/node/config"
)

// why asks a node. The answer is empty if the node cannot tell.
func (tw *town) why(slot int, viewer, user string) ports.Explanation {
	tw.t.Helper()
	resp, body := tw.admin(slot).do(http.MethodGet, "/v1/users/"+viewer+"/sees/"+user, nil)
	if resp.StatusCode == http.StatusServiceUnavailable {
		return ports.Explanation{}
	}
	require.Equal(tw.t, http.StatusOK, resp.StatusCode, body)
	require.Len(tw.t, decodeAs[msg](tw.t, body), 3)
	return decodeAs[ports.Explanation](tw.t, body)
}

func TestWhy_Sentences(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		says := func(reason, text string) {
			t.Helper()
			tw.wait(time.Second)
			if reason != "visible" {
				text = "ann does not see bob, because " + text
			}
			require.Equal(t, ports.Explanation{Visible: reason == "visible", Reason: reason, Text: text + "."}, tw.why(0, "ann", "bob"))
		}
		ann := tw.start().user("ann")
		says("unknown_user", "there is no user with the id bob")
		tw.befriend("bob")
		says("not_friends", "they are not friends")
		ann.friend("request", "bob")
		says("not_friends", "they are not friends: bob has not answered a friend request")
		tw.befriend("ann", "bob")
		says("viewer_no_fix", "ann is online, but has sent no current position")
		ann.at(0)

		expired, err := tw.auth.Issue("bob", time.Minute, tw.now.now().Add(-time.Hour))
		require.NoError(t, err)
		tw.anonymous().dial(msg{"token": expired[:len(expired)-8] + "AAAAAAAA"}).closed()
		says("offline", "bob is offline") // anybody can put a name into a forged token
		tw.anonymous().dial(msg{"token": expired}).closed()
		says("offline", "bob is offline; a login of bob was refused 1s ago (the token has expired)")
		tw.wait(10 * time.Minute)
		says("offline", "bob is offline")

		bob, tablet := tw.user("bob"), tw.as("bob", 0).connect("tablet")
		says("no_fix", "bob is online, but has sent no position")
		bob.at(20_000)
		says("too_far", "bob is outside the viewer's radius of 8.05 km")
		bob.at(100)
		says("visible", "ann sees bob")
		tablet.request(msg{"type": "share", "mode": "none"})
		says("visible", "ann sees bob for a short time longer, although bob does not share a location with ann")
		tw.wait(time.Minute)
		bob.at(200)
		says("hidden", "bob does not share a location with ann")
		tw.wait(time.Minute)
		tablet.request(msg{"type": "share", "mode": "exact"})
		says("hidden", "the latest position of bob is from a time when it was not shared with ann")
		bob.at(30_000).request(msg{"type": "share", "mode": "area"})
		says("too_far", "the area that bob shares is outside the viewer's radius of 8.05 km")
		bob.friend("block", "ann")
		tw.wait(time.Minute)
		says("blocked", "bob has blocked ann")
		tw.restart()
		says("blocked", "bob has blocked ann")

		require.Contains(t, tw.admin(0).expect(400, "GET /v1/users/ann/sees/ann", nil), "name two different users")
		require.Contains(t, tw.admin(0).expect(400, "GET /v1/users/a%20b/sees/ann", nil), `"viewer"`)
	})
}

// whyUser is what the seeded test has done with one of two users.
type whyUser struct {
	name                             string
	socket                           *rawClient
	known, suspended, blocks, hidden bool
	fixed, coarse, stale             bool
	metres                           float64
}

type whyPair struct {
	tw      *town
	random  *rand.Rand
	friends bool
	both    [2]*whyUser
	named   map[string]bool
}

// expected is the first reason that applies.
func (p *whyPair) expected(v, u *whyUser) string {
	for _, c := range []struct {
		reason  string
		applies bool
	}{
		{"unknown_user", !v.known || !u.known},
		{"suspended", v.suspended || u.suspended},
		{"blocked", v.blocks || u.blocks},
		{"not_friends", !p.friends},
		{"hidden", u.hidden},
		{"viewer_hidden", v.hidden},
		{"viewer_offline", v.socket == nil},
		{"viewer_no_fix", !v.fixed},
		{"offline", u.socket == nil},
		{"no_fix", !u.fixed},
		{"stale", u.stale},
		{"too_far", math.Abs(u.metres-v.metres) > 9000},
		{"inaccurate", u.coarse || v.coarse},
	} {
		if c.applies {
			return c.reason
		}
	}
	return "visible"
}

// check asks a random node about both directions, and compares its answers with the model and the views.
func (p *whyPair) check(step string) {
	tw := p.tw
	tw.syncChanges()
	tw.later(2 * time.Second)
	for i, v := range p.both {
		u, slot := p.both[1-i], p.random.IntN(len(tw.slots))
		var got ports.Explanation
		eventually(tw.t, func() bool {
			got = tw.why(slot, v.name, u.name)
			return got.Reason == p.expected(v, u)
		}, "after %s: want %s, got %+v", step, p.expected(v, u), &got)
		p.named[got.Reason] = true
		require.Equal(tw.t, got.Reason == "visible", got.Visible)
		require.Equal(tw.t, got.Visible, v.socket != nil && len(tw.as(v.name, slot).near()) == 1, "after %s: %s", step, got.Text)
		require.Regexp(tw.t, "^"+v.name+" (sees|does not see) "+u.name, got.Text)
		require.NotRegexp(tw.t, `\d`, strings.NewReplacer(v.name, "", u.name, "", "8.05 km", "").Replace(got.Text))
	}
}

func (p *whyPair) report(u *whyUser, metres float64, coarse bool) {
	fix := p.tw.ago(0, metres)
	if fix["type"] = "fix"; coarse {
		fix["acc"] = 14_000 // more than the radius
	}
	u.socket.send(fix)
	u.socket.await("ack", nil)
	u.fixed, u.coarse, u.stale, u.metres = true, coarse, false, metres
}

func (p *whyPair) ended(u *whyUser) {
	u.socket, u.fixed = nil, false
	eventually(p.tw.t, func() bool {
		_, there, err := p.tw.node.Views.Inspect(p.tw.t.Context(), p.tw.id(u.name), false)
		return !there && err == nil
	})
}

// repair removes one obstacle, and returns "" if the user has none.
func (p *whyPair) repair(u, other *whyUser) (step string) {
	switch {
	case !u.known:
		p.tw.befriend(u.name)
		u.known, step = true, "create"
	case u.suspended:
		p.tw.operator(http.MethodDelete, "/v1/users/"+u.name+"/suspension", nil)
		u.suspended, step = false, "reinstate"
	case !p.friends && other.known && !u.blocks && !other.blocks:
		p.tw.befriend(u.name, other.name)
		p.friends, step = true, "befriend"
	case u.socket == nil:
		u.socket, step = p.tw.as(u.name, p.random.IntN(len(p.tw.slots))).logIn(), "connect"
	case u.hidden:
		u.socket.request(msg{"type": "share", "mode": "exact"})
		p.tw.later(2 * time.Second)
		u.hidden = false
		fallthrough
	case !u.fixed || u.coarse || u.stale || u.metres > 1000:
		p.report(u, float64(p.random.IntN(1000)), !u.fixed && p.random.IntN(3) == 0)
		step = "report"
	}
	return step
}

// disturb adds an obstacle for a connected user.
func (p *whyPair) disturb(u, other *whyUser) (step string) {
	switch step = []string{"leave", "travel", "hide", "suspend", "unfriend", "wait"}[p.random.IntN(6)]; step {
	case "leave":
		u.socket.hangUp()
		p.ended(u)
	case "travel":
		p.report(u, 40_000, false)
	case "hide":
		u.socket.request(msg{"type": "share", "mode": "none"})
		u.hidden = true
	case "suspend":
		p.tw.operator(http.MethodPut, "/v1/users/"+u.name+"/suspension", nil)
		u.suspended = true
		p.ended(u)
	case "unfriend":
		u.socket.friend("remove", other.name)
		p.friends = false
	case "wait":
		p.tw.later(p.tw.cfg.Presence.StaleAfter)
		u.stale, other.stale = true, true
	}
	return step
}

func TestWhy_AgreesWithTheView(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Presence.OfflineGrace = 0 })
		named := map[string]bool{}
		for seed := range uint64(5) {
			p := &whyPair{tw: tw, random: rand.New(rand.NewPCG(seed, 0)), named: named}
			p.both = [2]*whyUser{{name: fmt.Sprint("ann", seed)}, {name: fmt.Sprint("bob", seed)}}
			for n := 0; n < 30 || p.both[0].socket == nil; n++ {
				i := p.random.IntN(2)
				u, other := p.both[i], p.both[1-i]
				step := p.repair(u, other)
				if step == "" {
					step = p.disturb(u, other)
				}
				p.check(fmt.Sprintf("step %d, %s by %s", n, step, u.name))
			}
			p.both[0].socket.friend("block", p.both[1].name)
			p.both[0].blocks = true
			p.check("block")
		}
		require.Len(t, slices.Sorted(maps.Keys(named)), 14)
	})
}

// A node that cannot be asked may have the user, so "offline" would be a guess.
func TestWhy_AcrossNodes(t *testing.T) {
	t.Parallel()
	tw := newCluster(t)
	tw.befriend("ann", "bob")
	tw.as("ann", 0).logIn().at(0)
	expired, err := tw.auth.Issue("bob", time.Minute, tw.now.now().Add(-time.Hour))
	require.NoError(t, err)
	tw.holder(expired, 2).expect(401, "GET /v1/me", nil)
	eventually(t, func() bool {
		return strings.Contains(tw.why(1, "ann", "bob").Text, "bob is offline; a login of bob was refused")
	})
	tw.slots[2].Others.Peers.Close()
	resp, body := tw.admin(1).do(http.MethodGet, "/v1/users/ann/sees/bob", nil)
	require.Equal(t, http.StatusServiceUnavailable, resp.StatusCode, body)
}
