package membership

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

func TestOnlyRepeatedCrashesAreALoop(t *testing.T) {
	for name, c := range map[string]struct {
		end         registry.Witness
		sameProcess bool
		returns     int
		every       time.Duration
		want        []string
	}{
		"killed every half minute": {end: registry.Dead, returns: 3, every: 30 * time.Second, want: []string{"n2"}},
		"killed twice":             {end: registry.Dead, returns: 2, every: 30 * time.Second},
		"killed every ten minutes": {end: registry.Dead, returns: 6, every: 10 * time.Minute},
		"deployed":                 {end: registry.Goodbye, returns: 6, every: 30 * time.Second},
		"registered again":         {end: registry.Dead, sameProcess: true, returns: 6, every: 30 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			seen, now := crashes{}, time.Now()
			view := &cluster.View{Self: cluster.Member{Instance: model.Instance{Name: "n1", Epoch: 1}}}
			for i := range c.returns + 1 {
				next := cluster.Member{Instance: model.Instance{Name: "n2", Epoch: uint64(i + 2)}, State: registry.Alive}
				if i > 0 {
					view.Others[i-1].State = c.end
				}
				if i > 0 && c.sameProcess {
					next.Former = next.Epoch - 1
				}
				view.Others, now = append(view.Others, next), now.Add(c.every)
				seen.follow(view, now)
				seen.follow(view, now)
			}
			require.Equal(t, c.want, seen.looping(now))
			require.Empty(t, seen.looping(now.Add(settled)))
			seen.follow(&cluster.View{}, now)
			require.Empty(t, seen)
		})
	}
}
