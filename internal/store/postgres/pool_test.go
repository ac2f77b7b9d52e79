package postgres

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

func TestG6_StalledLoginsLeaveConnectionsForChoices(t *testing.T) {
	t.Parallel()
	url := pgtest.URL(t)
	db := open(t, url+"&pool_max_conns=4", Options{Timeout: time.Hour})
	ann := newUser(t, db, "ann")
	var logins sync.WaitGroup
	defer logins.Wait()
	defer pgtest.StallLogins(t, url)()
	for range 16 {
		logins.Go(func() { assert.NoError(t, errOf(db.Login(t.Context(), ann))) })
	}
	eventually(t, func() bool { return db.pool.Stats().InUse >= 2 })

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	require.NoError(t, errOf(db.User(ctx, "ann")))
	require.NoError(t, errOf(db.SetSOS(ctx, &model.Observation{User: ann, On: true}, store.AlertRules{Now: now})))
	require.NoError(t, errOf(db.SetAll(ctx, ann, presence.None, 0, nil)))
}

func TestG6_ALockedUserLeavesAConnectionForOthers(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 2, 4, defaultConnections} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			ctx, address := t.Context(), pgtest.URL(t)
			db := open(t, fmt.Sprint(address, "&pool_max_conns=", size), Options{Timeout: time.Hour})
			ann, bob, cy := newUser(t, db, "ann"), newUser(t, db, "bob"), newUser(t, db, "cy")
			must(db.Do(ctx, store.Befriend, ann, bob, now))
			sos := func(ctx context.Context, id presence.UserID) error {
				return errOf(db.SetSOS(ctx, &model.Observation{User: id, On: true}, store.AlertRules{Now: now}))
			}
			holder := holdUser(t, address, db, cy)
			stuck := []chan error{
				inBackground(func() error { return errOf(db.SetAll(ctx, cy, presence.None, 0, nil)) }),
				inBackground(func() error { return sos(ctx, cy) }),
			}
			for range size {
				stuck = append(stuck, inBackground(func() error { return db.SavePlace(ctx, cy, 0, model.Place{}) }))
			}
			require.Greater(t, len(stuck), cap(db.waiters), "some writers must wait without a connection")
			awaitBlocked(t, db, "advisory", cap(db.waiters))

			call, cancel := context.WithTimeout(ctx, 20*time.Second)
			defer cancel()
			require.NoError(t, errOf(db.User(call, "ann")))
			require.NoError(t, sos(call, ann))
			require.NoError(t, errOf(db.SetAll(call, ann, presence.None, 0, nil)))
			require.NoError(t, db.SavePlace(call, ann, 0, model.Place{}))

			awaitBlocked(t, db, "advisory", cap(db.waiters)) // the other writers have not joined them
			for _, result := range stuck {
				require.Empty(t, result, "a writer has not waited for the lock")
			}
			must(holder.Exec(ctx, "ROLLBACK"))
			for _, result := range stuck {
				require.NoError(t, <-result)
			}
		})
	}
}

// An erasure excludes the writes of all users' activity, which would wait for it with their connections.
func TestG6_TheErasureOfALockedUserDelaysNoOthers(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := open(t, address+"&pool_max_conns=2", Options{Timeout: time.Hour})
	ann, cy := newUser(t, db, "ann"), newUser(t, db, "cy")
	must(db.Do(ctx, store.Befriend, cy, newUser(t, db, "dan"), now))
	holder := holdUser(t, address, db, cy)
	erased := inBackground(func() error { return errOf(db.Erase(ctx, cy)) })
	awaitBlocked(t, db, "advisory", 1)

	call, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	require.NoError(t, db.SavePlace(call, ann, 0, model.Place{}))
	require.NoError(t, errOf(db.SetSOS(call, &model.Observation{User: ann, On: true}, store.AlertRules{Now: now})))
	must(holder.Exec(ctx, "ROLLBACK"))
	require.NoError(t, <-erased)
}

func TestG6_AWaitWithoutAConnectionTimesOut(t *testing.T) {
	t.Parallel()
	address := pgtest.URL(t)
	ann := newUser(t, open(t, address, Options{}), "ann")
	db := open(t, address+"&pool_max_conns=2", Options{Timeout: 3 * time.Second})
	db.waiters <- struct{}{}
	holdUser(t, address, db, ann)
	require.ErrorIs(t, errOf(db.SetAll(t.Context(), ann, presence.None, 0, nil)), store.ErrUnavailable)
}

func TestAPoolReturnsTheConnectionsOfABurst(t *testing.T) {
	t.Parallel()
	db := open(t, pgtest.URL(t), Options{})
	burst := func(p *pool, connections int) {
		for range connections {
			conn, err := p.Conn(t.Context())
			require.NoError(t, err)
			defer conn.Close()
		}
	}
	burst(db.appendPool, appendConnections)
	burst(db.pool, defaultConnections-2)
	few := func() bool { return db.pool.Stats().OpenConnections <= defaultConnections/4 }
	require.Eventually(t, few, 90*time.Second, 100*time.Millisecond)
	require.Equal(t, appendConnections, db.appendPool.Stats().OpenConnections, "a few connections stay for longer")
}
