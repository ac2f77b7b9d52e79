package user_test

import (
	"testing"
	"time"

	"github.com/kith-nearby/kith/presence"
)

func coarsely(f *presence.Fix) { f.Accuracy = 1400 }

// A phone that wakes up often sends a coarse fix first, and a precise one soon after it.
func TestU8_SpeedIsMeasuredFromTheLastPreciseFix(t *testing.T) {
	const farAway, nearby = 20_000, 300
	for name, c := range map[string]struct {
		journey func(*household)
		want    []bool
	}{
		"after a coarse fix": {func(h *household) {
			h.pass(8 * time.Minute)
			h.report("phone", nearby, coarsely)
		}, []bool{true}},
		"after coarse fixes on the way": {func(h *household) {
			for north := float64(farAway); north > nearby; north -= 600 {
				h.report("phone", north, coarsely)
			}
		}, []bool{true}},
		"after a coarse fix at the old point, with a second device": {func(h *household) {
			h.report("tablet", farAway)
			h.pass(8 * time.Minute)
			h.report("phone", farAway, coarsely)
		}, []bool{true}},
		"with a second device": {func(h *household) {
			h.report("tablet", farAway)
			h.pass(8 * time.Minute)
			h.report("phone", nearby, coarsely)
		}, []bool{true}},
		"at a new home": {func(h *household) {
			h.pass(8 * time.Minute)
			h.report("phone", nearby, coarsely)
			h.handOver()
		}, []bool{true}},
		"too fast all the same": {func(h *household) { h.report("phone", nearby, coarsely) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHousehold(t)
			h.report("phone", farAway)
			h.hooks = nil
			c.journey(h)
			h.report("phone", nearby)
			h.published(c.want...)
		})
	}
}
