package scenarios

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

// nextRelease returns a context in which a node has migrations that permit this release, and need exclusive locks.
func nextRelease(ctx context.Context) context.Context {
	file := func(script string) migration.File {
		return migration.File{Name: "next", SQL: fmt.Sprintf("-- Oldest release: %v\n%s", migration.Current, script)}
	}
	ctx = migration.WithFuture(ctx, "history", file("ALTER TABLE history_state ADD COLUMN later bigint;"))
	return migration.WithFuture(ctx, "store", file(`ALTER TABLE "user" ADD COLUMN later bigint NOT NULL DEFAULT 0;
CREATE INDEX user_later ON "user" (later);`))
}

// migrationsAhead returns by how many migrations the two schemas are ahead of this release.
func (tw *town) migrationsAhead() int {
	f, err := postgres.Inspect(tw.t.Context(), tw.cfg.Store.URL)
	require.NoError(tw.t, err)
	return f.Store.Version - f.Store.Newest + f.History.Version - f.History.Newest
}

// replace drains a node and starts it again in the background. await waits until it has joined.
func (tw *town) replace(ctx context.Context, slot int) (await func()) {
	tw.drain(slot)
	cfg, opened := tw.cfg, make(chan struct{})
	cfg.Node.Name = fmt.Sprint("n", slot)
	var err error
	go func() {
		defer close(opened)
		var n *Node
		n, err = tw.openNode(ctx, cfg, tw.opt)
		tw.swap(slot, n)
	}()
	tw.t.Cleanup(func() { <-opened })
	return func() {
		<-opened
		require.NoError(tw.t, err)
		tw.converge()
	}
}

func TestO1_ClusterUpgradesBesideADumpAndGoesBack(t *testing.T) {
	t.Parallel()
	address := pgtest.Database(t, "template0")
	tw := newCluster(t, func(c *config.Config) { c.Store.URL = address })
	var users []string
	// use has a new user report, hide and start an SOS at a node. No call is repeated.
	use := func(slot int) {
		user := fmt.Sprint("user", len(users))
		users = append(users, user)
		tw.url = tw.slots[slot].PublicURL()
		tw.befriend(user)
		p := tw.person(user, "phone")
		p.at(0)
		require.NoError(t, p.Share(t.Context(), "", "none", 0))
		_, err := p.SetSOS(t.Context(), true)
		require.NoError(t, err)
		p.leave()
	}
	use(0)

	finishDump := pgtest.HoldDump(t, address)
	joined := tw.replace(nextRelease(t.Context()), 0)
	eventually(t, func() bool { return strings.Contains(tw.log.String(), `"migration":"next"`) })
	use(1) // during the first attempt
	eventually(t, func() bool { return strings.Contains(tw.log.String(), `"blocker":"application \"pg_dump\"`) })
	use(2)
	require.Zero(t, tw.migrationsAhead())
	finishDump()
	joined()
	require.Equal(t, 2, tw.migrationsAhead())

	for i := 1; i < 6; i++ { // the other two are upgraded, and then all three go back
		ctx := t.Context()
		if i < 3 {
			ctx = nextRelease(ctx)
		}
		tw.replace(ctx, i%3)()
		use(i % 3)
	}
	require.Equal(t, 2, tw.migrationsAhead())
	for _, user := range users {
		p := tw.person(user, "phone")
		eventually(t, func() bool { return p.Sharing().Mode == "none" && p.ActiveSOS()[user].On })
		require.Len(t, decodeAs[struct{ Fixes []any }](t, tw.as(user, 0).ok(http.MethodGet, "/v1/history", nil)).Fixes, 1)
	}
	require.Contains(t, fmt.Sprint(doctor.LookAtPostgres(t.Context(), &tw.cfg)), "is of a newer release, and permits")
}

func TestO2_RefusedNodeDoesNotMigrate(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 2, nil).configure(onPostgres(t))
	tw.open(1)
	awaitLinked(t, tw.slots[1])
	otherRedis := "redis://" + miniredis.RunT(t).Addr()
	// A busy machine can make a check time out. This migration then fails, so the attempt can be repeated.
	ctx := migration.WithFuture(t.Context(), "store", migration.File{Name: "failing", SQL: "SELECT no_such_function()"})
	for _, tc := range []struct {
		name, reason string
		change       func(*config.Config)
	}{
		{"secret", "different cluster.secret", func(c *config.Config) { c.Cluster.Secret += "!" }},
		{"stage", "in use by the cluster", func(c *config.Config) { c.Redis.Stage = "prod" }},
		{"redis", "different cluster.secret", func(c *config.Config) { c.Redis.URL, c.Cluster.Secret = otherRedis, c.Cluster.Secret+"!" }},
		{"strangers", "strangers.min_people is 1 here", func(c *config.Config) { c.Strangers.MinPeople = 1 }},
		{"port", "node.listen", func(c *config.Config) { c.Node.Listen = tw.slots[1].Public.Addr().String() }},
		{"link", "cluster.link", func(c *config.Config) { c.Cluster.Link = tw.slots[1].Others.Links.Address() }},
		{"n1", "a node named n1 is already running", func(*config.Config) {}},
	} {
		cfg := tw.cfg
		cfg.Node.Name = tc.name
		tc.change(&cfg)
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			_, err := openNode(ctx, cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
			require.ErrorContains(c, err, tc.reason)
		}, patience, poll, tc.name)
	}
	tw.cfg.Node.Name = "admitted"
	_, err := openNode(ctx, tw.cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	require.ErrorContains(t, err, "no_such_function", "an admitted node migrates")
}
