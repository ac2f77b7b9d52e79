package scenarios

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// A deploy or a burst of load can make one answer late. That must not fire an alert.
func TestStrangers_OnlyACellThatStaysSilentIsAProblem(t *testing.T) {
	for name, c := range map[string]struct {
		silence time.Duration
		problem string
	}{
		"late":   {4 * time.Second, `^$`},
		"silent": {40 * time.Second, `lists of strangers.*did not answer`},
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				p := newPlaza(tw)
				p.visit(stayListed, "a", "b")
				p.choose("viewer", nil)
				cell := uint64(p.node.Strangers.Cells.At(p.centre))
				owner := slices.IndexFunc(p.nodes(), func(n *Node) bool { return n.Others.Cells.Owner(cell) == 0 })
				home := (owner + 1) % 3
				p.reports(p.as("viewer", home).connect("default"), p.centre, 10)
				p.tick()
				p.lists("viewer", "a b")

				now := presence.Millis(p.now.now().UnixMilli())
				untilLook := time.Duration(p.node.Strangers.Looks(p.id("viewer"), now)-now) * time.Millisecond
				p.later(untilLook - time.Second)
				p.cluster.CutLink(home, owner)
				for range c.silence / time.Second {
					p.later(time.Second)
				}
				require.Regexp(t, `lists are incomplete.*"cause":"timeout"`, p.log.String())
				p.heal()
				p.later(time.Minute)

				p.lists("viewer", "a b")
				require.Regexp(t, c.problem, p.slots[home].Ready.Problem())
			})
		})
	}
}
