package publisher

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/feed/feedtest"
	"github.com/kith-nearby/kith/internal/feed/latest"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

const patience = time.Minute

func TestMain(m *testing.M) { os.Exit(leak.Check(m.Run, nil)) }

func eventually(t *testing.T, condition func() bool) {
	t.Helper()
	require.Eventually(t, condition, patience, 20*time.Millisecond)
}

func open(t *testing.T, opt Options) *Publisher {
	opt.Stage, opt.Log = feedtest.Stage, slog.New(slog.NewTextHandler(t.Output(), nil)).With("node", opt.Node)
	p, err := Open(opt)
	require.NoError(t, err)
	t.Cleanup(func() { p.Close(context.Background()) })
	return p
}

func position(user, ts int) *model.FeedPosition {
	return &model.FeedPosition{User: presence.UserID(user), Name: fmt.Sprint("u", user), TS: presence.Millis(ts)}
}

func (p *Publisher) tally() map[string]int {
	counts := map[string]int{}
	for o, name := range outcomeNames {
		if n := p.counts[o].Load(); n > 0 {
			counts[name] = int(n)
		}
	}
	return counts
}

func TestF2_F3_QueueOfAStalledServer(t *testing.T) {
	redis := servers.StartRedis(t)
	scan := feedtest.Scan(t, redis)
	p := open(t, Options{Ring: []string{"redis://" + redis.Addr}})
	working := p.routing()
	working.servers[0].retire()
	p.current = routing{}
	p.Publish(position(1, 0))
	p.current = routing{table: working.table, servers: []*server{{queue: latest.New[queueKey, message](3), retire: func() {}}}}

	p.enqueue(message{position(1, 1), -maxAge})
	p.Publish(position(2, 1))
	p.Publish(position(3, 1))
	p.Publish(position(4, 1))
	p.Publish(position(3, 2))
	p.Withdraw(&model.FeedWithdrawal{User: 2})
	p.apply(working.ring, 0)

	eventually(t, func() bool { return p.Published() > 0 && len(scan()) > 0 })
	require.Equal(t, map[string]int{"no_ring": 1, "expired": 1, "withdrawn": 1, "replaced": 1, "queue_full": 1, "published": 1}, p.tally())
	require.Equal(t, []feedtest.Message{{
		Server: redis.Addr, Channel: "kith:dev:loc:u3", Payload: `{"user":"u3","lat":0,"lng":0,"ts":2,"precision":"exact"}`,
	}}, scan())
}

func TestF1_FrozenServerAffectsOnlyItsChannels(t *testing.T) {
	t.Parallel()
	frozen, working := servers.StartRedis(t), servers.StartRedis(t)
	scan := feedtest.Scan(t, frozen)
	frozen.Signal(syscall.SIGSTOP)
	p := open(t, Options{Ring: []string{"redis://" + frozen.Addr + "#s1", "redis://" + working.Addr + "#s2"}})
	users, locate := map[string][]int{}, ring.Locator(p.routing().ring.Slots)
	for user := range 100 {
		address := locate(position(user, 1).Name)
		users[address] = append(users[address], user)
		p.Publish(position(user, 1))
	}
	eventually(t, func() bool {
		return p.tally()["published"] == len(users[working.Addr]) && p.tally()["failed"] == len(users[frozen.Addr])
	})

	frozen.Signal(syscall.SIGCONT)
	eventually(t, func() bool {
		p.Publish(position(users[frozen.Addr][0], 2))
		return len(scan()) > 0
	})
	require.Contains(t, scan()[0].Payload, `"ts":2`, "old positions are not delivered late")
}
