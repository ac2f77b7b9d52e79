package bench

import (
	"context"
	"log/slog"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/feed/feedtest"
	"github.com/kith-nearby/kith/internal/feed/publisher"
	feedring "github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

func openFeedPublisher(b *testing.B, r *feedtest.Ring, node string) *publisher.Publisher {
	p, err := publisher.Open(publisher.Options{
		Etcd: r.Endpoints(), Stage: feedtest.Stage, Node: node,
		CacheFile: filepath.Join(b.TempDir(), "ring.json"), Log: slog.New(slog.DiscardHandler),
	})
	require.NoError(b, err)
	b.Cleanup(func() { p.Close(context.Background()) })
	return p
}

type feedUsers []string

func newFeedUsers(n int) (users feedUsers) {
	for i := range n {
		users = append(users, string(publicID(presence.UserID(i+1))))
	}
	return users
}

// position allocates, as a user's Core does.
func (u feedUsers) position(i int, ts presence.Millis) *model.FeedPosition {
	return &model.FeedPosition{User: presence.UserID(i + 1), Name: u[i], At: geo.Point{Lat: 481_234_567 + int32(i), Lng: 111_234_567}, TS: ts}
}

// BenchmarkFeedPublish creates, hashes, queues, encodes and publishes one position per user
// on four servers. The baseline sends the same bytes with go-redis in full pipelines of the
// same length; its commands are encoded and assigned to servers before the clock starts.
func BenchmarkFeedPublish(b *testing.B) {
	const ts = 1_800_000_000_123
	r, users := feedtest.Start(b, 4, 0), newFeedUsers(fromEnv("KITH_BENCH_FEED_USERS", 400_000, strconv.Atoi))
	p, locate := openFeedPublisher(b, r, "n1"), feedring.Locator(r.Stored(b).Ring.Slots)
	commands := map[string][][]any{}
	for i, user := range users {
		commands[locate(user)] = append(commands[locate(user)], []any{"publish", "kith:dev:loc:" + user, wire.AppendFeedPosition(nil, users.position(i, ts))})
	}
	ours := func() {
		before, deadline := p.Published(), time.Now().Add(time.Minute)
		await := func(n int) {
			for int(p.Published()-before) < n {
				require.True(b, time.Now().Before(deadline), "positions were dropped")
				time.Sleep(50 * time.Microsecond)
			}
		}
		for i := range users {
			if p.Publish(users.position(i, ts)); i%256 == 0 {
				await(i - 32*publisher.BatchSize)
			}
		}
		await(len(users))
	}
	rate := func(run func()) float64 {
		start := time.Now()
		run()
		return float64(len(users)) / time.Since(start).Seconds()
	}
	var rates, peers, ratios []float64
	for range 9 {
		peer, own := rate(func() { barePublish(b, commands) }), rate(ours)
		rates, peers, ratios = append(rates, own), append(peers, peer), append(ratios, own/peer)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(rates), "fixes/s")
	b.ReportMetric(median(ratios), "x-peer")
	results.add(figure{
		Name: "fixes into the location feed, four Redis servers", Unit: "fixes/s", Value: median(rates),
		Peer: "go-redis pipelines of PUBLISH, encoded beforehand", Than: median(peers), Ratio: median(ratios),
		Goal: "≥ 0.7 × peer", Met: median(ratios) >= 0.7,
	})
}

func barePublish(b *testing.B, commands map[string][][]any) {
	var senders sync.WaitGroup
	for address, all := range commands {
		senders.Go(func() {
			client := redis.NewClient(&redis.Options{Addr: address, Protocol: 2, DisableIdentity: true})
			defer client.Close()
			ctx, pipe := context.Background(), client.Pipeline()
			for i, arguments := range all {
				if _ = pipe.Process(ctx, redis.NewIntCmd(ctx, arguments...)); pipe.Len() == publisher.BatchSize || i == len(all)-1 {
					_, err := pipe.Exec(ctx)
					assert.NoError(b, err)
				}
			}
		})
	}
	senders.Wait()
}
