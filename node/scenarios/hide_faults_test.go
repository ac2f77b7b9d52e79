package scenarios

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// sighting is a frame that names ana, and when it arrived.
type sighting struct {
	after time.Duration
	frame string
}

// sightings is a town's said. It notes the frames of friends' lists once began is set.
type sightings struct {
	mu    sync.Mutex
	began time.Time
	all   []sighting
}

func (s *sightings) Write(frame []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	kind := typeOf(string(frame))
	if listed := kind == "friends" || kind == "far"; listed && !s.began.IsZero() && strings.Contains(string(frame), `"ana"`) {
		s.all = append(s.all, sighting{time.Since(s.began), string(frame)})
	}
	return len(frame), nil
}

func (s *sightings) begin() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.began = time.Now()
}

func (s *sightings) of(kind string) (found []sighting) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, one := range s.all {
		if typeOf(one.frame) == kind {
			found = append(found, one)
		}
	}
	return found
}

// separated is ana on node 0, and her friends on node 1: ben is near, and cleo watches from afar.
type separated struct {
	*town
	seen           *sightings
	ana, ben, cleo *rawClient
}

func separate(tw *town) *separated {
	s := &separated{town: tw, seen: new(sightings)}
	tw.said = s.seen
	tw.start(farFriends).befriend("ana", "ben", "cleo")
	s.ana = tw.as("ana", 0).connect("phone").at(100)
	s.ben, s.cleo = tw.as("ben", 1).connect("phone").at(0), tw.as("cleo", 1).connect("phone").at(100_000)
	s.ben.sees("ana", 100)
	s.cleo.send(msg{"type": "far", "on": true})
	s.cleo.await("far", func(m msg) bool { return strings.Contains(fmt.Sprint(m["far"]), "ana") })
	return s
}

func (s *separated) choose(m msg) { require.Equal(s.t, "ok", s.ana.request(m)["type"]) }
func (s *separated) hide()        { s.choose(msg{"type": "share", "mode": "none"}) }
func (s *separated) closeApp()    { _ = s.ana.ws.Close(1000, "") }

// requireGone requires that ana has left both lists once and for good, within a minute.
func (s *separated) requireGone() {
	s.t.Helper()
	for _, kind := range []string{"friends", "far"} {
		seen := s.seen.of(kind)
		require.Len(s.t, seen, 1, kind)
		require.Contains(s.t, seen[0].frame, `"gone":[{"user":"ana","reason":"offline"}]`)
		require.Less(s.t, seen[0].after, time.Minute)
	}
}

func cutLink(s *separated)   { s.cluster.CutLink(0, 1) }
func partition(s *separated) { s.cluster.Partition(0) }
func stopRedis(s *separated) { s.cluster.StopRedis() }

// healAfter ends the faults between the nodes, and keeps those of again.
func healAfter(d time.Duration, again ...func(*separated)) func(*separated) {
	return func(s *separated) {
		s.wait(d)
		s.cluster.Heal()
		for _, fault := range again {
			fault(s)
		}
	}
}

func TestHidingLooksLikeClosingTheAppDuringAFault(t *testing.T) {
	t.Parallel()
	type steps = []func(*separated)
	for name, c := range map[string]struct {
		before, after steps         // she leaves
		within        time.Duration // gossip and redials are not seeded, so two runs differ by this much
	}{
		"cut link":                  {before: steps{cutLink}},
		"refused link":              {before: steps{func(s *separated) { s.cluster.RefuseLink(0, 1) }}},
		"Redis down":                {before: steps{stopRedis}},
		"Redis down and a cut link": {before: steps{stopRedis, cutLink}},
		"a link that returns early": {before: steps{cutLink}, after: steps{healAfter(15 * time.Second)}},
		"a link that returns late":  {before: steps{cutLink}, after: steps{healAfter(70 * time.Second)}},
		"partition":                 {before: steps{partition}, within: 6 * time.Second},
		"a partition that ends while Redis is down": {
			before: steps{stopRedis, partition}, after: steps{healAfter(15*time.Second, stopRedis)}, within: 15 * time.Second,
		},
		"a sign-off that is lost while Redis is down": { // or, if the nodes meet again too late, hers counts as dead
			before: steps{stopRedis, partition}, after: steps{healAfter(31*time.Second, stopRedis)}, within: 25 * time.Second,
		},
		"her node is killed": {after: steps{func(s *separated) { s.wait(5 * time.Second); s.kill(0) }}, within: 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				play := func(tw *town, leave func(*separated)) *sightings {
					s := separate(tw)
					defer s.close()
					s.ana.at(110) // the link's silence counts from its last frame
					s.ben.sees("ana", 110)
					for _, step := range c.before {
						step(s)
					}
					s.wait(time.Second)
					s.seen.begin()
					leave(s)
					for _, step := range c.after {
						step(s)
					}
					s.wait(70 * time.Second)
					s.requireGone()
					return s.seen
				}
				other := tw.another()
				closed, hidden := play(tw, (*separated).closeApp), play(other, (*separated).hide)
				for _, kind := range []string{"friends", "far"} {
					a, b := closed.of(kind)[0], hidden.of(kind)[0]
					t.Log(kind, a.after, b.after)
					require.Equal(t, a.frame, b.frame)
					require.InDelta(t, a.after, b.after, float64(c.within+200*time.Millisecond))
				}
			})
		})
	}
}

func TestEveryRestrictionTakesEffectBehindACutLink(t *testing.T) {
	t.Parallel()
	for name, choice := range map[string]func(now time.Time) msg{
		"area":     func(time.Time) msg { return msg{"type": "share", "user": "ben", "mode": "area"} },
		"block":    func(time.Time) msg { return msg{"type": "friend", "op": "block", "user": "ben"} },
		"unfriend": func(time.Time) msg { return msg{"type": "friend", "op": "remove", "user": "ben"} },
		"a share ends": func(now time.Time) msg {
			return msg{"type": "share", "user": "ben", "mode": "exact", "until": now.Add(5 * time.Second).UnixMilli(), "then": "none"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				s := separate(tw)
				stopRedis(s)
				cutLink(s)
				s.ana.at(150) // waits for the link
				s.choose(choice(tw.now.now()))
				tw.wait(time.Minute)
				require.True(t, s.ben.sawGone())

				tw.heal()
				tw.wait(20 * time.Second)
				require.False(t, s.ben.saw("ana", 150), "an old position is not delivered")
			})
		})
	}
}

func TestFriendsAtRestStayWithoutRedisAndReturnWithTheLink(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		s := separate(tw)
		tw.wait(time.Second)
		s.seen.begin()
		stopRedis(s)
		tw.wait(2 * time.Minute)
		require.Empty(t, s.seen.of("friends"))
		require.Empty(t, s.seen.of("far"))

		cutLink(s)
		tw.wait(time.Minute)
		s.ben.unreadFrames()
		healAfter(0, stopRedis)(s)
		s.ben.sees("ana", 100)
		tw.wait(time.Minute)
		require.Len(t, s.seen.of("friends"), 2, "she leaves, and returns")
		require.Len(t, s.seen.of("far"), 2)
	})
}

// A room's owner is the node of its first peer.
func TestAHideReachesRoomsAndLinksDuringAFault(t *testing.T) {
	t.Parallel()
	redisLong := func(s *separated) {
		stopRedis(s)
		s.wait(45 * time.Second) // rooms pause
	}
	for name, faults := range map[string][]func(*separated){
		"cut link": {cutLink}, "partition": {partition}, "Redis down": {redisLong}, "Redis down and a cut link": {redisLong, cutLink},
	} {
		for _, owner := range []string{"ana", "ben"} {
			t.Run(name+" in the room of "+owner, func(t *testing.T) {
				onNodes(t, 3, func(t *testing.T, tw *town) {
					s := separate(tw)
					first, second := s.ana, s.ben
					if owner == "ben" {
						first, second = second, first
					}
					first.do("create", msg{"room": "trip", "open": true})
					tw.wait(time.Second)
					second.do("join", msg{"room": "trip"})
					link := tw.as("ana", 0).createLink(nil)
					tw.wait(time.Second)
					s.ana.fix(1<<52, 52.5, 13.4)
					s.ben.seesPeer("ana", 52.5)
					viewer := tw.holder("", 1).follows(link, 52.5)

					for _, fault := range faults {
						fault(s)
					}
					require.NotContains(t, fmt.Sprint(s.ben.unreadFrames(), viewer.unreadFrames()), `"hidden":true`)
					s.hide()
					tw.wait(time.Minute)
					const withdrawn = `"user":"ana","hidden":true|"event":"left".*"user":"ana"`
					require.Regexp(t, withdrawn, strings.Join(s.ben.unreadFrames(), "\n"))
					require.Regexp(t, withdrawn, strings.Join(viewer.unreadFrames(), "\n"))
				})
			})
		}
	}
}

// Bob's node never learns of ann's new home, so it cannot tell that she is out of its reach.
func TestHide_AfterAMoveBehindABrokenLinkEndsWithTheLinkOrThePosition(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*town){
		"the link returns":       func(tw *town) { tw.heal(); tw.wait(time.Minute) },
		"the position turns old": func(tw *town) { tw.later(9 * time.Minute); tw.wait(time.Minute) },
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				tw.start(defaultPresence).befriend("ann", "bob")
				bob, phone := tw.as("bob", 2).connect("phone").at(100), tw.as("ann", 0).connect("phone").at(0)
				tw.wait(time.Second)
				phone.hangUp()
				tw.wait(2 * time.Second)
				require.Contains(t, strings.Join(bob.takeUnread(), "\n"), `"user":"ann"`)

				tw.cluster.RefuseLink(1, 2)
				phone = tw.as("ann", 1).connect("phone")
				require.Equal(t, "ok", phone.request(msg{"type": "share", "mode": "none"})["type"])
				phone.at(300)
				tw.wait(70 * time.Second)
				end(tw)

				frames := strings.Join(bob.takeUnread(), "\n")
				require.Contains(t, frames, `"gone":[{"user":"ann"`)
				require.NotContains(t, frames, `"near":[{`)
			})
		})
	}
}

// Her first node cannot announce the hide. The second one can, shortly before the link is given up.
func TestHide_BehindACutLinkIsNotDelayedByAMove(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*separated){
		"her session moves":     func(s *separated) { s.wait(35 * time.Second) },
		"her session has ended": func(s *separated) { s.closeApp(); s.wait(35 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(_ *testing.T, tw *town) {
				s := separate(tw)
				s.ana.at(110)
				s.ben.sees("ana", 110)
				cutLink(s)
				s.wait(time.Second)
				s.seen.begin()
				s.hide()
				meanwhile(s)
				s.as("ana", 2).connect("phone").at(120)
				s.wait(70 * time.Second)
				s.requireGone()
			})
		})
	}
}
