package redisbridge

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// subject is a Bridge with what the contract's tests need to bring it into odd
// states. raw may do what no Bridge does, and is not under guard.
type subject struct {
	*bridge
	tb      testing.TB
	raw     redis.UniversalClient
	advance func(time.Duration)
}

func (s subject) Advance(d time.Duration) { s.advance(d) }

// Flush deletes all keys of the stage, and not those of others.
func (s subject) Flush() {
	for _, k := range s.every() {
		require.NoError(s.tb, s.raw.Unlink(context.Background(), k).Err())
	}
}

// every returns all keys of the stage.
func (s subject) every() []string {
	ctx := context.Background()
	var all []string
	read := func(c redis.Cmdable) error {
		scan := c.Scan(ctx, 0, escapeGlob(s.keys.prefix)+"*", 500).Iterator()
		all = slices.AppendSeq(all, scan.Vals(ctx))
		return scan.Err()
	}
	if c, ok := s.raw.(*redis.ClusterClient); ok {
		node, err := c.MasterForKey(ctx, s.keys.instances())
		require.NoError(s.tb, err)
		require.NoError(s.tb, read(node))
		return all
	}
	require.NoError(s.tb, read(s.raw))
	return all
}

func (s subject) Evict(k registrytest.Key) {
	ctx, keys := context.Background(), s.keys
	var err error
	switch k.Kind {
	case registrytest.BeatEntry:
		err = s.raw.ZRem(ctx, keys.instances(), k.Instance.String()).Err()
	case registrytest.TombEntry:
		err = s.raw.ZRem(ctx, keys.tombstones(), k.Instance.String()).Err()
	case registrytest.GuestsKey:
		err = s.raw.Unlink(ctx, keys.guests(k.Room), keys.guestState(k.Room)).Err()
	default:
		key := map[registrytest.KeyKind]string{
			registrytest.MarkerKey: keys.marker(), registrytest.LeaseKey: keys.leader(), registrytest.TermKey: keys.term(),
			registrytest.EpochKey:    keys.epoch(),
			registrytest.RegistryKey: keys.registry(k.Instance.Name), registrytest.PulseKey: keys.heartbeat(k.Instance),
			registrytest.VotesKey: keys.observed(k.Instance), registrytest.RoomIndexKey: keys.roomsOf(k.Instance),
			registrytest.PeerIndexKey: keys.peersOf(k.Instance), registrytest.RoomKey: keys.room(k.Room),
			registrytest.PeersKey: keys.peers(k.Room), registrytest.DeparturesKey: keys.left(),
		}[k.Kind]
		require.NotEmpty(s.tb, key)
		err = s.raw.Unlink(ctx, key).Err()
	}
	require.NoError(s.tb, err)
}

func (s subject) PeersIn(room presence.RoomID) (all []registrytest.Peer) {
	ctx := context.Background()
	rows, err := s.raw.HGetAll(ctx, s.keys.peers(room)).Result()
	require.NoError(s.tb, err)
	data, err := s.raw.HGetAll(ctx, s.keys.guestState(room)).Result()
	require.NoError(s.tb, err)
	var d decoder
	for id, row := range rows {
		guest := strings.Fields(row)[1]
		p := registrytest.Peer{Peer: model.PeerID(id), Guest: model.GuestID(guest), Data: bytesOf(data[guest])}
		p.Owner, p.Version = d.peer(row)
		all = append(all, p)
	}
	require.NoError(s.tb, d.err)
	return all
}

func (s subject) Departures() (all []registrytest.Departure) {
	entries, err := s.raw.XRange(context.Background(), s.keys.left(), "-", "+").Result()
	require.NoError(s.tb, err)
	var d decoder
	for _, e := range entries {
		all = append(all, registrytest.Departure{
			Room: presence.RoomID(text(e.Values["room"])), Peer: model.PeerID(text(e.Values["peer"])),
			Guest: model.GuestID(text(e.Values["guest"])), Owner: d.instance(text(e.Values["owner"])),
		})
	}
	require.NoError(s.tb, d.err)
	return all
}

func (s subject) PersistLease() {
	require.NoError(s.tb, s.raw.Persist(context.Background(), s.keys.leader()).Err())
}

// unhurried gives commands a deadline that a busy machine keeps. Nothing else here goes
// by the heartbeat.
func unhurried(o *Options) { o.lax, o.Liveness.Heartbeat = true, time.Minute }

// onMini opens subjects on one miniredis each, with scripts changed by edit.
func onMini(t *testing.T, cfg registry.Config, edit func(name, source string) string) subject {
	t.Helper()
	m := mini(t)
	b := open(t, m.url(), func(o *Options) { o.Liveness, o.edit = cfg, edit }, unhurried)
	return subject{b, t, rawTo(t, m.Addr()), m.advance}
}

func rawTo(tb testing.TB, address string) redis.UniversalClient {
	tb.Helper()
	c := redis.NewClient(&redis.Options{Addr: address, Protocol: 2, DisableIdentity: true})
	tb.Cleanup(func() { _ = c.Close() })
	return c
}

func TestContract_on_miniredis(t *testing.T) {
	contract(t, miniSubjects(t))
}

func TestDiffer_on_miniredis(t *testing.T) {
	registrytest.Differ(t, miniSubjects(t))
}

// miniSubjects skips the test if a real server runs the same scripts, which is much faster.
func miniSubjects(t *testing.T) opener {
	if testing.Short() || os.Getenv(servers.RedisVariable) != "" {
		soakOnly(t)
	}
	edit := mutation(t)
	return func(t *testing.T, cfg registry.Config) registrytest.Subject { return onMini(t, cfg, edit) }
}

func TestContract_on_a_server(t *testing.T) {
	t.Parallel()
	url := realRedis(t)
	o, err := redis.ParseURL(url)
	require.NoError(t, err)
	contract(t, func(t *testing.T, cfg registry.Config) registrytest.Subject {
		b := open(t, url, func(o *Options) { o.Liveness = cfg }, unhurried)
		cleanUp(t, b)
		return subject{b, t, rawTo(t, o.Addr), pass}
	})
}

// pass lets time pass on a server that has its own.
func pass(d time.Duration) { <-time.After(d) }
