package jobs

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestArchive_ANodeWithoutTheLeaseWritesObjects(t *testing.T) {
	ctx, cfg, log, bucket := t.Context(), nodetest.Config(t), slog.New(slog.DiscardHandler), s3test.New(t)
	for _, variable := range bucket.Variables {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}
	db, err := postgres.Open(ctx, pgtest.URL(t), postgres.Options{Logger: log, History: postgres.HistoryOptions{ArchiveURL: bucket.URL}})
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	ann, _, err := db.Ensure(ctx, "ann", 1)
	require.NoError(t, err)
	require.NoError(t, db.Append(ctx, []*model.Batch{{User: ann.ID, Fixes: []model.Fix{{TS: 1_600_000_000_000}}}}))
	require.NoError(t, db.PackHistory(ctx, true, func(string, int) {}))
	_, err = db.Lease(ctx, "history-archive", "another", time.Hour)
	require.NoError(t, err)

	defer archive(NewElection(db, &cfg, log), db, log)()
	require.Eventually(t, func() bool {
		status, err := db.HistoryStatus(ctx)
		return err == nil && status.Unarchived == 0
	}, time.Minute, 10*time.Millisecond)
	require.Len(t, bucket.Keys(), 1)
}
