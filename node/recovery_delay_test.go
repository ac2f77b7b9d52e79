package node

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

// Ann's and ben's node dies, and she cannot be resumed for longer than his first view waits. Cat's node has survived.
func TestAFriendWhoIsResumedLateEntersTheViewOfANewSession(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		tw.start(defaultPresence, func(c *config.Config) { c.Presence.OfflineGrace = 2 * time.Minute }).befriend("ann", "ben", "cat")
		cat := tw.as("cat", 0).connect("phone").at(0)
		tw.as("ann", 1).connect("phone").at(100)
		tw.as("ben", 1).connect("phone").at(0)
		cat.sees("ann", 100)
		tw.wait(5 * time.Second)

		free, died := tw.refuseSessions("ann"), time.Now()
		tw.kill(1)
		ben := tw.as("ben", 2).connect("phone")
		tw.wait(50*time.Second - time.Since(died))
		require.True(t, ben.saw("cat", 0), "one friend must not delay the whole view for longer")
		require.False(t, ben.saw("ann", 100), "only her own actor may send her position")
		free()
		tw.wait(45 * time.Second) // until he has repeated his greeting
		require.True(t, ben.saw("ann", 100))
		require.False(t, cat.sawGone())

		tw.wait(2 * time.Minute)
		require.True(t, ben.sawGone() && cat.sawGone(), "she has not reconnected")
	})
}
