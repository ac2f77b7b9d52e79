package redisbridge

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"hash/fnv"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	miniserver "github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/testkit/dnstest"
	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestMain(m *testing.M) {
	dnstest.Install()
	os.Exit(leak.Check(m.Run, nil))
}

func sourceFiles() fs.FS { return os.DirFS(".") }

// newStage is a stage that nobody else has.
func newStage() string {
	var b [6]byte
	_, _ = rand.Read(b[:])
	return "test-" + hex.EncodeToString(b[:])
}

// open opens a Bridge on a stage of its own, under guard.
func open(tb testing.TB, url string, change ...func(*Options)) *bridge {
	tb.Helper()
	o := Options{URL: url, Stage: newStage(), Liveness: registry.Default()}
	for _, f := range change {
		f(&o)
	}
	o.hook = newGuard(tb, o.Stage)
	b, err := Open(context.Background(), o)
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = b.Close() })
	return b.impl.(*bridge)
}

// tiny is a miniredis whose clock stands until it is moved.
type tiny struct {
	*miniredis.Miniredis
	mu  sync.Mutex
	now time.Time
}

func mini(tb testing.TB) *tiny {
	tb.Helper()
	m := &tiny{Miniredis: miniredis.NewMiniRedis(), now: time.UnixMilli(1_800_000_000_000)}
	m.ClockTTL(true)
	m.SetTime(m.now)
	require.NoError(tb, m.Start())
	tb.Cleanup(m.Close)
	m.Server().SetPreHook(m.inPages)
	return m
}

func (m *tiny) url() string { return "redis://" + m.Addr() }

// advance moves the clock; keys lapse by it.
func (m *tiny) advance(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.now = m.now.Add(d)
	m.SetTime(m.now)
}

// inPages carries out SCAN and its like in pages of COUNT, which miniredis does
// not: in the order of hashes, so that what stays is in one of them.
func (m *tiny) inPages(c *miniserver.Peer, name string, args ...string) bool {
	name = strings.ToUpper(name)
	if !strings.HasSuffix(name, "SCAN") {
		return false
	}
	key := ""
	if name != "SCAN" {
		key, args = args[0], args[1:]
	}
	from, _ := strconv.ParseUint(args[0], 10, 64)
	count, match := 10, ""
	for i := 1; i+1 < len(args); i += 2 {
		switch strings.ToUpper(args[i]) {
		case "COUNT":
			count, _ = strconv.Atoi(args[i+1])
		case "MATCH":
			match = args[i+1]
		}
	}
	items := m.scanned(name, key)
	slices.SortFunc(items, func(a, b scanItem) int { return cmp.Compare(a.place(), b.place()) })
	var page []string
	next := uint64(0)
	for _, item := range items {
		if item.place() < from {
			continue
		}
		if len(page) >= count*len(item) {
			next = item.place()
			break
		}
		if ok, _ := path.Match(match, item[0]); ok || match == "" {
			page = append(page, item...)
		}
	}
	c.WriteLen(2)
	c.WriteBulk(strconv.FormatUint(next, 10))
	c.WriteStrings(page)
	return true
}

// scanItem is an entry, with its value or score if it has one.
type scanItem []string

// place is never 0.
func (i scanItem) place() uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(i[0]))
	return h.Sum64() | 1
}

func (m *tiny) scanned(name, key string) []scanItem {
	var items []scanItem
	switch name {
	case "SCAN":
		for _, k := range m.Keys() {
			items = append(items, scanItem{k})
		}
	case "SSCAN":
		members, _ := m.Members(key)
		for _, e := range members {
			items = append(items, scanItem{e})
		}
	case "HSCAN":
		fields, _ := m.HKeys(key)
		for _, f := range fields {
			items = append(items, scanItem{f, m.HGet(key, f)})
		}
	case "ZSCAN":
		scores, _ := m.SortedSet(key)
		for e, score := range scores {
			items = append(items, scanItem{e, strconv.FormatFloat(score, 'g', 17, 64)})
		}
	}
	return items
}

// realRedis is the URL of the shared server.
func realRedis(tb testing.TB) string { return servers.Shared(tb, servers.RedisVariable) }

// onBoth runs a test on miniredis and on a real server.
func onBoth(t *testing.T, test func(*testing.T, *bridge)) {
	t.Run("Miniredis", func(t *testing.T) { test(t, open(t, mini(t).url())) })
	t.Run("Server", func(t *testing.T) {
		b := open(t, realRedis(t))
		cleanUp(t, b)
		test(t, b)
	})
}

// rawOf is a client of a bridge's server that nothing guards.
func rawOf(b *bridge) (*redis.Client, error) {
	s, err := b.client.server(context.Background())
	if err != nil {
		return nil, err
	}
	return redis.NewClient(&redis.Options{Addr: s.Options().Addr, DB: s.Options().DB, Protocol: 2, DisableIdentity: true}), nil
}

// cleanUp removes the keys of a bridge's stage at the end of the test.
func cleanUp(tb testing.TB, b *bridge) {
	tb.Helper()
	tb.Cleanup(func() {
		raw, err := rawOf(b)
		if err != nil {
			return
		}
		defer raw.Close()
		var at uint64
		for {
			var page []string
			page, at, err = raw.Scan(context.Background(), at, escapeGlob(b.keys.prefix)+"*", 500).Result()
			if err != nil {
				return
			}
			if len(page) > 0 {
				_ = raw.Unlink(context.Background(), page...).Err()
			}
			if at == 0 {
				return
			}
		}
	})
}

// must carries out a command.
func must[R registry.Reply](tb testing.TB, b *bridge, c registry.Command) R {
	tb.Helper()
	reply, err := b.Do(context.Background(), c)
	require.NoError(tb, err)
	r, ok := reply.(R)
	require.True(tb, ok, "%T answers %T", reply, c)
	return r
}

// born registers an instance that beats.
func born(tb testing.TB, b *bridge, name string) registry.Life {
	tb.Helper()
	boot := registry.Boot(newStage()[5:])
	r := must[registry.Done](tb, b, registry.Register{Name: name, Boot: boot, Addresses: registry.Addresses{Public: "http://" + name}})
	require.Equal(tb, registry.OK, r.Code)
	return registry.Life{Instance: model.Instance{Name: name, Epoch: r.Epoch}, Boot: boot}
}

func TestSmoke(t *testing.T) {
	b := open(t, mini(t).url())
	a := born(t, b, "a")
	beat := must[registry.Done](t, b, registry.Beat{Life: a, Marker: "m"})
	require.NotEmpty(t, beat.Server)
	require.Equal(t, registry.Done{Now: 1_800_000_000_000, Marker: "m", Server: beat.Server, Seq: 1}, beat)
	p := must[registry.Pinned](t, b, registry.Pin{Life: a, Room: "r", Meta: []byte("meta"), Takeover: 35_000})
	require.Equal(t, registry.OK, p.Code)
	require.Equal(t, registry.OK, must[registry.Done](t, b, registry.UpsertPeer{Life: a, Room: "r", Epoch: p.Epoch, Peer: "p", Guest: "g", Version: 1 << 63}).Code)
	l := must[registry.Listing](t, b, registry.List{})
	require.Len(t, l.Rows, 1)
	require.Equal(t, registry.Live, l.Rows[0].State)
}
