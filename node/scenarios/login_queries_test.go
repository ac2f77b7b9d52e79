package scenarios

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/testkit/sqlmeter"
)

// Logins come in storms, so each further statement lengthens the recovery from an outage.
func TestLogin_MakesAFixedNumberOfStatements(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		db := sqlmeter.Watch(t, filepath.Join(tw.cfg.Node.Data, "kith.db"))
		tw.start()
		// The lowest count of three users leaves out periodic work.
		statements := func(device string, users ...string) int64 {
			var counts []int64
			for _, user := range users {
				tw.wait(time.Second)
				before := db.Statements.Load()
				tw.as(user, 0).connect(device)
				tw.wait(time.Second)
				counts = append(counts, db.Statements.Load()-before)
			}
			return min(counts[0], counts[1], counts[2])
		}
		tw.befriend("ann", "ben")
		tw.befriend("ben", "cy")

		assert.LessOrEqual(t, statements("phone", "ann", "ben", "cy"), int64(8), "a new session")
		assert.Zero(t, statements("tablet", "ann", "ben", "cy"), "a second device")
		assert.LessOrEqual(t, statements("phone", "dee", "eve", "fay"), int64(20), "a new user")
	})
}
