package reaper

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

func TestDefault_is_valid_and_faults_are_joined(t *testing.T) {
	cfg := Default()
	require.NoError(t, cfg.Validate())
	cfg.Pace, cfg.Heartbeat = 1, 0
	err := cfg.Validate()
	require.ErrorContains(t, err, "pace is 1")
	require.ErrorContains(t, err, "heartbeat is 0")
}

// Each row of the table is where its case is looked for, and each case has one.
func TestTable_has_every_case_in_its_place(t *testing.T) {
	require.Len(t, table, len(redisNames)*len(gossipNames))
	for r := range redisNames {
		for g := range gossipNames {
			got := decide(facts{redis: redis(r), gossip: gossip(g)})
			require.Equal(t, redis(r), got.Redis)
			require.Equal(t, gossip(g), got.Gossip)
			require.Same(t, &table[r*len(gossipNames)+g], got)
		}
	}
}

// R1: no row of the table lets go what is fresh, or what gossip shows alive, and
// nothing is done where nothing can be known.
func TestR1_no_case_claims_the_living(t *testing.T) {
	for _, r := range table {
		if r.Do == claim {
			require.Contains(t, []redis{stale, absent}, r.Redis)
			require.NotContains(t, []gossip{alive, suspect}, r.Gossip)
		}
		require.Equal(t, r.Redis == unreachable, r.Do == standoff, "%v, %v", r.Redis, r.Gossip)
	}
}

// Whatever the facts: R8, and no claim of the living but for a later epoch or a
// verdict that is durable.
func TestR1_R8_of_all_facts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := func(name string) bool { return rapid.Bool().Draw(t, name) }
		f := facts{
			redis: redis(rapid.IntRange(0, 3).Draw(t, "redis")), gossip: gossip(rapid.IntRange(0, 4).Draw(t, "gossip")),
			self: b("self"), later: b("later"), newcomer: b("newcomer"), buried: b("buried"), reaping: b("reaping"), noGossip: b("off"),
		}
		r := decide(f)
		switch {
		case f.self:
			require.Equal(t, spare, r.Do)
		case f.later:
			require.Equal(t, bySuperseded, r.Reason)
		case f.buried || f.reaping:
			require.Contains(t, []action{resume, hold}, r.Do)
		case f.redis == fresh || f.redis == unreachable || (!f.noGossip && (f.gossip == alive || f.gossip == suspect)):
			require.NotContains(t, []action{claim, resume}, r.Do)
		case f.noGossip && f.gossip != left && r.Do == claim:
			require.Equal(t, outlast, r.After)
			require.True(t, r.Probe)
		}
	})
}

func TestClassifyRedis(t *testing.T) {
	cfg := Default()
	for _, c := range []struct {
		age, still time.Duration
		want       redis
	}{
		{0, 0, fresh},
		{44 * time.Second, time.Hour, fresh},
		{45 * time.Second, 15 * time.Second, stale},
		{time.Hour, 14 * time.Second, fresh},        // not watched for 3H
		{-time.Hour, 59 * time.Second, fresh},       // TIME was set back…
		{-time.Hour, 60 * time.Second, stale},       // …and we saw F and 3H without a beat
		{time.Hour, 5 * time.Second, fresh},         // TIME was set ahead
		{45 * time.Second, 24 * time.Hour, stale},   // the least age
		{45*time.Second - 1, 24 * time.Hour, fresh}, // not quite
		{24 * time.Hour, 15*time.Second - 1, fresh}, // nor this
		{-time.Second, 30 * time.Second, fresh},     // a beat between TIME of the List and this
		{45 * time.Second, 15 * time.Second, stale}, // both just
		{365 * 24 * time.Hour, 365 * time.Hour, stale},
	} {
		require.Equal(t, c.want, cfg.classifyRedis(c.age, c.still), "%v %v", c.age, c.still)
	}
}

func TestClassifyGossip(t *testing.T) {
	for _, c := range []struct {
		what      string
		tally     tally
		observers int
		gone      bool
		partial   bool
		want      gossip
	}{
		{"nobody says anything", tally{}, 3, false, false, unknown},
		{"one sees it", tally{alive: 1}, 3, false, false, alive},
		{"one sees it, and the view is partial", tally{alive: 1}, 3, false, true, alive},
		{"one sees it, one saw it die", tally{alive: 1, dead: 1}, 3, false, false, suspect},
		{"one sees it, one heard its goodbye", tally{alive: 1, goodbye: 1}, 3, true, false, suspect},
		{"one of three saw it die", tally{dead: 1}, 3, false, false, unknown},
		{"two of three", tally{dead: 2}, 3, false, false, dead},
		{"two of seven", tally{dead: 2}, 7, false, false, dead},
		{"one of two", tally{dead: 1}, 2, false, false, dead},
		{"the only one", tally{dead: 1}, 1, false, false, dead},
		{"there is nobody", tally{}, 0, false, false, unknown},
		{"two, and the view is partial", tally{dead: 2}, 3, false, true, unknown},
		{"a goodbye", tally{goodbye: 1, dead: 2}, 3, false, false, left},
		{"by the registry", tally{dead: 2}, 3, true, true, left},
	} {
		require.Equal(t, c.want, classifyGossip(c.tally, c.observers, c.gone, !c.partial), c.what)
	}
}

// A death needs min(2, half) of the observers.
func TestQuorum(t *testing.T) {
	for observers, want := range []int{1, 1, 1, 2, 2, 2, 2, 2} {
		require.Equal(t, want, quorum(observers), observers)
	}
}

func TestR7_limit(t *testing.T) {
	for known, want := range map[int]int{0: 1, 1: 1, 3: 1, 5: 1, 6: 2, 9: 3, 1000: 333} {
		require.Equal(t, want, limit(known), known)
	}
}

// R7: in no W more than the limit.
func TestR7_limiter_of_any_times(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var l limiter
		var all []time.Time
		now := time.Unix(1, 0)
		known := rapid.IntRange(1, 20).Draw(t, "known")
		for range 100 {
			now = now.Add(time.Duration(rapid.IntRange(0, 30).Draw(t, "later")) * time.Second)
			if l.room(now, time.Minute, known) {
				l.begun = append(l.begun, now)
				all = append(all, now)
			}
			within := 0
			for _, at := range all {
				if now.Sub(at) < time.Minute {
					within++
				}
			}
			require.LessOrEqual(t, within, limit(known))
		}
		require.LessOrEqual(t, len(l.begun), limit(known))
	})
}

func TestSteadiness(t *testing.T) {
	a, b := registry.Life{Boot: "a"}, registry.Life{Boot: "b"}
	at := func(s int) time.Time { return time.Unix(int64(1000+s), 0) }
	var s steadiness
	note := func(sec int, lives ...registry.Life) bool {
		s.note(at(sec), time.Minute, lives)
		return s.open(at(sec), time.Minute)
	}
	require.True(t, note(0))
	require.False(t, note(1, a))
	require.False(t, note(60, a))
	require.True(t, note(61, a))
	require.False(t, note(70, a, b), "another came")
	require.False(t, note(100, a))
	require.False(t, note(129, a, b))
	s.forget(b)
	require.False(t, note(188, a), "what was claimed is no change, and the last was at 129")
	require.True(t, note(189, a))
	for sec := 200; sec < 380; sec += 20 {
		require.False(t, note(sec, a, b))
		require.False(t, note(sec+10, a), sec)
	}
	require.True(t, note(380, a, b), "it has changed for 3W")
}

// Of several observers each has one word, and the instance itself none.
func TestCount_one_word_each(t *testing.T) {
	cfg := Default()
	s := New(&cfg, nil)
	x := model.Instance{Name: "X", Epoch: 1}
	t1 := turn{State: s}
	for _, name := range []string{"A", "B", "X"} {
		sub := t1.add(model.Instance{Name: name, Epoch: 1})
		sub.row.Boot, sub.beating = registry.Boot(name), true
	}
	s.stood.Life = registry.Life{Instance: model.Instance{Name: "A", Epoch: 1}}
	s.view.On = true
	seen := func(b registry.Boot, w registry.Witness) registry.Seen {
		return registry.Seen{Life: registry.Life{Instance: x, Boot: b}, Witness: w}
	}
	n, _ := s.place(x)
	s.votes = []registry.Vote{
		{By: model.Instance{Name: "B", Epoch: 1}, Seen: []registry.Seen{seen("X", registry.Dead), seen("X", registry.Dead), seen("X", registry.Goodbye)}},
		{By: model.Instance{Name: "B", Epoch: 1}, Seen: []registry.Seen{seen("X", registry.Dead)}}, // twice
		{By: x, Seen: []registry.Seen{seen("X", registry.Alive)}},
		{By: model.Instance{Name: "Z", Epoch: 1}, Seen: []registry.Seen{seen("X", registry.Alive)}},
	}
	require.Equal(t, tally{goodbye: 1}, t1.count(t1.observers())[n])
	s.votes = s.votes[:1]
	s.votes[0].Seen = []registry.Seen{seen("other", registry.Dead)}
	require.Equal(t, tally{}, t1.count(t1.observers())[n], "the death of another process under its name")
	s.votes[0].Seen = []registry.Seen{seen("other", registry.Alive), seen("X", registry.Dead)}
	require.Equal(t, tally{alive: 1}, t1.count(t1.observers())[n], "that it lives outweighs, whoever it is")
}

func TestExpected(t *testing.T) {
	i := model.Instance{Name: "A", Epoch: 3}
	row := registry.Row{Instance: i, State: registry.Draining, Seq: 7, Beat: 5}
	require.Equal(t, registry.Claim{Token: "t", Instance: i, Expect: registry.Draining, Seq: 7}, expected("t", &row, false))
	require.Equal(t, registry.Claim{Token: "t", Instance: i, Superseded: true}, expected("t", &row, true))
	row.State = registry.Absent
	require.Equal(t, registry.Claim{Token: "t", Instance: i, Beat: 5}, expected("t", &row, false))
}

// What a sweep saw before is within what it sees again; something new is not.
func TestSketch(t *testing.T) {
	var old, again, more sketch
	for n := range 40 {
		old.add(registry.Item{Room: presence.RoomID(fmt.Sprintf("r%d", n))})
	}
	for n := range 30 {
		again.add(registry.Item{Room: presence.RoomID(fmt.Sprintf("r%d", 39-n))})
		again.add(registry.Item{Room: presence.RoomID(fmt.Sprintf("r%d", 39-n))})
	}
	require.True(t, again.within(&old), "some went, some came twice")
	more = again
	for n := range 8 {
		more.add(registry.Item{Room: "new", Peer: model.PeerID(fmt.Sprint(n))})
	}
	require.False(t, more.within(&old))
}
