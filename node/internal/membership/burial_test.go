package membership

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

func TestADeadNodeIsBuriedAGraceAfterTheOthersWereCrowded(t *testing.T) {
	for crowded, want := range map[time.Duration]time.Duration{-time.Hour: 30 * time.Second, 2 * time.Minute: 150 * time.Second, time.Hour: 10 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			died := time.Now()
			o := &Others{config: new(config.Default()), grace: 30 * time.Second, died: map[presence.Node]time.Time{1: died}}
			o.ports.Users = func() *host.Host { return nil }
			o.ports.Crowded = func() (own, anywhere time.Time) { return own, died.Add(min(crowded, time.Since(died))) }
			o.buried.Store(new(presence.Nodes))
			defer o.end()
			o.bury()
			time.Sleep(want - time.Second)
			require.False(t, o.buried.Load().Has(1))
			require.Equal(t, crowded > 0, o.Holding())
			require.Equal(t, want, o.grace+o.extension(died))

			var dead presence.Nodes
			dead.Add(1)
			o.buried.Store(&dead)
			o.end()
			o.bury()
			require.True(t, o.buried.Load().Has(1), "a later crowd brings nobody back")
			require.False(t, o.Holding())
		})
	}
}
