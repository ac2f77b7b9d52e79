package sqlstore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/internal/sqlstore"
)

// together submits commands as one group, in order, and returns a channel with each result.
func (c *cleanup) together(commands ...func() error) (results []chan error) {
	queued, release := c.db.(interface{ HoldCommands() (func() int, func()) }).HoldCommands()
	defer release()
	for _, command := range commands {
		result := make(chan error, 1)
		results = append(results, result)
		go func() { result <- command() }()
		require.Eventually(c.t, func() bool { return queued() == len(results) }, time.Minute, time.Millisecond)
	}
	return results
}

// hiding creates a user, and returns the command that hides that user from everyone.
func (c *cleanup) hiding(public presence.PublicID) (presence.UserID, func() error) {
	u, _, err := c.db.Ensure(c.t.Context(), public, 1)
	require.NoError(c.t, err)
	return u.ID, func() error {
		_, err := c.db.SetAll(c.t.Context(), u.ID, presence.None, 0, nil)
		return err
	}
}

func TestLanes_AnOutdatedActorDoesNotFailItsGroup(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ann, hideAnn := c.hiding("ann")
		_, hideBob := c.hiding("bob")
		room, _, err := c.db.CreateRoom(t.Context(), store.NewRoom{ID: "r", Owner: ann, Capacity: 9, Until: 1000}, 1)
		require.NoError(t, err)
		results := c.together(hideAnn, func() error {
			_, err := c.db.CloseRoom(fence.WithTenure(t.Context(), fence.Tenure{Room: uint64(room.Key), Number: 7}), "r", store.Operator, 1)
			return err
		}, hideBob)
		require.NoError(t, <-results[0])
		require.ErrorIs(t, <-results[1], fence.ErrOutdated)
		require.NoError(t, <-results[2])
		require.Equal(t, []int{2, 1}, []int{c.count(`"user" WHERE mode = 2`), c.count("room")})
	})
}

func TestLanes_ALockedUserDoesNotDelayTheRestOfAGroup(t *testing.T) {
	onDrivers(t, []string{"pgx"}, func(t *testing.T, c *cleanup) {
		ann, hideAnn := c.hiding("ann")
		_, hideBob := c.hiding("bob")
		holder, err := c.sql.BeginTx(t.Context(), nil)
		require.NoError(t, err)
		defer func() { _ = holder.Rollback() }()
		_, err = holder.Exec("SELECT pg_advisory_xact_lock(current_schema()::regnamespace::integer, $1)", int32(sqlstore.FirstUser+ann))
		require.NoError(t, err)

		results := c.together(hideAnn, hideBob)
		require.NoError(t, <-results[1])
		require.Equal(t, []string{"bob"}, c.list(`SELECT public FROM "user" WHERE mode = 2`))
		require.NoError(t, holder.Rollback())
		require.NoError(t, <-results[0])
		require.Equal(t, 2, c.count(`"user" WHERE mode = 2`))
	})
}
