package reaper_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// The failure scenarios that are about the reaper, as
// far as one of them alone can show. S1, S3, S19, S21, S23, S25 and S27 are in
// testdata.

var (
	a1 = model.Instance{Name: "A", Epoch: 1}
	a2 = model.Instance{Name: "A", Epoch: 2}
	b1 = model.Instance{Name: "B", Epoch: 1}
	c1 = model.Instance{Name: "C", Epoch: 1}
)

// three is A, B and C, all well, B leads; A has two rooms with six peers.
func three(t *testing.T) *rig {
	m := newModel()
	for _, i := range []model.Instance{a1, b1, c1} {
		m.node(i)
	}
	m.fill(t, a1, "2", "3")
	m.begin()
	m.run(30 * time.Second)
	require.True(t, m.snapshot().Leading)
	m.events = nil
	return m
}

// die lets an instance end without a word; gossip notices.
func (m *rig) die(i model.Instance) {
	m.beats[i] = false
	m.gossip[i] = registry.Dead
}

// destroyed is when the first destructive event was; zero = there was none.
func (m *rig) destroyed() time.Duration {
	for _, e := range m.events {
		if strings.HasPrefix(e.what, "claim") || strings.HasPrefix(e.what, "reap") || strings.HasPrefix(e.what, "finish") {
			return e.at.Sub(start)
		}
	}
	return 0
}

// left is how many keys name i.
func (m *rig) left(i model.Instance) int {
	n := len(m.index[i])
	for _, r := range m.rooms {
		if r.Owner == i {
			n++
		}
	}
	for _, owner := range m.peers {
		if owner == i {
			n++
		}
	}
	if m.rows[i] != nil {
		n++
	}
	return n
}

func TestS5_a_restart_supersedes_at_once(t *testing.T) {
	m := three(t)
	m.beats[a1] = false
	m.run(3 * time.Second)
	m.node(a2)
	m.rows[a1].State, m.rows[a1].Latest = registry.Absent, 2
	m.run(time.Second)
	m.put(a2, registry.Item{Room: "r3"})
	m.run(4 * time.Second)
	require.Zero(t, m.left(a1), "8 s after its death")
	m.run(200 * time.Second)
	require.Equal(t, 3, m.left(a2), "r3, its entry, and itself")
}

func TestS9_gossip_cut_is_no_death(t *testing.T) {
	for what, cut := range map[string]func(m *rig, w registry.Witness){
		"C is cut off": func(m *rig, w registry.Witness) { m.gossip[c1] = w },
		"we are": func(m *rig, w registry.Witness) {
			m.mine[a1], m.mine[c1] = w, w
			m.deaf = true
		},
	} {
		m := three(t)
		for _, w := range []registry.Witness{registry.Dead, registry.Unseen} {
			cut(m, w)
			m.run(60 * time.Second)
		}
		require.Zero(t, m.destroyed(), what)
		require.False(t, m.snapshot().Complete, what)
		require.Contains(t, fmt.Sprint(m.events), "join C:7946", what)
		clear(m.mine)
		clear(m.gossip)
		m.deaf = false
		m.run(15 * time.Second)
		require.True(t, m.snapshot().Complete, what)
		m.run(300 * time.Second)
		require.Zero(t, m.destroyed(), what)
	}
}

func TestS11_Redis_away_for_minutes(t *testing.T) {
	m := three(t)
	m.die(a1)
	m.broken["all"] = true
	m.run(7 * time.Minute)
	back := m.now
	require.False(t, m.snapshot().Leading, "trust has ended")
	delete(m.broken, "all")
	m.run(10 * time.Minute)
	require.Zero(t, m.left(a1))
	require.Greater(t, start.Add(m.destroyed()).Sub(back), m.cfg.Grace+m.cfg.Confirm, "G, and then two looks W apart")
}

func TestS15_a_frozen_instance_is_purged_in_time(t *testing.T) {
	m := three(t)
	m.die(a1)
	m.run(150 * time.Second)
	at := m.destroyed() - 30*time.Second
	require.GreaterOrEqual(t, at, 105*time.Second)
	require.LessOrEqual(t, at, 125*time.Second)
	require.Zero(t, m.left(a1))
}

// R5: whatever the time of day is, here or in Redis, and however it jumps.
func TestS17_clocks_decide_nothing(t *testing.T) {
	for _, skew := range []time.Duration{-time.Hour, -2 * time.Minute, 2 * time.Minute, time.Hour} {
		m := three(t)
		m.server += skew
		m.run(10 * time.Minute)
		for range 20 {
			m.server -= skew
			m.run(17 * time.Second)
			m.server += skew
			m.run(2 * time.Minute)
		}
		require.Zero(t, m.destroyed(), skew)
	}
}

func TestS37_many_that_look_dead_and_answer_are_left(t *testing.T) {
	m := newModel()
	var all []model.Instance
	for _, name := range []string{"A", "B", "C", "D", "E"} {
		all = append(all, model.Instance{Name: name, Epoch: 1})
		m.node(all[len(all)-1])
	}
	m.begin()
	m.run(30 * time.Second)
	for _, i := range all {
		if i != m.self {
			m.die(i)
			m.answers[i] = true
		}
	}
	m.run(20 * time.Minute)
	require.Zero(t, m.destroyed())
	clear(m.answers)
	m.run(10 * time.Minute)
	for _, i := range all {
		if i != m.self {
			require.Zero(t, m.left(i), i)
		}
	}
}

// R9: whoever takes over after any command ends with the same keys.
func TestS39_crash_after_every_command(t *testing.T) {
	after := func(k int) (commands int, m *rig) {
		m = three(t)
		m.die(a1)
		m.run(100 * time.Second) // the claim is due 125 s after its death
		m.crash = m.commands + k
		m.run(60 * time.Second)
		if m.crashed() {
			m.core = reaper.New(&m.cfg, rand.New(rand.NewPCG(uint64(k), 3)))
			m.self, m.lease, m.crash = c1, "", 0
			m.beats[b1] = true
			m.begin()
		}
		m.run(5 * time.Minute)
		return m.commands, m
	}
	_, whole := after(1 << 30)
	for k := 1; k < 200; k += 1 + k/60 {
		_, m := after(k)
		require.Zero(t, m.left(a1), k)
		require.Equal(t, len(whole.rooms), len(m.rooms), k)
		require.Equal(t, len(whole.peers), len(m.peers), k)
		require.NotNil(t, m.rows[b1], k)
		require.NotNil(t, m.rows[c1], k)
	}
}

// R11: 2 000 rooms and 50 000 peers in a minute, in pages, and others' commands
// come through: no more than Pace a heartbeat for the purge.
func TestS41_a_large_instance(t *testing.T) {
	m := three(t)
	m.fill(t, a1, "2000", "25")
	m.die(a1)
	for m.destroyed() == 0 {
		m.run(time.Second)
	}
	claimed := m.now
	for m.left(a1) > 0 && m.now.Sub(claimed) < 2*time.Minute {
		before := m.commands
		m.run(5 * time.Second)
		require.LessOrEqual(t, m.commands-before, 2*m.cfg.Pace+20)
	}
	require.LessOrEqual(t, m.now.Sub(claimed), time.Minute)
	require.LessOrEqual(t, m.touched, registry.MaxPage)
}

// A superseded instance does not wait for a large one.
func TestS5_S41_superseded_goes_first(t *testing.T) {
	m := three(t)
	m.fill(t, a1, "2000", "25")
	m.die(a1)
	for m.destroyed() == 0 {
		m.run(time.Second)
	}
	m.fill(t, c1, "3", "3")
	c2 := model.Instance{Name: "C", Epoch: 2}
	m.node(c2)
	m.beats[c1] = false
	m.rows[c1].State, m.rows[c1].Latest = registry.Absent, 2
	m.run(5 * time.Second)
	require.Zero(t, m.left(c1))
	require.NotZero(t, m.left(a1))
	m.run(time.Minute)
	require.Zero(t, m.left(a1))
}

func TestS43_one_lost_beat_or_probe_is_nothing(t *testing.T) {
	m := three(t)
	for range 20 {
		m.beats[a1] = false
		m.run(8 * time.Second)
		m.beats[a1] = true
		m.run(60 * time.Second)
	}
	require.Zero(t, m.destroyed())
	m.die(a1)
	m.run(90 * time.Second)
	m.answers[a1] = true // one probe of many is answered
	m.run(5 * time.Second)
	m.answers[a1] = false
	m.run(55 * time.Second)
	require.Zero(t, m.destroyed(), "its death is tested anew")
	m.run(10 * time.Second)
	require.Zero(t, m.left(a1))
}

// R12: a leader that lags skips the cycle.
func TestS45_a_leader_that_lags_does_not_judge(t *testing.T) {
	m := three(t)
	m.die(a1)
	m.run(100 * time.Second)
	for range 12 {
		m.now = m.now.Add(11 * time.Second) // no Tick meanwhile: it came so late
		for i, beats := range m.beats {
			if beats {
				m.beat(i)
			}
		}
		m.step(&actors.Tick{})
		require.Contains(t, m.snapshot().Closed, "health")
	}
	require.Zero(t, m.destroyed())
	m.run(100 * time.Second)
	require.Zero(t, m.left(a1))
}

// R4: an error of any command is never "absent".
func TestS53_errors_are_not_absence(t *testing.T) {
	for _, c := range []string{"List", "Look", "Publish", "Votes", "Sweep", "LookRooms", "ScanPeers", "ScanIndex", "Buried", "Probe", "Mend", "Bury"} {
		m := three(t)
		m.fill(t, b1, "1", "1")
		for range 5 {
			m.broken[c] = true
			m.run(70 * time.Second)
			delete(m.broken, c)
			m.run(70 * time.Second)
		}
		require.Zero(t, m.destroyed(), c)
		require.Equal(t, 9+8, m.left(a1), c)
	}
}

// A probe of which nobody says how it went proves nothing.
func TestS53_a_failing_prober_is_no_failing_probe(t *testing.T) {
	m := three(t)
	m.broken["Probe"] = true
	m.die(a1)
	m.run(20 * time.Minute)
	require.Zero(t, m.destroyed())
}

// R6: where gossip knows nothing, no probe may be answered through U. Before the
// first that failed nobody knows.
func TestR6_probes_must_fail_through_U(t *testing.T) {
	m := three(t)
	m.beats[a1], m.gossip[a1] = false, registry.Unseen
	m.broken["Probe"] = true
	m.run(340 * time.Second)
	delete(m.broken, "Probe")
	m.run(m.cfg.Unknown - 10*time.Second)
	require.Zero(t, m.destroyed())
	m.run(20 * time.Second)
	require.Zero(t, m.left(a1))
}

// A purge that gets nowhere does not spin.
func TestR9_a_lost_tombstone(t *testing.T) {
	m := three(t)
	m.die(a1)
	m.broken["ScanIndex"] = true
	for m.destroyed() == 0 {
		m.run(time.Second)
	}
	m.run(5 * time.Second)
	delete(m.broken, "ScanIndex")
	delete(m.graves, a1)
	before := m.ops["Reap"]
	m.run(50 * time.Second)
	require.LessOrEqual(t, m.ops["Reap"]-before, 11, "one a cycle")
	require.NotZero(t, m.snapshot().Counts.Alarms["stuck"])
	m.graves[a1] = true
	m.run(10 * time.Second)
	require.Zero(t, m.left(a1))
}

// A sweep that fails for ever is let go until the next is due.
func TestR10_a_sweep_that_fails(t *testing.T) {
	m := three(t)
	m.run(30 * time.Second)
	was := m.snapshot().Counts
	m.broken["Mend"] = true
	m.run(10 * time.Minute)
	is := m.snapshot().Counts
	require.Less(t, is.Failed-was.Failed, (is.Cycles-was.Cycles)/2)
	require.NotZero(t, is.Alarms["stuck"])
}

// R13: gossip shows what Redis never heard of, without end.
func TestR13_deaths_are_forgotten(t *testing.T) {
	m := three(t)
	for n := range 500 {
		m.gossip[model.Instance{Name: fmt.Sprint("x", n), Epoch: 1}] = registry.Dead
	}
	m.run(time.Minute)
	require.Len(t, m.snapshot().Instances, 3)
	require.Zero(t, m.destroyed())
}

// R14: another life begins with nothing, and without the lease of the old.
func TestR14_a_new_life_begins_anew(t *testing.T) {
	m := three(t)
	m.die(a1)
	m.run(100 * time.Second)
	m.self = model.Instance{Name: "B", Epoch: 2}
	m.node(m.self)
	m.rows[b1].State, m.rows[b1].Latest, m.beats[b1] = registry.Absent, 2, false
	m.stand(registry.Serving, false)
	require.False(t, m.snapshot().Leading)
	m.lease = "" // an older epoch's
	m.run(10 * time.Second)
	require.True(t, m.snapshot().Leading)
	require.Zero(t, m.left(b1), "what the old life left")
	require.NotZero(t, m.left(a1), "the new one has seen nothing of its death")
	m.run(200 * time.Second)
	require.Zero(t, m.left(a1))
}

// What fails for ever stops neither the purge of others nor the cycles.
func TestR9_a_poisoned_purge_and_sweep_let_others_go_on(t *testing.T) {
	m := three(t)
	for _, name := range []string{"D", "E", "F", "G", "H", "I", "J", "K"} {
		m.node(model.Instance{Name: name, Epoch: 1})
	}
	d1, e1 := model.Instance{Name: "D", Epoch: 1}, model.Instance{Name: "E", Epoch: 1}
	m.fill(t, d1, "1", "1")
	m.fill(t, e1, "1", "1")
	m.poison = d1
	m.run(30 * time.Second)
	m.die(d1)
	m.die(e1)
	m.broken["Mend"] = true
	m.run(5 * time.Minute)
	require.Zero(t, m.left(e1))
	require.NotZero(t, m.left(d1))
	require.NotZero(t, m.snapshot().Counts.Alarms["stuck"])
	m.poison = model.Instance{}
	m.run(time.Minute)
	require.Zero(t, m.left(d1))
}

func TestInspect_says_what_goes_on(t *testing.T) {
	m := three(t)
	s := m.snapshot()
	require.Equal(t, b1, s.Instance)
	require.Equal(t, m.lease, s.Holder)
	require.Equal(t, start.Add(m.cfg.Trust()+30*time.Second), s.Trust)
	require.Empty(t, s.Closed)
	require.Len(t, s.Instances, 3)
	require.Equal(t, reaper.Cell{Redis: "fresh", Gossip: "alive", Instances: 3}, s.Matrix[0])
	require.Equal(t, m.now, s.Good)
	require.EqualValues(t, 1, s.Counts.Gained)
	require.EqualValues(t, 7, s.Counts.Cycles)
	m.die(a1)
	m.broken["Finish"] = true
	for m.destroyed() == 0 {
		m.run(time.Second)
	}
	s = m.snapshot()
	require.Equal(t, &reaper.Job{Instance: a1, Step: "finish", Reason: "stale"}, s.Job)
	require.Equal(t, 1, s.Waiting)
	require.EqualValues(t, 2, s.Counts.Rooms)
	require.EqualValues(t, 6, s.Counts.Peers)
	require.NotZero(t, s.Counts.Failed)
	require.Contains(t, s.Closed, "error")
}
