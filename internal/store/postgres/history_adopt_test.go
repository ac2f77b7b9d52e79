package postgres

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/internal/work/task"
)

func TestG10_ArchiveInUseIsNotAdopted(t *testing.T) {
	t.Parallel()
	ctx, bucket := t.Context(), s3test.New(t)
	original := withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute)
	staging := withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute)
	original.history.renewal, staging.history.takeover = 0, time.Hour
	require.NoError(t, original.RenewArchive(ctx))
	require.Empty(t, must(original.AdoptArchive(ctx)), "the owner does not wait")

	stop := task.Start(ctx, task.Every(300*time.Millisecond, func(context.Context) { _ = original.RenewArchive(ctx) }))
	_, err := staging.AdoptArchive(ctx)
	stop()
	require.ErrorContains(t, err, "stop its nodes first")
	require.NoError(t, original.RenewArchive(ctx))

	staging.history.takeover = time.Second
	require.NotEmpty(t, must(staging.AdoptArchive(ctx)))
	require.ErrorIs(t, original.RenewArchive(ctx), ErrNotOwner)
}
