package feed

import (
	"bufio"
	"context"
	"fmt"
	"math"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/servers"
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

// command sends one inline command as a user, and returns the first line of the reply.
func command(t *testing.T, address, user, text string) string {
	conn, err := net.Dial("tcp", address)
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(patience)))
	_, err = fmt.Fprintf(conn, "AUTH %s PASSWORD\r\n%s\r\n", user, text)
	require.NoError(t, err)
	in := bufio.NewScanner(conn)
	require.True(t, in.Scan() && in.Text() == "+OK" && in.Scan(), in.Text())
	return in.Text()
}

func TestDocumentedPatternsWithTheDocumentedACL(t *testing.T) {
	t.Parallel()
	redis := servers.StartRedis(t, "--acl-pubsub-default", "allchannels") // the default of Redis 6.2
	require.Equal(t, "+OK", command(t, redis.Addr, "default", documented(t, `ACL SETUSER .*`)[0][0]))
	for _, pattern := range documented(t, `PSUBSCRIBE (kith:[\w<>:*]+)`) {
		for _, verb := range []string{"PSUBSCRIBE ", "PUNSUBSCRIBE "} {
			require.Equal(t, "*3", command(t, redis.Addr, "feed", verb+strings.Replace(pattern[1], "<stage>", "dev", 1)))
		}
	}
	require.Contains(t, command(t, redis.Addr, "feed", "PSUBSCRIBE *"), "NOPERM")
}

func TestDeniedChannelsDoNotSilenceOthers(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	redis := servers.StartRedis(t)
	admin := func(text string) string { return command(t, redis.Addr, "default", text) }
	require.Equal(t, "+OK", admin("ACL SETUSER feed on >PASSWORD +@all resetchannels &kith:dev:loc:a*"))
	s, err := Open(ctx, Options{Ring: []string{"redis://feed:PASSWORD@" + redis.Addr}})
	require.NoError(t, err)
	defer s.Close()
	delivers := func(user string) {
		require.Equal(t, ":1", admin(fmt.Sprintf(`PUBLISH kith:dev:loc:%s '{"user":%[1]q,"lat":1,"lng":2}'`, user)))
		p, err := s.Next(ctx)
		require.NoError(t, err)
		require.Equal(t, user, p.User)
	}

	_, err = s.Follow("ann", "bob", "amy")
	require.NoError(t, err)
	require.ErrorContains(t, s.Wait(ctx), "denies kith:dev:loc:bob")
	delivers("ann")
	delivers("amy")
	require.Equal(t, []string{"kith:dev:loc:bob"}, s.Denied())

	stop, err := s.FollowNear(47.141, 9.521)
	require.NoError(t, err)
	err = s.Wait(ctx)
	require.ErrorIs(t, err, ErrDenied)
	require.ErrorContains(t, err, "denies kith:dev:cell:* and 9 more")
	stop()

	// Redis closes the connection of a subscriber that loses a channel.
	require.Equal(t, "+OK", admin("ACL SETUSER feed resetchannels &kith:dev:loc:ann &kith:dev:loc:bob"))
	require.Eventually(t, func() bool {
		return slices.Equal(s.Denied(), []string{"kith:dev:loc:amy"}) && s.Stats().Pending == 1
	}, patience, poll)
	delivers("ann")
	delivers("bob")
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
		return model.StrangerCells(2000).At(p).String()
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
