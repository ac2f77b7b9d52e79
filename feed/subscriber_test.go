package feed

import (
	"context"
	"fmt"
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/leak"
	"github.com/kith-nearby/kith/internal/servers"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

const patience, poll = time.Minute, 10 * time.Millisecond

func TestMain(m *testing.M) { os.Exit(leak.Check(m.Run, nil)) }

func documented(t *testing.T, pattern string) [][]string {
	page, err := os.ReadFile("../docs/feed.md")
	require.NoError(t, err)
	found := regexp.MustCompile(pattern).FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, found)
	return found
}

func TestFollowWithTheDocumentedACL(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	redis := servers.StartRedis(t, strings.Fields("--user "+documented(t, `ACL SETUSER (.*)`)[0][1])...)
	url := "redis://feed:PASSWORD@" + redis.Addr + "/3"
	server, err := redisbridge.OpenPubSub(url, patience)
	require.NoError(t, err)
	defer server.Close()
	require.NoError(t, server.Check(ctx, "dev"))
	require.ErrorContains(t, server.Check(ctx, "other"), "NOPERM")
	publish := func(user string, ts int) {
		_, err := server.Publish(ctx, 1, func(int, []byte, []byte) ([]byte, []byte) {
			return []byte("kith:dev:loc:" + user), fmt.Appendf(nil, `{"user":%q,"lat":1,"lng":2,"ts":%d,"precision":"exact"}`, user, ts)
		})
		require.NoError(t, err)
	}
	s, err := Open(ctx, Options{Ring: []string{url}})
	require.NoError(t, err)
	defer s.Close()
	expect := func(user string, ts int64) {
		p, err := s.Next(ctx)
		require.NoError(t, err)
		require.Equal(t, Position{User: user, Lat: 1, Lng: 2, TS: ts, Precision: "exact"}, p)
	}
	subscribed := func(want string) {
		require.Eventually(t, func() bool {
			keys, err := server.SubscribedKeys(ctx, "dev")
			return err == nil && strings.Join(keys, " ") == want
		}, patience, poll)
	}

	_, err = s.Follow("ann", "*")
	require.ErrorContains(t, err, "user 2")
	stopBoth, err := s.Follow("ann", "bob")
	require.NoError(t, err)
	stopBob, err := s.Follow("bob")
	require.NoError(t, err)
	require.NoError(t, s.Wait(ctx))
	publish("ann", 1)
	publish("bob", 1)
	publish("bob", 2)
	require.Eventually(t, func() bool { return s.Stats() == Stats{Channels: 2, Dropped: 1} }, patience, poll)
	stopBoth()
	stopBoth()
	expect("bob", 2)
	subscribed("bob")

	redis.Kill()
	require.Eventually(t, func() bool { return s.Stats().Pending == 1 }, patience, poll)
	redis.Process, err = redis.Restart(ctx)
	require.NoError(t, err)
	require.NoError(t, s.Wait(ctx))
	publish("bob", 3)
	expect("bob", 3)
	stopBob()
	subscribed("")

	s.Close()
	_, err = s.Next(ctx)
	require.ErrorIs(t, err, ErrClosed)
}

func TestResubscriptionsArePaced(t *testing.T) {
	old, next := servers.StartRedis(t), servers.StartRedis(t)
	s, err := Open(t.Context(), Options{Ring: []string{"redis://" + old.Addr + "#s1"}})
	require.NoError(t, err)
	const users = 1000
	for i := range users {
		_, err = s.Follow(strconv.Itoa(i))
		require.NoError(t, err)
	}
	announced := s.routes.ring
	announced.Next, announced.MoveMS = []ring.Slot{{Name: "s1", Server: ring.Server("redis://" + next.Addr)}}, ring.MaxMove.Milliseconds()
	s.apply(announced)
	began := time.Now()
	s.Close()

	require.Len(t, s.links[old.Addr].wanted, users)
	l := s.links[next.Addr]
	l.takeDue(began.Add(ring.MaxMove / 4))
	require.InDelta(t, users/2, len(l.sent), users/5)
	l.takeDue(began.Add(ring.MaxMove / 2))
	require.Len(t, l.sent, users)
}

func TestDocumentedCells(t *testing.T) {
	geohash := func(lat float64) string {
		p, err := geo.FromDegrees(lat, 9)
		require.NoError(t, err)
		return presence.StrangerCells(2000).At(p).String()
	}
	for _, row := range documented(t, `\| ([\d.]+)° \| (\d) \|`) {
		limit, _ := strconv.ParseFloat(row[1], 64)
		characters, _ := strconv.Atoi(row[2])
		require.Len(t, geohash(limit-1e-6), characters)
		require.Less(t, len(geohash(limit+1e-6)), characters)
	}
	require.Equal(t, "b 0", geohash(89)+" "+geohash(-89))
}

func FuzzDecode(f *testing.F) {
	for _, seed := range []string{`{"user":"a","lat":1,"lng":2,"ts":3,"precision":"area","seen":"1h"}`, `{"user":"a","lat":91,"lng":0}`, `null`, ``} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, payload string) {
		if p, ok := decode(payload); ok {
			require.True(t, p.User != "" && math.Abs(p.Lat) <= 90 && math.Abs(p.Lng) <= 180)
		}
	})
}
