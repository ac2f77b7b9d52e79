package stage_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/stage"
)

// lasting are faults that one node has again and again, while all others are well.
var lasting = []string{
	"crash for=1s", "crash for=20s", "term for=1s", "move for=2s", "duplicate", "freeze for=8s", "freeze for=20s", "freeze for=40s",
	"jump n=30", "jump n=7", "hang for=20s", "mute for=20s", "twice for=20s", "cut for=20s", "cut for=50s",
	"false-death", "island for=15s", "port for=15s", "one-way other=1 for=20s", "sick for=20s", "sick for=10m",
}

// However long one node is in trouble, and be it the one that leads: what another has
// left when it died goes within minutes. Invariant 4 asks for Redis and a quorum to be
// well, not for all.
func TestLastingFaults(t *testing.T) {
	const bound = 12 * time.Minute
	length := 25 * time.Minute
	periods := []time.Duration{37 * time.Second, 90 * time.Second}
	nodes := []int{0, 1, 2, 3}
	gossips := []bool{true, false}
	if !soaking() {
		periods, nodes, gossips = periods[:1], nodes[:1], gossips[:1] // 0 leads
		length = bound + 2*time.Minute
	}
	for _, fault := range lasting {
		t.Run(strings.ReplaceAll(fault, " ", "_"), func(t *testing.T) {
			t.Parallel()
			kind, options, _ := strings.Cut(fault, " ")
			for _, node := range nodes {
				for _, every := range periods {
					for _, gossip := range gossips {
						var b strings.Builder
						fmt.Fprintf(&b, "seed=1 nodes=5 gossip=%t skew=false length=%v idle=true config=default\n1m0s crash node=4\n", gossip, length)
						for at := 50 * time.Second; at < length; at += every {
							fmt.Fprintf(&b, "%v %s node=%d %s\n", at, kind, node, options)
						}
						requireGone(t, b.String(), "e", bound)
					}
				}
			}
		})
	}
}

// A node a minute dies for good: candidates that change keep nobody waiting for ever.
func TestLastingDeaths(t *testing.T) {
	var b strings.Builder
	b.WriteString("seed=1 nodes=24 gossip=true skew=false length=25m0s idle=true config=default\n")
	for n := 1; n < 20; n++ {
		fmt.Fprintf(&b, "%v crash node=%d\n", time.Duration(n)*time.Minute, n)
	}
	requireGone(t, b.String(), "b", 10*time.Minute)
}

// requireGone plays a plan in which a node dies, and asks for all of it to be gone in
// time.
func requireGone(t *testing.T, plan, name string, within time.Duration) {
	t.Helper()
	p, err := stage.Parse(strings.NewReader(plan))
	require.NoError(t, err)
	s := stage.New(p)
	s.Exact = true
	require.Empty(t, s.Run(), "%s", plan)
	l := life(s, name)
	require.NotZero(t, l.Died)
	if l.Gone == 0 || l.Gone-l.Died > within {
		t.Errorf("%s died at %v, was claimed at %v and gone at %v; the plan begins with\n%.400s", name, l.Died, l.Claimed, l.Gone, plan)
	}
}
