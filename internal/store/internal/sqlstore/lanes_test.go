package sqlstore_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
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

func TestLanes_ADatabaseErrorIsTemporaryForTheRestOfAGroup(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		_, hideAnn := c.hiding("ann")
		_, hideBob := c.hiding("bob")
		cy, _ := c.hiding("cy")
		action := "BEGIN SELECT RAISE(ABORT, 'broken'); END"
		if c.postgres {
			c.exec("CREATE FUNCTION broken() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'broken'; END $$")
			action = "EXECUTE FUNCTION broken()"
		}
		c.exec("CREATE TRIGGER broken BEFORE INSERT ON meeting FOR EACH ROW " + action)
		optIn := func() error { return errorOf(c.db.OptIn(t.Context(), cy, store.OptIn{Until: 9})) }
		for _, result := range c.together(hideAnn, optIn, hideBob) {
			require.ErrorIs(t, <-result, store.ErrUnavailable)
		}
		require.Zero(t, c.count(`"user" WHERE mode = 2`))
		require.ErrorContains(t, optIn(), "broken")
		require.NoError(t, hideAnn())
	})
}

func TestLanes_AFailedChangeLeavesNoWrites(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		unknown := errors.New("unknown")
		for i, row := range []struct{ inWave, sent, othersCommit bool }{{false, false, true}, {false, true, true}, {true, false, true}, {true, true, false}} {
			ann, hideAnn := c.hiding(presence.PublicID(fmt.Sprint("ann", i)))
			bob, hideBob := c.hiding(presence.PublicID(fmt.Sprint("bob", i)))
			cy, _ := c.hiding("cy")
			results := c.together(hideAnn, func() error {
				return c.db.(interface {
					RenameAndFail(context.Context, presence.UserID, bool, bool, error) error
				}).RenameAndFail(t.Context(), cy, row.inWave, row.sent, unknown)
			}, hideBob)
			require.ErrorContains(t, <-results[1], "unknown")
			for _, err := range []error{<-results[0], <-results[2]} {
				require.NotErrorIs(t, err, unknown, row)
				require.ErrorIs(t, err, pick(row.othersCommit, nil, store.ErrUnavailable), row)
			}
			require.Equal(t, pick(row.othersCommit, 2, 0), c.count(fmt.Sprintf(`"user" WHERE mode = 2 AND id IN (%d, %d)`, ann, bob)), row)
			require.Zero(t, c.count(`"user" WHERE name <> ''`)+c.count("kept"), row)
		}
	})
}
