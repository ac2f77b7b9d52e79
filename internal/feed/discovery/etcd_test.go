package discovery

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestRingInEtcd(t *testing.T) {
	ctx := t.Context()
	e, err := Open(ctx, []string{servers.StartEtcd(t).URL}, "test")
	require.NoError(t, err)
	defer e.Close()
	load := func() Stored {
		s, err := e.Load(ctx)
		require.NoError(t, err)
		return s
	}
	require.ErrorIs(t, load().Problem, ErrNoRing)
	one, err := ring.Fixed([]string{"redis://a"})
	require.NoError(t, err)
	two, err := one.AddSlot("redis://b")
	require.NoError(t, err)
	_, err = e.Swap(ctx, 0, one)
	require.NoError(t, err)

	_, err = e.Swap(ctx, 0, two)
	require.ErrorIs(t, err, ErrConflict)
	_, err = e.Swap(ctx, load().Revision, ring.Ring{})
	require.ErrorContains(t, err, "at least one slot")
	interrupted, cancel := context.WithCancel(ctx)
	cancel()
	_, err = e.Move(interrupted, load(), two, time.Minute)
	require.ErrorContains(t, err, "interrupted")
	require.Equal(t, one, load().Ring)

	for _, invalid := range []string{"{", `{"slots":[]}`} {
		_, err = e.client.Put(ctx, "/kith/test/config/pub_sub_ring", invalid)
		require.NoError(t, err)
		require.ErrorContains(t, load().Problem, "is invalid")
		require.Equal(t, one, load().Ring, "the old ring stays")
	}
	_, err = e.client.Compact(ctx, load().Revision)
	require.NoError(t, err)
	require.Empty(t, load().Ring.Slots)
}

func TestLoginSurvivesARestart(t *testing.T) {
	ctx, member := t.Context(), servers.StartEtcd(t)
	e, err := Open(ctx, []string{strings.Replace(member.URL, "//", "//root:secret@", 1)}, "test")
	require.NoError(t, err)
	defer e.Close()
	client, err := e.connect(requestTimeout)
	require.NoError(t, err)
	ok := func(_ any, err error) { require.NoError(t, err) }
	ok(client.UserAdd(ctx, "root", "secret"))
	ok(client.UserGrantRole(ctx, "root", "root"))
	ok(client.AuthEnable(ctx))

	reporter := Reporter{Etcd: e}
	reports := func() bool {
		stable, _ := reporter.Write(ctx, Report{Node: "n1"})
		return stable
	}
	require.Eventually(t, reports, time.Minute, retryInterval)
	member.Kill()
	member.Process, err = member.Restart(ctx)
	require.NoError(t, err)
	require.Eventually(t, reports, time.Minute, retryInterval)
}

func FuzzParseEndpoints(f *testing.F) {
	for _, seed := range []string{"http://a", "https://u:p@a:1,https://[::1]", "http://a,https://b", "a:2379", "http://u:1/p@a"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if c, err := parseEndpoints(strings.Split(text, ",")); err == nil {
			scheme, _, _ := strings.Cut(c.Endpoints[0], ":")
			for _, endpoint := range c.Endpoints {
				require.Regexp(t, `^`+scheme+`://[^@]+:\d+$`, endpoint)
			}
		}
	})
}
