package scenarios

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/node/kinds"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// poison returns a nil message, which a Core of the kind dereferences in its Step.
func poison(kind actors.Kind) actors.Message {
	switch kind {
	case protocol.CellKind:
		return (*protocol.Appear)(nil)
	case protocol.MirrorKind:
		return (*protocol.LookAround)(nil)
	}
	return (*protocol.Inspect)(nil)
}

func (tw *town) actorOf(p *person) actors.Address {
	u, _, err := tw.node.Store.Ensure(tw.t.Context(), p.user, presence.Millis(in(0)))
	require.NoError(tw.t, err)
	return protocol.User(u.ID)
}

// party is two pairs of friends. They share a room, and see the other pair as strangers.
type party struct {
	room   string
	actor  actors.Address
	lat    float64
	people []*person
}

func newParty(tw *town, room string, lat float64) *party {
	g := &party{room: room, lat: lat}
	tw.befriend(room+"0", room+"1")
	tw.befriend(room+"2", room+"3")
	for i, op := range []string{"create", "join", "join", "join"} {
		p := tw.person(fmt.Sprint(room, i), "phone")
		fields := msg{"room": room}
		if op == "create" {
			fields["open"] = true
		}
		_, err := p.Room(tw.t.Context(), op, fields)
		require.NoError(tw.t, err)
		g.people = append(g.people, p)
	}
	look, err := tw.node.Store.LookAtRoom(tw.t.Context(), presence.RoomID(room), store.Operator, presence.Millis(in(0)))
	require.NoError(tw.t, err)
	g.actor = protocol.Room(look.Key)
	return g
}

func (g *party) move(t *testing.T) {
	g.lat += 1e-6
	for _, p := range g.people {
		_, err := p.Fix(kith.Fix{Lat: g.lat, Lng: 13.4, TS: in(0)})
		assert.NoError(t, err)
	}
}

// settles waits until views and rooms have the last positions. Everybody takes a new name
// among strangers, so that an outdated list does not pass.
func (g *party) settles(t *testing.T, name string) {
	t.Helper()
	for _, p := range g.people {
		eventually(t, func() bool { return p.MeetStrangers(t.Context(), time.Hour, name) == nil })
	}
	g.move(t)
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		for i, p := range g.people {
			view, peers, strangers := p.View(), p.Rooms()[g.room].Peers, p.Strangers()
			require.Len(t, view, 1)
			require.InDelta(t, g.lat, view[string(g.people[i^1].user)].Lat, 2e-7)
			require.Len(t, peers, len(g.people))
			for user, peer := range peers {
				require.True(t, user == string(p.user) || peer.Lat != nil && math.Abs(*peer.Lat-g.lat) < 2e-7, "%s in the room of %s", user, p.user)
			}
			require.Len(t, strangers, 2)
			for _, s := range strangers {
				require.Equal(t, name, s.Name)
			}
		}
	}, patience, poll, "party %s, %s", g.room, name)
}

// undisturbed requires that no connection has ended, and no friend has left a view.
func undisturbed(t *testing.T, people ...*person) {
	t.Helper()
	for _, p := range people {
		require.EqualValues(t, 1, p.Stats().Connections, p.user)
		require.NotContains(t, strings.Join(p.has(), ", "), "gone", p.user)
	}
}

func TestSoakOnly_PanicInEachKind(t *testing.T) {
	t.Parallel()
	redis := startRedis(t)
	tw := newCluster(t, often, func(c *config.Config) {
		c.Redis.URL, c.Strangers.Tick, c.Presence.OfflineGrace = redis.url(), 500*time.Millisecond, patience
	})
	hit, others := newParty(tw, "hit", 48.1), newParty(tw, "other", 50.1)
	hit.settles(t, "before")
	others.settles(t, "before")
	_, err := others.people[0].Room(t.Context(), "send", msg{"room": others.room, "text": "lost if the room restarts"})
	require.NoError(t, err)
	cell := protocol.Cell(tw.node.Strangers.Cells.At(presence.AreaGrid.Snap(point(t, hit.lat, 13.4))))

	for _, victim := range []actors.Address{tw.actorOf(hit.people[0]), hit.actor, cell, protocol.Mirror, protocol.Reaper, protocol.Ledger, protocol.Self} {
		t.Log(victim)
		stop := task.Start(t.Context(), func(ctx context.Context) {
			for task.Pause(ctx, 25*time.Millisecond) {
				hit.move(t)
				others.move(t)
			}
		})
		task.Pause(t.Context(), 100*time.Millisecond)
		require.Eventually(t, func() bool {
			panics := tw.metric("kith_actor_panics_total", protocol.KindName(victim.Kind))
			if panics == 0 {
				for _, n := range tw.nodes() {
					n.Host.Send(victim, poison(victim.Kind))
				}
			}
			// A user restarts wherever the client reconnects, and only the same node would count it.
			return panics > 0 && (victim.Kind == protocol.UserKind || tw.metric("kith_actor_restarts_total", protocol.KindName(victim.Kind)) == panics)
		}, patience, 250*time.Millisecond)
		stop()
		hit.settles(t, protocol.KindName(victim.Kind))
		others.settles(t, protocol.KindName(victim.Kind))
		eventually(t, func() bool { return tw.roomsInLedgers() == 2 })
		undisturbed(t, slices.Concat(others.people, hit.people[2:])...)
		if victim != protocol.Self { // a new registration may move any room
			require.Len(t, others.people[0].Rooms()[others.room].Messages, 1)
		}
	}
	for _, n := range tw.nodes() {
		require.Empty(t, n.Failed())
	}
}

func (tw *town) roomsInLedgers() (rooms int) {
	for _, n := range tw.nodes() {
		answer, _ := n.Host.Ask(tw.t.Context(), protocol.Ledger, func(a actors.Ask) actors.Message { return &protocol.Inspect{Ask: a} })
		snapshot, _ := answer.(ledger.Snapshot)
		rooms += snapshot.Rooms
	}
	return rooms
}

func TestCrashedUserIsSignedOff(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("ann", "ben")
		ben := tw.person("ben", "phone")
		ben.at(0)
		status, _ := tw.call(http.MethodPost, "/v1/fixes", tw.token("ann"), msg{"fixes": []msg{{"seq": 1, "ts": in(0), "lat": 52.5, "lng": 13.4}}})
		require.Equal(t, http.StatusOK, status)
		ben.sees("near ann")
		tw.node.Host.Send(tw.actorOf(&person{user: "ann"}), poison(protocol.UserKind))
		ben.sees("gone ann offline")
		eventually(t, func() bool { return tw.node.Host.Users() == 1 })
	})
}

func TestCrashLoops(t *testing.T) {
	t.Parallel()
	redis := startRedis(t)
	tw := newTown(t, func(c *config.Config) { c.Redis.URL = redis.url() })
	tw.befriend("ann", "ben")
	ann, ben, cy := tw.person("ann", "phone"), tw.person("ben", "phone"), tw.person("cy", "phone")
	for range 3 * kinds.MaxRestarts {
		tw.node.Host.Start(tw.actorOf(cy), poison(protocol.UserKind))
		tw.node.Host.Start(protocol.Room(1), (*protocol.Enter)(nil))
	}
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		var stats admin.StatsBody
		tw.adminGet("/v1/stats", &stats)
		require.Len(t, stats.Actors, 7)
		for _, a := range stats.Actors[5:] { // room and user
			require.Equal(t, []int{kinds.MaxRestarts + 1, kinds.MaxRestarts, 1}, []int{a.Panics, a.Restarts, a.CrashLoops})
			require.Regexp(t, "^"+a.Kind+`\..*:\d+$`, a.CrashSite)
			require.GreaterOrEqual(t, a.LastCrash, stats.Node.Started)
		}
	}, patience, poll)
	ann.at(0)
	ben.at(100)
	ann.seesAt("ben", 100)
	undisturbed(t, ann, ben)
	require.Empty(t, tw.node.Failed(), "a user or a room is stopped alone")

	eventually(t, func() bool {
		tw.node.Host.Send(protocol.Reaper, poison(protocol.ReaperKind))
		return len(tw.node.Failed()) > 0
	})
	err := <-tw.node.Failed()
	require.ErrorIs(t, err, host.ErrCrashLoop)
	require.ErrorContains(t, err, "reaper")
	tw.close()
	require.Contains(t, tw.log.String(), "this instance is retired", "the drain needs no reaper")
}

// The clock stands still and nobody moves, so only Down can tell the peers.
func TestDownRepairsASilentRoom(t *testing.T) {
	t.Parallel()
	g := newGround(planTown(t, 3, nil))
	var sockets []*rawClient
	for i, op := range []string{"create", "join", "join"} {
		s := g.as(fmt.Sprint("u", i), i).connect("phone")
		request := msg{"type": "room", "id": "1", "op": op, "room": "r"}
		if op == "create" {
			request["open"] = true
		}
		s.send(request)
		s.until(`"event":"state"`)
		sockets = append(sockets, s)
	}
	g.quiesce()
	g.node.Host.Send(protocol.AllRooms, poison(protocol.RoomKind))
	for _, s := range sockets {
		s.until(`"event":"moved"`)
		s.until(`"event":"state"`)
	}
}
