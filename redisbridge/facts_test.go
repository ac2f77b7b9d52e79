package redisbridge

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
)

func TestFacts_of_a_server(t *testing.T) {
	p := launch(t, "--maxmemory", "100mb", "--maxmemory-policy", "volatile-lru", "--min-replicas-to-write", "0", "--save", "60 1",
		"--appendonly", "yes", "--appendfsync", "everysec", "--maxclients", "123")
	began := time.Now()
	f, err := open(t, p.url()).Facts(context.Background())
	require.NoError(t, err)
	require.NotEmpty(t, f.Version)
	require.Len(t, f.Server, 40)
	require.Equal(t, "standalone", f.Mode)
	require.Equal(t, "master", f.Role)
	require.EqualValues(t, 100<<20, *f.MaxMemory)
	require.Equal(t, "volatile-lru", f.Policy)
	require.True(t, *f.AOF)
	require.True(t, *f.RDB)
	require.Equal(t, "everysec", f.AppendFsync)
	require.Zero(t, *f.MinReplicas)
	require.Zero(t, *f.Replicas)
	require.EqualValues(t, 123, *f.MaxClients)
	require.Equal(t, pings, f.Pings)
	require.Positive(t, *f.UsedMemory)
	require.Less(t, f.Offset.Abs(), time.Since(began)+100*time.Millisecond, "it is this machine's clock")
	require.Positive(t, f.Median)
	require.LessOrEqual(t, f.Median, f.Worst)
}

func TestFacts_that_are_forbidden_are_unknown(t *testing.T) {
	p := launch(t)
	raw := p.raw(t)
	require.NoError(t, raw.Do(context.Background(), "acl", "setuser", "u", "on", ">p", "~*", "+@all", "-info", "-config", "-cluster").Err())
	b := open(t, "redis://u:p@"+p.address())
	f, err := b.Facts(context.Background())
	require.NoError(t, err)
	require.Equal(t, Facts{Mode: "standalone", Offset: f.Offset, Pings: f.Pings, Median: f.Median, Worst: f.Worst}, f)
	born(t, b, "a") // and the rest works
}

func TestFacts_of_what_is_no_server(t *testing.T) {
	f, err := open(t, mini(t).url()).Facts(context.Background())
	require.NoError(t, err)
	require.Equal(t, "standalone", f.Mode)
	require.Empty(t, f.Version)
	require.Nil(t, f.AOF)
}

func TestFacts_know_the_offset_of_the_clock(t *testing.T) {
	m := mini(t) // whose clock stands in 2027
	f, err := open(t, m.url(), func(o *Options) { o.now = func() time.Time { return time.UnixMilli(1_799_999_990_000) } }).Facts(context.Background())
	require.NoError(t, err)
	require.Equal(t, 10*time.Second, f.Offset)
}

// TestFacts_OfASlowServer measures for a while only, and once at least.
func TestFacts_OfASlowServer(t *testing.T) {
	for trip, want := range map[time.Duration]int{10 * time.Millisecond: pings, 300 * time.Millisecond: 2, 5 * time.Second: 1} {
		now := time.UnixMilli(1_800_000_000_000)
		f, err := open(t, mini(t).url(), func(o *Options) {
			o.now = func() time.Time { // each look at the clock, of which a round trip has two
				now = now.Add(trip)
				return now
			}
		}).Facts(context.Background())
		require.NoError(t, err)
		require.Equal(t, want, f.Pings, trip)
		require.Equal(t, []time.Duration{trip, trip}, []time.Duration{f.Median, f.Worst})
	}
}

// TestFacts_ThatAreRefused tells a server that lets this user not in, or not do
// what is needed, from one that does not answer.
func TestFacts_ThatAreRefused(t *testing.T) {
	p := launch(t)
	raw := p.raw(t)
	ctx := context.Background()
	require.NoError(t, raw.Do(ctx, "acl", "setuser", "timeless", "on", ">p", "~*", "+@all", "-time").Err())
	_, err := open(t, "redis://timeless:p@"+p.address()).Facts(ctx)
	require.ErrorIs(t, err, ErrRefused)
	require.ErrorContains(t, err, "NOPERM")

	require.NoError(t, raw.Do(ctx, "acl", "setuser", "elsewhere", "on", ">p", "~other:*", "+@all").Err())
	b := open(t, "redis://elsewhere:p@"+p.address())
	_, err = b.Facts(ctx)
	require.NoError(t, err)
	require.ErrorIs(t, b.MayList(ctx), ErrRefused)

	b = open(t, p.url()) // and then its password is changed
	require.NoError(t, raw.ConfigSet(ctx, "requirepass", "geheim").Err())
	require.NoError(t, raw.Do(ctx, "auth", "geheim").Err())
	require.NoError(t, raw.ClientKillByFilter(ctx, "type", "normal", "skipme", "yes").Err())
	for range 2 { // the first finds its connection closed
		if _, err = b.Facts(ctx); err != nil && !errors.Is(err, registry.ErrUnreachable) {
			break
		}
	}
	require.ErrorIs(t, err, ErrRefused)
	require.NotErrorIs(t, err, registry.ErrUnreachable)
	require.ErrorIs(t, b.MayList(ctx), ErrRefused)

	p.Kill()
	require.NoError(t, b.MayList(ctx))
	_, err = b.Facts(ctx)
	require.ErrorIs(t, err, registry.ErrUnreachable)
	require.NotErrorIs(t, err, ErrRefused)
}
