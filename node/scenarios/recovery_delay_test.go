package scenarios

import (
	"database/sql"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

// refuseSessions keeps a user from getting a new home, as a lock on the user's row does.
func (tw *town) refuseSessions(user string) (free func()) {
	run := func(statement string) {
		db, err := sql.Open("sqlite", "file:"+filepath.Join(tw.cfg.Node.Data, "kith.db")+"?_busy_timeout=60000&_synchronous=OFF")
		require.NoError(tw.t, err)
		defer db.Close()
		_, err = db.Exec(statement)
		require.NoError(tw.t, err)
	}
	run("CREATE TRIGGER locked BEFORE UPDATE OF session ON user WHEN old.public = '" + user + "' BEGIN SELECT RAISE(ABORT, 'locked'); END")
	return func() { run("DROP TRIGGER locked") }
}

// loseNodeWithLockedFriend kills the node of ann and ben, who reconnects. Cat's node survives.
// Ann cannot be resumed until the test calls free.
func loseNodeWithLockedFriend(tw *town, grace time.Duration) (ben, cat *rawClient, free func()) {
	tw.start(defaultPresence, func(c *config.Config) { c.Presence.OfflineGrace = grace }).befriend("ann", "ben", "cat")
	cat = tw.as("cat", 0).connect("phone").at(0)
	tw.as("ann", 1).connect("phone").at(100)
	tw.as("ben", 1).connect("phone").at(0)
	cat.sees("ann", 100)
	tw.wait(5 * time.Second)

	free = tw.refuseSessions("ann")
	tw.kill(1)
	return tw.as("ben", 2).connect("phone"), cat, free
}

func TestTheFirstViewAfterACrashHasAFriendWhoIsResumedLate(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		ben, cat, free := loseNodeWithLockedFriend(tw, 2*time.Minute)
		tw.wait(50 * time.Second)
		free()
		tw.wait(4 * time.Second)

		require.False(t, cat.sawGone())
		require.Len(t, ben.first("friends").Near, 2, "his client has kept the previous view until now")
		require.True(t, ben.saw("ann", 100))

		tw.wait(2 * time.Minute)
		require.True(t, ben.sawGone() && cat.sawGone(), "she has not reconnected")
	})
}

func TestTheFirstViewAfterACrashWaitsForLessThanAMinute(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		ben, cat, free := loseNodeWithLockedFriend(tw, 3*time.Minute)
		tw.wait(59 * time.Second)
		require.True(t, ben.saw("cat", 0), "one friend must not delay the whole view for longer")
		require.False(t, ben.saw("ann", 100), "only her own actor may send her position")

		tw.wait(10 * time.Second)
		free()
		tw.wait(3 * time.Second)
		require.True(t, ben.saw("ann", 100))
		require.False(t, cat.sawGone())
	})
}

func TestTheFirstViewAfterACrashDoesNotWaitForAFriendWhomOthersHaveDropped(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		ben, cat, free := loseNodeWithLockedFriend(tw, 30*time.Second)
		tw.wait(45 * time.Second)
		require.True(t, cat.sawGone())
		require.True(t, ben.saw("cat", 0))

		free()
		tw.wait(10 * time.Second)
		require.False(t, ben.saw("ann", 100), "her grace period is over")
	})
}
