package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Ann's first report waits for cat, whose node is silent. Her phone then moves to another node.
func TestAHandOverKeepsAReportThatWaitsForFriends(t *testing.T) {
	type step struct {
		age   time.Duration
		north float64
	}
	stay := []step{{8 * time.Minute, 1000}, {6 * time.Minute, 1000}, {4 * time.Minute, 1000}, {2 * time.Minute, 400}, {0, 0}}
	for name, c := range map[string]struct {
		backlog []step
		moves   []int // to these nodes
	}{
		"one fix":         {[]step{{0, 1000}}, []int{0}},
		"no hand-over":    {stay, nil},
		"a complete stay": {stay, []int{0}},
		"there and back":  {stay, []int{0, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				tw.start().befriend("ann", "bob", "cat")
				tw.ask("ann", "PUT", "/v1/me/places/school", msg{"name": "school", "lat": latNorth(1000), "lng": 13.4, "radius_m": 150})
				bob, cat := tw.as("bob", 0).connect("phone").at(0), tw.as("cat", 2).connect("phone").at(0)
				tw.reportAt(1, 0)
				tw.wait(9 * time.Minute)
				bob.at(0)
				cat.at(0)
				phone := tw.phoneAt(1)
				tw.cluster.CutLink(1, 2)
				var fixes []msg
				for _, s := range c.backlog {
					fixes = append(fixes, tw.ago(s.age, s.north))
				}
				phone.send(msg{"type": "fixes", "fixes": fixes})
				phone.await("ack", nil)
				for _, node := range c.moves {
					tw.wait(time.Second)
					phone = tw.phoneAt(node)
				}
				tw.wait(5 * time.Second)
				tw.heal()
				last := c.backlog[len(c.backlog)-1].north
				for range 5 {
					tw.wait(time.Minute)
					bob.at(0)
					phone.send(msg{"type": "fixes", "fixes": []msg{tw.ago(0, last)}})
				}
				arrivals := 0
				for _, text := range bob.takeUnread() {
					if frame := decodeAs[msg](t, text); frame["event"] == "arrived" {
						arrivals++
					}
				}
				require.Equal(t, 1, arrivals)
			})
		})
	}
}
