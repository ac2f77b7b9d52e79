package worldtest_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/presence"
)

// crowd is people who meet strangers, some of them, and what each has done.
type crowd struct {
	t      *testing.T
	w      *worldtest.World
	rng    *rand.Rand
	rules  *model.Strangers
	middle geo.Point
	people []*passer
	rev    uint64
}

type passer struct {
	id      presence.UserID
	at      geo.Point
	meeting model.Meeting
	ghost   bool
	friends []presence.UserID
	blocks  map[presence.UserID]bool
	told    geo.Point // the cell that they have said last
	seq     uint64
}

func newCrowd(t *testing.T, seed uint64) *crowd {
	rules, err := model.NewStrangers(2000, time.Minute, time.Hour, 3, 1000, make([]byte, model.StrangerKeySize))
	require.NoError(t, err)
	c := &crowd{t: t, w: worldtest.NewWorld(seed, time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)), rules: rules}
	c.rng = c.w.Rand
	c.middle, err = geo.FromDegrees([]float64{0, 37.5, 65.7, 80, 84.3, 89.99}[c.rng.IntN(6)], []float64{0, 127, 179.999}[c.rng.IntN(3)])
	require.NoError(t, err)
	cfg := user.Default()
	cfg.Strangers, cfg.StaleAfter = rules, 24*time.Hour
	c.w.Loader, c.w.Permit = c, c.permit
	c.w.Factory = func(to actors.Address, now time.Time) actors.Core {
		switch to.Kind {
		case protocol.CellKind:
			return cell.New(rules, geo.Cell(to.ID), now)
		case protocol.MirrorKind:
			return cell.NewMirror(rules)
		}
		return user.New(&cfg, presence.UserID(to.ID), model.Session(now.UnixMicro()))
	}
	c.w.Watch = func(_ actors.Address, e *actors.Effect) {
		if m, ok := e.Message.(*protocol.Appear); ok {
			c.people[m.User-1].told = m.At
		}
	}
	for i := range 20 + c.rng.IntN(40) {
		c.people = append(c.people, &passer{id: presence.UserID(i + 1), blocks: map[presence.UserID]bool{}})
	}
	for _, a := range c.people {
		if b := c.people[c.rng.IntN(len(c.people))]; a != b && !slices.Contains(a.friends, b.id) {
			a.friends, b.friends = append(a.friends, b.id), append(b.friends, a.id)
		}
	}
	for _, p := range c.people {
		slices.Sort(p.friends)
		p.at = c.somewhere()
		c.enter(p)
	}
	return c
}

func (c *crowd) somewhere() geo.Point {
	return geo.Offset(c.middle, c.rng.Float64()*3000, c.rng.Float64()*360)
}

// LoadFriends implements worldtest.Loader.
func (c *crowd) LoadFriends(id presence.UserID) *protocol.FriendsLoaded {
	p := c.people[id-1]
	m := &protocol.FriendsLoaded{Self: presence.PublicID(fmt.Sprint("p", id)), All: model.Share{Mode: presence.Exact}, AllRev: c.rev, AsOf: c.rev, Meeting: p.meeting}
	if p.ghost {
		m.All.Mode = presence.None
	}
	for _, f := range p.friends {
		m.Friends = append(m.Friends, model.Friendship{Friend: f, Mine: model.Share{Mode: presence.Exact}})
	}
	return m
}

// LoadFriend implements worldtest.Loader.
func (c *crowd) LoadFriend(id, friend presence.UserID) *protocol.FriendLoaded {
	return &protocol.FriendLoaded{Friendship: model.Friendship{Friend: friend, Mine: model.Share{Mode: presence.Exact}}, Friends: slices.Contains(c.people[id-1].friends, friend)}
}

func (c *crowd) permit(id presence.UserID, p *protocol.Permitting) *protocol.Permitted {
	m := &protocol.Permitted{From: p.From}
	for _, other := range c.people {
		if c.apart(c.people[id-1], other) {
			m.Apart = append(m.Apart, other.id)
		}
	}
	return m
}

func (c *crowd) apart(a, b *passer) bool {
	return slices.Contains(a.friends, b.id) || a.blocks[b.id] || b.blocks[a.id]
}

// enter begins a session of p.
func (c *crowd) enter(p *passer) {
	c.w.Start(protocol.User(p.id), &protocol.Attach{Conn: model.ConnID(p.id), Device: "phone"})
	c.report(p)
}

func (c *crowd) report(p *passer) {
	p.seq++
	now := presence.Millis(c.w.Now.UnixMilli())
	fix := model.Fix{Seq: p.seq, TS: now, At: p.at, Accuracy: presence.Unset(), Speed: presence.Unset(), Heading: presence.Unset(), Battery: presence.Unset()}
	c.w.Send(protocol.User(p.id), user.NewReport(&model.Batch{User: p.id, Device: "phone", Conn: model.ConnID(p.id), Fixes: []model.Fix{fix}, Received: presence.Micros(now * 1000)}))
}

// happen has somebody do something, or something of the node end.
func (c *crowd) happen() {
	p := c.people[c.rng.IntN(len(c.people))]
	to := protocol.User(p.id)
	switch c.rng.IntN(10) {
	case 0:
		p.meeting.Until = 0
		if p.id%2 == 0 { // at another node, whose message is lost
			c.w.After(time.Minute, func() { c.w.Send(to, &protocol.Resync{}) })
			return
		}
		c.w.Send(to, &protocol.SeeStrangers{Meeting: p.meeting})
	case 1, 2, 3, 4:
		p.meeting = model.Meeting{Until: presence.Millis(c.w.Now.Add(48 * time.Hour).UnixMilli()), Name: fmt.Sprint(c.rng.IntN(3))}
		c.w.Send(to, &protocol.SeeStrangers{Meeting: p.meeting})
	case 5:
		p.at = c.somewhere()
	case 6:
		p.ghost = !p.ghost
		c.rev++
		mode := presence.Exact
		if p.ghost {
			mode = presence.None
		}
		c.w.Send(to, &protocol.ShareChanged{Share: model.Share{Mode: mode}, Rev: c.rev})
	case 7:
		if other := c.people[c.rng.IntN(len(c.people))]; other != p && !slices.Contains(p.friends, other.id) {
			p.blocks[other.id] = !p.blocks[other.id]
			c.w.Send(to, &protocol.Estranged{Mine: true})
			c.w.Send(protocol.User(other.id), &protocol.Estranged{})
		}
	case 8:
		c.w.Crash(to)
		c.enter(p)
	case 9:
		c.w.Crash(protocol.Mirror, protocol.Cell(c.rules.Cells.At(p.at)))
	}
}

// sees is whom the policy shows to p, by the told cells of all.
func (c *crowd) sees(p *passer) map[presence.UserID]model.Bucket {
	all := map[presence.UserID]model.Bucket{}
	if p.meeting.Until == 0 || p.ghost {
		return all
	}
	near := map[geo.Point][]presence.UserID{}
	for _, other := range c.people {
		if other.meeting.Until == 0 || other.ghost || other != p && c.apart(p, other) {
			continue
		}
		near[other.told] = append(near[other.told], other.id)
	}
	for at, there := range near {
		if bucket, ok := c.rules.Apart(p.told, at); ok && len(there) >= c.rules.MinPeople {
			for _, id := range there {
				all[id] = bucket
			}
		}
	}
	delete(all, p.id)
	return all
}

// At rest everybody whom the policy shows is seen, and nobody else, whatever was lost or
// began anew (C4).
func TestC4_StrangersSeeWhomThePolicyShows(t *testing.T) {
	worlds := uint64(40)
	if s := os.Getenv("KITH_WORLDS"); s != "" {
		var err error
		worlds, err = strconv.ParseUint(s, 10, 32)
		require.NoError(t, err, "KITH_WORLDS is a number of worlds")
	}
	seen := 0
	first, err := strconv.ParseUint(cmp.Or(os.Getenv("KITH_SEED"), "0"), 10, 64)
	require.NoError(t, err, "KITH_SEED is a number")
	for seed := first; seed < first+worlds; seed++ {
		c := newCrowd(t, seed)
		for range 3 {
			c.w.Faults = actorstest.Faults{Delay: 3 * time.Second, Reorder: true, Duplicate: .1, Drop: .1}
			for range 40 {
				c.happen()
				c.w.RunFor(time.Duration(c.rng.IntN(10_000)) * time.Millisecond)
			}
			c.w.Faults = actorstest.Faults{}
			for range 8 { // what was lost is said again, and the told cell follows who has moved
				for _, p := range c.people {
					c.report(p)
				}
				c.w.RunFor(time.Minute)
			}
			for _, p := range c.people {
				state := c.w.Ask(protocol.User(p.id), func(ask actors.Ask) actors.Message { return &protocol.Inspect{Ask: ask} }).(user.Snapshot)
				is := map[presence.UserID]model.Bucket{}
				if state.Strangers != nil {
					for _, s := range state.Strangers.Near {
						is[s.User] = s.Bucket
					}
				}
				require.Equal(t, c.sees(p), is, "world %d, user %d", seed, p.id)
				seen += len(is)
			}
		}
	}
	require.Greater(t, seen, int(worlds)*50, "the worlds are too empty to prove anything")
}
