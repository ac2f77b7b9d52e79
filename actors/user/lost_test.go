package user_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/presence"
)

// linkedPair is a town in which ann and bob see each other from two nodes. Each calls the other's node 1.
type linkedPair struct {
	*town
	cache   *worldtest.Cache
	began   time.Time
	stalled bool
	queued  []func()
	frames  []string // what bob was pushed, and when
}

func newLinkedPair(t *testing.T, metres float64) *linkedPair {
	a := &linkedPair{town: newTown(t, 1000, "ann", "bob"), cache: &worldtest.Cache{TTL: 10 * time.Minute}}
	a.cfg.Cached, a.cfg.Far = true, true
	a.world.Cache, a.world.Post = a.cache, a.post
	a.world.Found = func(_ actors.Address, l *protocol.Located) {
		for range l.Online {
			l.Nodes = append(l.Nodes, 1)
		}
	}
	a.connect("ann", "phone")
	a.connect("bob", "phone")
	a.fix("ann", geo.Offset(point(t, 37.5, 127), metres, 0))
	a.fix("bob", point(t, 37.5, 127))
	a.world.Send(a.at("bob"), &protocol.WatchFar{Conn: a.phones["bob"], On: true})
	a.wait(time.Second)
	a.began, a.world.Watch = a.world.Now, a.record
	return a
}

func (a *linkedPair) post(_, to actors.Address, m actors.Message) {
	switch m := m.(type) {
	case *protocol.Told:
		m.Node = 1
	case *protocol.Hello:
		m.Told.Node = 1
	}
	deliver := func() { a.world.Send(protocol.User(presence.UserID(to.ID)), m) }
	if a.stalled {
		a.queued = append(a.queued, deliver)
	} else {
		a.world.After(0, deliver)
	}
}

func (a *linkedPair) record(from actors.Address, e *actors.Effect) {
	if from != a.at("bob") || e.Kind != protocol.PushEffect {
		return
	}
	change := protocol.ArgsOf(e).Change
	if change.Far != nil {
		change = change.Far
	}
	for _, n := range change.Near {
		a.frames = append(a.frames, fmt.Sprintf("%v show %s", a.world.Now.Sub(a.began), n.Position.User))
	}
	for _, g := range change.Gone {
		a.frames = append(a.frames, fmt.Sprintf("%v gone %s %s", a.world.Now.Sub(a.began), g.User, g.Reason))
	}
}

// resume ends a stall without a loss.
func (a *linkedPair) resume() {
	for _, deliver := range a.queued {
		a.world.After(0, deliver)
	}
	a.stalled, a.queued = false, nil
}

// reconnect ends a stall with the loss of all that waited. The two nodes tell their users a second apart.
func (a *linkedPair) reconnect(first, second presence.PublicID) {
	a.stalled, a.queued = false, nil
	a.world.Send(a.at(first), &protocol.LinksBroke{With: otherNode()})
	a.wait(time.Second)
	a.world.Send(a.at(second), &protocol.LinksBroke{With: otherNode()})
}

func otherNode() (nodes mesh.Nodes) {
	nodes.Add(1)
	return nodes
}

func TestU9_HidingLooksLikeClosingTheAppWhileALinkFails(t *testing.T) {
	stall := func(d time.Duration, end func(*linkedPair)) func(*linkedPair, func()) {
		return func(a *linkedPair, leave func()) {
			a.stalled = true
			leave()
			a.wait(d - a.world.Now.Sub(a.began))
			end(a)
		}
	}
	annFirst := func(a *linkedPair) { a.reconnect("ann", "bob") }
	bobFirst := func(a *linkedPair) { a.reconnect("bob", "ann") }
	faults := map[string]struct {
		play func(a *linkedPair, leave func())
		gone string
	}{
		"none":                   {func(_ *linkedPair, leave func()) { leave() }, "30s"},
		"short stall":            {stall(20*time.Second, (*linkedPair).resume), "30s"},
		"long stall":             {stall(38*time.Second, (*linkedPair).resume), "38s"},
		"early loss":             {stall(20*time.Second, bobFirst), "30s"},
		"late loss":              {stall(35*time.Second, bobFirst), "50s"},
		"late loss, she is told": {stall(35*time.Second, annFirst), "51s"},
		"cut": {stall(40*time.Second, func(a *linkedPair) {
			a.world.Send(a.at("bob"), &protocol.NodesUnreachable{Nodes: otherNode()})
		}), "40s"},
		"her node dies in the grace": {func(a *linkedPair, leave func()) {
			leave()
			a.wait(10*time.Second - a.world.Now.Sub(a.began))
			a.world.Crash(a.at("ann"))
			a.wait(37 * time.Second)
			a.world.Send(a.at("bob"), &protocol.NodesDied{Nodes: otherNode()})
		}, "47s"},
	}
	ways := map[string]func(*linkedPair){
		"closes":         func(a *linkedPair) { a.disconnect("ann", a.phones["ann"]) },
		"hides":          func(a *linkedPair) { a.share("ann", "", presence.None, 0) },
		"hides from bob": func(a *linkedPair) { a.share("ann", "bob", presence.None, 0) },
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			for way, leave := range ways {
				for _, metres := range []float64{500, 50_000} {
					for _, away := range []bool{false, true} {
						a := newLinkedPair(t, metres)
						a.cache.Away = away
						fault.play(a, func() { leave(a) })
						a.wait(5 * time.Minute)
						require.Equal(t, []string{fault.gone + " gone ann offline"}, a.frames, "she %s %v m away; cache away: %t", way, metres, away)
					}
				}
			}
		})
	}
}

func TestU30_AHideThatArrivedEndsWithinAMinute(t *testing.T) {
	a := newLinkedPair(t, 500)
	a.share("ann", "", presence.None, 0)
	a.stalled = true
	a.wait(5 * time.Minute)
	require.Equal(t, []string{"55s gone ann offline"}, a.frames)
}

func TestU30_SharingAgainWithinTheGraceIsNotNoticed(t *testing.T) {
	a := newLinkedPair(t, 500)
	a.share("ann", "", presence.None, 0)
	a.wait(10 * time.Second)
	a.share("ann", "", presence.Exact, 0)
	a.still("ann")
	a.wait(5 * time.Minute)
	require.Len(t, a.inspect("bob").Near, 1)
	require.NotContains(t, fmt.Sprint(a.frames), "gone")
}

func TestU30_AFriendAtRestSurvivesALossWithoutTheCache(t *testing.T) {
	for _, metres := range []float64{500, 50_000} {
		a := newLinkedPair(t, metres)
		a.cache.Away = true
		a.reconnect("bob", "ann")
		a.world.Send(a.at("bob"), &protocol.Resync{})
		a.wait(5 * time.Minute)
		require.Empty(t, a.frames)
	}
}

func TestU30_AFriendAtRestReturnsWithTheLink(t *testing.T) {
	for _, metres := range []float64{500, 50_000} {
		a := newLinkedPair(t, metres)
		a.cache.Away, a.stalled = true, true
		a.world.Send(a.at("bob"), &protocol.NodesUnreachable{Nodes: otherNode()})
		a.wait(2 * time.Minute)
		a.reconnect("bob", "ann")
		a.wait(5 * time.Minute)
		require.Equal(t, []string{"0s gone ann offline", "2m0s show ann"}, a.frames)
	}
}

// Bob's session may have begun on a node that has already given hers up.
func TestU30_AFriendWhoAnswersNoGreetingLeavesTheView(t *testing.T) {
	a := newLinkedPair(t, 500)
	a.stalled = true
	a.world.Send(a.at("bob"), &protocol.Resync{})
	a.wait(5 * time.Minute)
	require.Equal(t, []string{"45s gone ann offline"}, a.frames)
}

// The store can answer long after the loss of what followed the position.
func TestU30_APositionThatWaitedForTheStoreIsConfirmed(t *testing.T) {
	for _, m := range []actors.Message{&protocol.LinksBroke{With: otherNode()}, &protocol.NodesUnreachable{Nodes: otherNode()}} {
		a := newLinkedPair(t, 500)
		a.world.Send(a.at("bob"), &protocol.NodesDied{Nodes: otherNode()})
		a.stalled = true
		a.fix("ann", geo.Offset(point(t, 37.5, 127), 510, 0))
		a.queued[0]()
		a.world.Send(a.at("bob"), m)
		a.wait(time.Minute)
		require.Empty(t, a.inspect("bob").Near, "%T", m)
	}
}
