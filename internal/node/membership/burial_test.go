package membership

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/node/config"
)

func TestADeadNodeIsBuriedAGraceAfterTheOthersWereCrowded(t *testing.T) {
	for crowded, want := range map[time.Duration]time.Duration{-time.Hour: 30 * time.Second, 2 * time.Minute: 150 * time.Second, time.Hour: 10 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			died := time.Now()
			o := &Others{config: new(config.Default()), grace: 30 * time.Second, died: map[mesh.Node]time.Time{1: died}}
			o.ports.Users = func() *hosting.Host { return nil }
			o.ports.Crowded = func() (own, anywhere time.Time) { return own, died.Add(min(crowded, time.Since(died))) }
			o.ports.Lag = func() (time.Duration, bool) { return 0, false }
			o.buried.Store(new(mesh.Nodes))
			defer o.end()
			o.bury()
			time.Sleep(want - time.Second)
			require.False(t, o.buried.Load().Has(1))
			require.Equal(t, crowded > 0, o.Holding())
			require.Equal(t, want, o.grace+o.extension(died))

			var dead mesh.Nodes
			dead.Add(1)
			o.buried.Store(&dead)
			o.end()
			o.bury()
			require.True(t, o.buried.Load().Has(1), "a later crowd brings nobody back")
			require.False(t, o.Holding())
		})
	}
}

func TestUnknownRestrictionsEndTheExtension(t *testing.T) {
	for name, doubt := range map[string]func(*Others){
		"a gap": (*Others).MissedChanges,
		"a lag": func(o *Others) { o.ports.Lag = func() (time.Duration, bool) { return time.Minute, true } },
		"too many": func(o *Others) {
			for range maxRestrictions + 1 {
				o.Restricted(1)
			}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := &Others{config: new(config.Default())}
			o.ports.Crowded = func() (own, anywhere time.Time) { return own, time.Now().Add(time.Minute) }
			o.ports.Lag = func() (time.Duration, bool) { return 0, false }
			require.Positive(t, o.extension(time.Now()), name)
			doubt(o)
			require.Zero(t, o.extension(time.Now()), name)
			time.Sleep(2 * unnoticedFor)
			o.Restricted(2)
			require.Len(t, o.restricted, 1)
		})
	}
}
