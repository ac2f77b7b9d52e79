package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A friend with approximate location walks up, and drives away again. Each user has a node of their own.
func TestApproximateLocation_ComesIntoViewAndLeavesIt(t *testing.T) {
	onNodes(t, 2, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("ann", "bob")
		ann, bob := tw.as("ann", 0), tw.as("bob", 1)
		ann.connect("page")
		bob.connect("page")
		for _, step := range []struct {
			north, acc float64
			reason     string
		}{
			{7000, 2000, "inaccurate"},
			{420, 14_000, "inaccurate"},
			{420, 2000, "visible"},
			{9900, 2000, "visible"},
			{40_000, 2000, "too_far"},
			{500, 10, "visible"},
			{40_000, 2000, "too_far"},
		} {
			tw.wait(10 * time.Second)
			ann.at(0)
			bob.ok(http.MethodPost, "/v1/fixes", msg{"fixes": []msg{{"seq": 1, "lat": latNorth(step.north), "lng": 13.4, "acc": step.acc}}})
			tw.wait(2 * time.Second)
			visible := step.reason == "visible"
			require.Equal(t, visible, len(ann.near()) == 1, "%+v", step)
			require.Equal(t, visible, len(bob.near()) == 1, "%+v", step)
			require.Equal(t, step.reason, tw.why(0, "ann", "bob").Reason, "%+v", step)
			require.Equal(t, step.reason, tw.why(0, "bob", "ann").Reason, "%+v", step)
		}
		require.Contains(t, tw.why(0, "ann", "bob").Text, "judged by an approximate position")
	})
}
