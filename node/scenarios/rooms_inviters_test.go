package scenarios

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/sqlite"
)

// outing is a private room with keep, "r". Its owner olga has invited the members kim and max.
type outing struct {
	*town
	olga, kim, max *rawClient
	fixes          int
}

func newOuting(tw *town) *outing {
	tw.start(often, shortGrace)
	p := &outing{town: tw, olga: tw.user("olga")}
	p.olga.do("create", msg{"room": "r", "open": false, "keep": true})
	p.kim, p.max = p.member("kim", inviteBy(p.olga)), p.member("max", inviteBy(p.olga))
	return p
}

func inviteBy(s *rawClient) any { return s.do("invite", msg{"room": "r", "role": "member"})["invite"] }

func (p *outing) member(user string, invite any) *rawClient {
	s := p.user(user)
	s.do("join", msg{"room": "r", "invite": invite})
	s.event("state")
	return s
}

// move returns the latitude of a new fix of kim, once all have had the time to receive it.
func (p *outing) move() float64 {
	p.wait(2 * time.Second)
	p.fixes++
	lat := float64(525_000+p.fixes) / 10_000
	p.kim.fix(p.fixes, lat, 13.4)
	p.wait(2 * time.Second)
	return lat
}

func (p *outing) chooses(choice msg) {
	require.Equal(p.t, "ok", p.kim.request(choice)["type"])
	p.wait(2 * time.Second)
}

func aboutMax(op string) msg { return msg{"type": "friend", "op": op, "user": "max"} }

// entryOfKim returns her entry in a new state, among the peers or the absent.
func entryOfKim(viewer *rawClient) msg {
	state := viewer.look("r")
	if entry, present := peers(state)["kim"]; present {
		return entry
	}
	require.Contains(viewer.t, absent(state), "kim")
	return absent(state)["kim"]
}

// requireNoPosition searches the viewers' pending frames and a new state. Only kim may have reported.
func requireNoPosition(viewers ...*rawClient) {
	for _, s := range viewers {
		require.NotContains(s.t, fmt.Sprint(s.seen), "lat:")
		require.NotContains(s.t, fmt.Sprint(s.takeUnread()), `"lat"`)
		require.NotContains(s.t, entryOfKim(s), "lat")
	}
}

func TestABlockCoversThoseWhomTheBlockedInvites(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		p := newOuting(tw)
		p.befriend("kim", "fay")
		before := p.anonymous().guest(inviteBy(p.max), "Before")
		p.chooses(aboutMax("block"))
		lat := p.move()
		sam := p.anonymous().guest(inviteBy(p.max), "Sam")
		ben, fay := p.member("ben", inviteBy(p.max)), p.member("fay", inviteBy(p.max))
		second := p.anonymous().guest(inviteBy(ben), "Second")
		other := p.anonymous().guest(inviteBy(p.olga), "Other")
		require.Equal(t, lat, entryOfKim(other)["lat"])
		lat = p.move()
		requireNoPosition(before, sam, ben, second)
		require.Equal(t, lat, entryOfKim(fay)["lat"], "her own friend")

		p.max.do("leave", msg{"room": "r"})
		p.as("ben", anyNode).ok(http.MethodDelete, "/v1/me", nil)
		p.as("max", anyNode).ok(http.MethodDelete, "/v1/me", nil)
		p.wait(time.Minute)
		lat = p.move()
		requireNoPosition(before, sam, second)

		p.kim.hangUp()
		p.wait(time.Minute)
		requireNoPosition(before, sam, second)
		require.Equal(t, lat, absent(other.look("r"))["kim"]["lat"], "her kept position")

		p.restart()
		returned := p.anonymous().dial(msg{"token": sam.hello["token"]})
		returned.event("state")
		requireNoPosition(returned)
		require.Equal(t, lat, entryOfKim(p.user("fay"))["lat"])
	})
}

func TestABlockDoesNotHideTheInvitedFromTheBlocker(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newOuting(tw)
		p.chooses(aboutMax("block"))
		sam := p.anonymous().guest(inviteBy(p.max), "Sam")
		sam.fix(1, 1, 2)
		p.kim.seesPeer(sam.hello["user"].(string), 1)
	})
}

func TestToTheInvitedTheBlockerLooksHidden(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newOuting(tw)
		sam := p.anonymous().guest(inviteBy(p.max), "Sam")
		p.chooses(msg{"type": "share", "mode": "none"})
		p.move()
		hidden := entryOfKim(sam)
		p.chooses(aboutMax("block"))
		p.chooses(msg{"type": "share", "mode": "exact"})
		p.move()
		require.Equal(t, hidden, entryOfKim(sam))
	})
}

func TestTheInvitedGetNoPositionFromTheTimeOfARestriction(t *testing.T) {
	hide := func(mode string) msg { return msg{"type": "share", "user": "max", "mode": mode} }
	for name, restriction := range map[string]func(p *outing) (end func()){
		"block": func(p *outing) func() {
			p.chooses(aboutMax("block"))
			return func() { p.chooses(aboutMax("unblock")) }
		},
		"share": func(p *outing) func() {
			p.chooses(hide("none"))
			return func() { p.chooses(hide("exact")) }
		},
		"timed share": func(p *outing) func() {
			p.chooses(msg{"type": "share", "user": "max", "mode": "none", "until": in(15 * time.Second), "then": "exact"})
			return func() { p.wait(15 * time.Second) }
		},
		"block of a user who is then erased": func(p *outing) func() {
			p.chooses(aboutMax("block"))
			return func() {
				p.chooses(aboutMax("unblock"))
				p.as("max", anyNode).ok(http.MethodDelete, "/v1/me", nil)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
				p := newOuting(tw)
				p.befriend("kim", "max")
				ben := p.member("ben", inviteBy(p.max))
				end := restriction(p)
				p.move()
				end()
				p.wait(2 * time.Second)
				sam := p.anonymous().guest(inviteBy(ben), "Sam")
				requireNoPosition(ben, sam)
				p.kim.hangUp()
				p.wait(time.Minute)
				requireNoPosition(ben, sam)

				p.kim = p.user("kim")
				p.kim.look("r")
				lat := p.move()
				ben.seesPeer("kim", lat)
				sam.seesPeer("kim", lat)
			})
		})
	}
}

func TestAnAreaShareCoversTheInvited(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		p := newOuting(tw)
		p.befriend("kim", "max")
		p.chooses(msg{"type": "share", "user": "max", "mode": "area"})
		lat := p.move()
		sam := p.anonymous().guest(inviteBy(p.max), "Sam")
		area := entryOfKim(p.max)
		require.NotContains(t, []any{nil, lat}, area["lat"])
		require.Equal(t, area, entryOfKim(sam))
		p.kim.hangUp()
		p.wait(time.Minute)
		require.Equal(t, area["lat"], entryOfKim(sam)["lat"])
	})
}

// kim is offline, so only the store can tell the room.
func TestAKeptPositionIsWithdrawnFromTheInvitedAtOnce(t *testing.T) {
	for name, choice := range map[string]msg{
		"she blocks the inviter": aboutMax("block"),
		"she removes a friend":   {"type": "friend", "op": "remove", "user": "ben"},
	} {
		t.Run(name, func(t *testing.T) {
			onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
				p := newOuting(tw)
				if choice["user"] == "ben" {
					p.befriend("kim", "ben")
					p.chooses(aboutMax("block"))
				}
				ben := p.member("ben", inviteBy(p.max))
				lat := p.move()
				p.kim.hangUp()
				p.wait(time.Minute)
				require.Equal(t, lat, entryOfKim(ben)["lat"])
				p.choose("kim", choice)
				p.wait(time.Second)
				require.NotContains(t, entryOfKim(ben), "lat")
			})
		})
	}
}

func TestABlockCoversTheTrackingAppOfTheInvited(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		const report = `{"_type":"location","lat":1,"lon":2,"tst":NOW}`
		p := newOuting(tw)
		p.chooses(aboutMax("block"))
		p.member("ben", inviteBy(p.max)).hangUp()
		p.member("cyd", inviteBy(p.olga)).hangUp()
		p.move()
		require.Contains(t, p.trackingApp("cyd").send(report), "52.5001")
		require.NotContains(t, p.trackingApp("ben").send(report), "52.5001")
	})
}

func TestARestoreKeepsTheInvitedCovered(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newOuting(tw)
		p.member("ben", inviteBy(p.max))
		file, backup := filepath.Join(p.cfg.Node.Data, "kith.db"), filepath.Join(t.TempDir(), "backup.db")
		require.NoError(t, sqlite.Backup(t.Context(), file, backup))
		p.chooses(aboutMax("block"))
		p.as("max", anyNode).ok(http.MethodDelete, "/v1/me", nil)
		p.befriend("max")
		p.user("max")
		p.close()
		report, err := sqlite.Restore(t.Context(), backup, file, sqlite.RestoreOptions{Aside: backup + ".replaced", Now: p.now.now()})
		require.NoError(t, err)
		require.NoError(t, report.Gap)
		p.open()

		p.kim = p.user("kim")
		p.kim.look("r")
		lat := p.move()
		require.Equal(t, lat, entryOfKim(p.user("olga"))["lat"])
		requireNoPosition(p.user("ben"))
	})
}
