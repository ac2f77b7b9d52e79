package scenarios

import (
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/internal/testkit/sqlmeter"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

func TestAnIdleNodeMakesAtMostOneQueryInFiveSeconds(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		db := sqlmeter.Watch(t, filepath.Join(tw.cfg.Node.Data, "kith.db"))
		tw.start(func(c *config.Config) { c.Push.PrivateKey, c.Presence.Far = config.Secret(push.NewKey()), true })
		time.Sleep(10 * time.Minute)
		before := db.Statements.Load()
		time.Sleep(time.Hour)
		queries := db.Statements.Load() - before
		t.Log(queries, "queries in an hour")
		assert.Positive(t, queries, "the slow poll continues")
		assert.LessOrEqual(t, queries, int64(3600/5))
		assert.Empty(t, tw.node.Ready.NotReady())
	})
}

func TestAnSOSIsPushedWithinOneTickAfterAnIdlePeriod(t *testing.T) {
	onOneNode(t, func(t *testing.T, base *town) {
		tw := newPushTown(base)
		tw.wait(10*time.Minute + 1234*time.Millisecond)
		pushed := make(chan int, 1)
		time.AfterFunc(task.Grid, func() { pushed <- tw.browser.Unread() })
		tw.ask("bob", http.MethodPost, "/v1/me/sos", nil)
		assert.Equal(t, 1, <-pushed)
		assert.Contains(t, tw.browser.Next().Payload, `"type":"sos","user":"bob"`)
	})
}
