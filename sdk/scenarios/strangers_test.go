package scenarios

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

var poolScenarios = map[string]func(*run){
	"only an empty pool makes a pool's member public": func(r *run) {
		r.token = func(bool) string { return nodetest.PoolToken(r.user, "fair") }
		c := r.start(perfect)
		for _, step := range []struct {
			optIn message
			pool  string
		}{{message{"pool": "fair"}, "fair"}, {message{}, "fair"}, {message{"linger": true}, "fair"}, {message{"pool": ""}, ""}} {
			step.optIn["type"], step.optIn["on"] = "strangers", true
			r.succeeds(c, step.optIn)
			var own kith.Strangers
			require.NoError(r.t, json.Unmarshal([]byte(r.request(r.token(false), http.MethodGet, "/v1/strangers", "")), &own))
			require.NotZero(r.t, own.Until)
			require.Equal(r.t, step.pool, own.Pool, "after %v", step.optIn)
			r.succeeds(c, message{"type": "strangers", "on": false})
		}
	},
}

// The other SDKs have the same test among their own.
func TestGo_StrangersInAPool(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	cfg := nodetest.Config(t)
	cfg.Strangers.Tick, cfg.Strangers.Most = time.Second, 2
	n, err := node.Open(t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	defer func() { require.NoError(t, n.Close(context.Background())) }()
	ctx, stop := context.WithTimeout(t.Context(), 3*time.Minute)
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	eventually := func(done func() bool) { require.Eventually(t, done, 2*time.Minute, 300*time.Millisecond) }

	clients := map[string]*kith.Client{}
	var notice atomic.Value
	var changed sync.Map // the ids of greetings
	for _, user := range []string{"kim", "lee", "max", "ned"} {
		c := kith.New(kith.Options{
			URL: "ws" + strings.TrimPrefix(n.PublicURL(), "http"), OnNotice: func(n kith.Notice) { notice.Store(n) },
			OnMe: func(m kith.Me) {
				for _, id := range m.Greetings {
					changed.Store(id, true)
				}
			},
			Token: func(context.Context) (string, error) { return nodetest.PoolToken(user, "fair"), nil },
		})
		running.Go(func() { _ = c.Run(ctx) })
		_, err := c.Fix(kith.Fix{Lat: 52.5, Lng: 13.4})
		require.NoError(t, errors.Join(err, c.Flush(ctx)))
		listing := kith.Listing{Name: user + "!", Card: kith.StrangerCard(`{"text":"` + user + `"}`), Linger: true, Pool: "fair"}
		eventually(func() bool { return c.MeetStrangersAs(ctx, time.Hour, listing) == nil })
		clients[user] = c
	}
	kim, lee := clients["kim"], clients["lee"]

	var first kith.Strangers
	found := map[string]kith.Stranger{}
	eventually(func() bool {
		first, _ = kim.ListStrangers(ctx, "")
		second, _ := kim.ListStrangers(ctx, first.More)
		clear(found)
		for _, s := range append(second.Near, first.Near...) {
			found[s.Name] = s
		}
		return first.More != "" && len(found) == 3
	})
	require.Equal(t, "ok", first.Status)
	require.Equal(t, kith.Listing{Name: "kim!", Card: `{"text":"kim"}`, Linger: true, Pool: "fair"}, first.Listing)
	require.EqualValues(t, `{"text":"lee"}`, found["lee!"].Card)

	require.NoError(t, kim.GreetStrangerWith(ctx, found["lee!"].ID, "Hello"))
	eventually(func() bool {
		page, err := lee.ListGreetings(ctx, "")
		if err != nil || len(page.Greetings) == 0 {
			return false
		}
		return notice.Load() == kith.Notice{User: page.Greetings[0].ID, Op: "requested", Stranger: true, Name: "kim!", Text: "Hello"}
	})
	talkAndAccept(t, kim, lee, &changed)
	require.NoError(t, lee.ReportStranger(ctx, "kim", "spam"))
	blocks, err := lee.StrangerBlocks(ctx)
	require.NoError(t, err)
	require.Len(t, blocks, 1)
	require.Equal(t, "kim!", blocks[0].Name)
	require.NoError(t, lee.UnblockStranger(ctx, blocks[0].ID))
	blocks, err = lee.StrangerBlocks(ctx)
	require.NoError(t, err)
	require.Empty(t, blocks)
}

// talkAndAccept continues Kim's greeting to Lee.
func talkAndAccept(t *testing.T, kim, lee *kith.Client, changed *sync.Map) {
	ctx := t.Context()
	list := func(c *kith.Client) []kith.Greeting {
		page, err := c.ListGreetings(ctx, "")
		require.NoError(t, err)
		require.Equal(t, "opt_in", page.MatchShare)
		require.True(t, page.Replies)
		return page.Greetings
	}
	pools, err := kim.Pools(ctx)
	require.NoError(t, err)
	require.Equal(t, []string{"fair"}, pools)
	received := list(lee)[0]
	require.EqualValues(t, `{"text":"kim"}`, received.Card)
	require.Eventually(t, func() bool { _, told := changed.Load(received.ID); return told }, 2*time.Minute, 20*time.Millisecond)
	for range 2 {
		require.NoError(t, lee.ReplyToGreeting(ctx, received.ID, "Hi", "one key"))
	}
	require.NoError(t, lee.AcceptGreeting(ctx, received.ID))
	sent := list(kim)[0]
	require.Equal(t, []any{true, "lee!", "accepted", "lee", 2}, []any{sent.Sent, sent.Name, sent.State, sent.User, len(sent.Messages)})
	require.Equal(t, "Hi", sent.Messages[1].Text)
	require.NoError(t, kim.CloseGreeting(ctx, sent.ID))
	require.Empty(t, list(kim))
}
