package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/node/config"
)

// TestSim_JudgesStrangers has people meet who are no friends, at a node that is right and
// behind a proxy that says that all are far away.
func TestSim_JudgesStrangers(t *testing.T) {
	t.Parallel()

	for name, lie := range map[string]func(frame map[string]any){
		"": func(map[string]any) {},
		"wrong": func(f map[string]any) {
			for _, n := range near(f) {
				n["bucket"] = "5-8"
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNodeOrMore(t, func(t *testing.T, tw *town) {
				tw.start(func(c *config.Config) { c.Strangers.Tick = 500 * time.Millisecond })
				berlin, err := sim.FindCity("Berlin")
				require.NoError(t, err)
				p, err := sim.Make{Seed: 4, Users: 16, Friends: 2, SameCity: 1, Town: &berlin, Scatter: 300}.Population()
				require.NoError(t, err)
				cfg := tw.simulation(p, tw.serve(&liar{tw: tw, about: "strangers", lie: lie}))
				cfg.Strangers = func(user string) (string, bool) { return user, true }
				cfg.Interval, cfg.For, cfg.Dropouts = time.Second, 4*time.Second, 0
				cfg.Mix = sim.Mix{1, 0, 0, 0}
				s, err := sim.New(cfg)
				require.NoError(t, err)
				r := s.Run(t.Context())
				require.Positive(t, r.Strangers)
				if name == "" {
					require.NoError(t, r.Err(), "%v", r.Examples)
					return
				}
				require.ErrorContains(t, r.Err(), name)
			})
		})
	}
}
