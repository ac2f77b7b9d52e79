package push

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/presence"
)

func TestO13_AClockThatIsAheadDoesNotEndClaims(t *testing.T) {
	t.Parallel()
	ctx, key := t.Context(), NewKey()
	db, err := postgres.Open(ctx, pgtest.URL(t), postgres.Options{})
	require.NoError(t, err)
	defer db.Close()
	remote, now := pushtest.Start(t, PublicKey(key)), presence.Millis(time.Now().UnixMilli())
	idle := Start(db, Config{Private: true, Now: time.Now})
	defer idle.Close()
	notify := func(name presence.PublicID) *pushtest.Browser {
		u, _, err := db.Ensure(ctx, name, now)
		require.NoError(t, err)
		b := remote.NewBrowser()
		_, err = idle.Subscribe(ctx, u.ID, b.Subscription)
		require.NoError(t, err)
		require.NoError(t, idle.SendTest(ctx, u.ID))
		return b
	}
	ann := notify("ann")
	claimed, err := db.ClaimPush(ctx, store.PushClaim{PushSender: store.PushSender{Sender: 1}, Now: now, Until: now + 600_000, Limit: 1, PerService: 1})
	require.NoError(t, err)
	require.Len(t, claimed, 1)

	ahead := func() time.Time { return time.Now().Add(20 * time.Minute) }
	defer Start(db, Config{PrivateKey: key, Contact: "mailto:ops@example.com", Private: true, Now: ahead, Log: slog.New(slog.DiscardHandler)}).Close()
	notify("bob").Next()
	notify("cy").Next()
	require.Zero(t, ann.Unread(), "another node is sending it")
}
