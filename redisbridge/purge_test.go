package redisbridge

import (
	"context"
	"maps"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

const beatEvery = 50 * time.Millisecond

// purgedRooms and purgedPeers are what the dead instance has: as many as S41 says in
// `make soak`, fewer else. fill wants multiples of 500.
var purgedRooms, purgedPeers = func() (rooms, peers int) {
	if os.Getenv("KITH_SOAK") != "" {
		return 2_000, 50_000
	}
	return 500, 2_500
}()

// TestRB5_a_large_instance_is_purged_in_small_steps is scenario S41. The server's
// log has the time that passed, and a machine that is busy with something else
// holds up any command now and then. A command that is slow by itself is slow each
// time: so of those said thousands of times, one in 25 may be in the log,
// and of the others none in each of three purges.
func TestRB5_a_large_instance_is_purged_in_small_steps(t *testing.T) {
	p := launch(t, "--slowlog-log-slower-than", "10000", "--slowlog-max-len", "2000")
	var always map[string]bool
	for round := 1; round <= 3; round++ {
		slow := purge(t, p, round)
		rare, often := map[string]bool{}, 0
		for name, n := range slow {
			switch name {
			case "reap_peer", "reap_room", "beat":
				often += n
			default:
				rare[name] = round == 1 || always[name]
			}
		}
		maps.DeleteFunc(rare, func(_ string, each bool) bool { return !each })
		always = rare
		require.Less(t, often, purgedPeers/25, "commands over 10 ms: %v", slow)
		if len(slow) == 0 || len(always) == 0 && round > 1 {
			return
		}
	}
	require.Empty(t, always, "commands over 10 ms, each time")
}

// purge fills a stage, kills its owner, and purges it as the reaper does. It
// returns what the server calls slow, with how often: scripts, and what else a
// client may send. What a script calls is in the script.
func purge(t *testing.T, p *process, round int) map[string]int {
	t.Helper()
	ctx, raw := context.Background(), p.raw(t)
	b := open(t, p.url(), unhurried)
	dead, leader := born(t, b, "dead"), born(t, b, "leader")
	began := time.Now()
	fill(t, b, dead)
	filled := time.Since(began)
	require.NoError(t, raw.SlowLogReset(ctx).Err())

	beats := startBeats(t, p, b.options.Stage)
	began = time.Now()
	tok := registry.Token(leader.String() + ":1")
	require.Equal(t, registry.OK, must[registry.Done](t, b, registry.Acquire{Life: leader, Token: tok}).Code)
	require.Equal(t, registry.OK, must[registry.Done](t, b, registry.Claim{Token: tok, Instance: dead.Instance, Expect: registry.Live}).Code)
	worst := time.Duration(0)
	commands := 0
	timed := func(c registry.Command) registry.Reply {
		commands++
		start := time.Now()
		r := must[registry.Reply](t, b, c)
		worst = max(worst, time.Since(start))
		return r
	}
	counts := map[bool]int{}
	for _, peers := range []bool{true, false} {
		for found := true; found; { // a pass in which nothing is found is the last
			found = false
			for from := registry.Cursor(""); ; {
				page := timed(registry.ScanIndex{Instance: dead.Instance, Peers: peers, From: from}).(registry.Page)
				if len(page.Items) > 0 { // a page may be empty and not the last
					found = true
					counts[peers] += reapAll(timed, tok, dead, page)
				}
				if from = page.Next; from == "" {
					break
				}
			}
		}
	}
	require.Equal(t, registry.OK, must[registry.Done](t, b, registry.Finish{Token: tok, Instance: dead.Instance}).Code)
	took := time.Since(began)
	late, answered := beats()

	require.Equal(t, map[bool]int{true: purgedPeers, false: purgedRooms}, counts)
	require.Less(t, took, time.Minute)
	require.Less(t, late, registry.Default().Heartbeat, "a beat is late by a whole heartbeat")
	logged, err := raw.SlowLogGet(ctx, 2000).Result()
	require.NoError(t, err)
	slow := map[string]int{}
	for _, entry := range logged {
		if name := b.nameOf(entry.Args); name != "" {
			slow[name]++
		}
	}
	t.Logf("round %d: filled in %v; purged %d rooms and %d peers in %v with %d commands, the longest %v; %d beats of another instance, the latest acknowledged %v after its time; slow by the server's log: %v",
		round, filled.Round(time.Millisecond), counts[false], counts[true], took.Round(time.Millisecond), commands, worst.Round(time.Microsecond),
		answered, late.Round(time.Microsecond), slow)
	// What is left is of the living: no key names the dead one but its tombstone.
	require.EqualValues(t, purgedPeers, raw.XLen(ctx, b.keys.left()).Val())
	for _, k := range (subject{b, t, raw, pass}).every() {
		require.NotContains(t, k, dead.String())
		require.NotContains(t, k, "room")
	}
	return slow
}

// reapAll reaps a page, and returns how many rows that deleted.
func reapAll(do func(registry.Command) registry.Reply, tok registry.Token, dead registry.Life, page registry.Page) int {
	items := make([]registry.Item, len(page.Items))
	for i := range items {
		items[i] = page.Items[i].Item
	}
	deleted := 0
	for _, c := range do(registry.Reap{Token: tok, Instance: dead.Instance, Items: items}).(registry.Codes).Codes {
		if c == registry.OK {
			deleted++
		}
	}
	return deleted
}

// nameOf says what an entry of the slow log is; "" = called by a script.
func (b *bridge) nameOf(args []string) string {
	switch name := strings.ToLower(args[0]); name {
	case "evalsha", "eval":
		for _, s := range b.scripts {
			if s.hash == args[1] || s.source == args[1] {
				return s.name
			}
		}
		return name
	case "sscan", "scan", "xrange", "info":
		return name
	}
	return ""
}

// fill makes the rooms and peers of an instance, with the scripts that make them
// one by one.
func fill(t *testing.T, b *bridge, of registry.Life) {
	t.Helper()
	ctx := context.Background()
	node, err := b.client.server(ctx)
	require.NoError(t, err)
	s := &server{redis: node, scripts: b.scripts, deadline: 10 * time.Second}
	k := b.keys
	room := func(i int) presence.RoomID { return presence.RoomID("r" + strconv.Itoa(i)) }
	var calls []call
	flush := func() {
		replies, err := s.runAll(ctx, calls, nil)
		require.NoError(t, err)
		require.Len(t, replies, len(calls))
		for _, r := range replies {
			require.Equal(t, "ok", r[0])
		}
		calls = nil
	}
	for i := range purgedRooms {
		calls = append(calls, call{"pin", []string{
			k.registry(of.Name), k.tombstones(), k.instances(), k.room(room(i)), k.pin(room(i)), k.roomsOf(of.Instance),
			b.registryOf(model.Instance{}), k.roomsOf(model.Instance{}), k.epoch(),
		}, append(life(of), "", "0", 35_000, "meta", 90_000, string(room(i)), 0)})
		if len(calls) == 500 {
			flush()
		}
	}
	for i := range purgedPeers {
		in, peer := room(i%purgedRooms), "p"+strconv.Itoa(i)
		none := k.peersOf(model.Instance{})
		calls = append(calls, call{"upsert_peer", []string{
			k.registry(of.Name), k.tombstones(), k.room(in), k.peers(in), k.guests(in), k.guestState(in),
			k.peersOf(of.Instance), none, none,
		}, append(life(of), string(in), peer, "g"+strconv.Itoa(i), 1, "data", "", "", uint64(math.MaxUint64))})
		if len(calls) == 500 {
			flush()
		}
	}
}

// startBeats lets another process's instance beat. The function it returns ends
// that, and says how late the latest acknowledgement was, and how many there were.
func startBeats(t *testing.T, p *process, stage string) func() (late time.Duration, answered int) {
	t.Helper()
	b := open(t, p.url(), func(o *Options) { o.Stage = stage }, unhurried)
	other := born(t, b, "other")
	end, ended := make(chan struct{}), make(chan struct{})
	var late time.Duration
	answered := 0
	go func() {
		defer close(ended)
		due := time.Now()
		for {
			due = due.Add(beatEvery)
			select {
			case <-end:
				return
			case <-time.After(time.Until(due)):
			}
			if _, err := b.Do(context.Background(), registry.Beat{Life: other}); err != nil {
				t.Errorf("beat: %v", err)
				return
			}
			answered++
			late = max(late, time.Since(due))
		}
	}()
	return func() (time.Duration, int) {
		close(end)
		<-ended
		return late, answered
	}
}
