package doctor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/node/config"
)

func TestPostgresFindings_NameWhatKithCannotSet(t *testing.T) {
	noFsync := Finding{Unwise, "fsync is off: a crash can lose acknowledged fixes and reuse user ids", "turn on fsync"}
	for want, facts := range map[Finding]postgres.Facts{
		noFsync: {Connections: 24},
		{Unwise, parametersLogged, hideParameters}: {Connections: 24, Durable: true, LogsParameters: true},
		{Faulty, standbyMissing, startStandby}:     {Connections: 24, Durable: true, Synchronous: true, StandbyMissing: true},
	} {
		require.Contains(t, postgresFindings(new(config.Config), &facts), want)
		require.NotContains(t, postgresFindings(new(config.Config), &postgres.Facts{Connections: 24, Durable: true}), want)
	}
}
