// Package feedtest starts the real servers of a location feed for tests and benchmarks.
package feedtest

import (
	"bufio"
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/feed/discovery"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// Stage is the stage of a Ring, and the default of nodes and subscribers.
const Stage = "dev"

// Ring is a ring of Redis servers in an etcd of its own.
type Ring struct {
	*discovery.Etcd
	Member *servers.TestEtcd
	Redis  []*servers.TestRedis // the slots s1, s2 and so on, then the standbys

	endpoints []string
}

// Start starts the servers and stores the ring. They stop when the test ends.
func Start(tb testing.TB, slots, standbys int) *Ring {
	member := servers.StartEtcd(tb)
	r := StartOn(tb, []string{member.URL}, slots, standbys)
	r.Member = member
	return r
}

// StartOn is Start with a running etcd. Member is nil.
func StartOn(tb testing.TB, endpoints []string, slots, standbys int) *Ring {
	r := &Ring{endpoints: endpoints}
	var value ring.Ring
	var err error
	for i := range slots + standbys {
		r.Redis = append(r.Redis, servers.StartRedis(tb))
		add := value.AddSlot
		if i >= slots {
			add = value.AddStandby
		}
		value, err = add("redis://" + r.Redis[i].Addr)
		require.NoError(tb, err)
	}
	r.Etcd, err = discovery.Open(context.Background(), r.Endpoints(), Stage)
	require.NoError(tb, err)
	tb.Cleanup(r.Close)
	_, err = r.Swap(tb.Context(), 0, value)
	require.NoError(tb, err)
	return r
}

// Endpoints is the value of feed.etcd.
func (r *Ring) Endpoints() []string { return r.endpoints }

// Stored reads the ring from etcd.
func (r *Ring) Stored(tb testing.TB) discovery.Stored {
	s, err := r.Load(tb.Context())
	require.NoError(tb, err)
	return s
}

// Message is a published message.
type Message struct{ Server, Channel, Payload string }

// Scan subscribes to all channels of some servers, without using Kith's subscriber. The
// returned function lists the messages so far.
func Scan(tb testing.TB, all ...*servers.TestRedis) func() []Message {
	var (
		mu       sync.Mutex
		messages []Message
		readers  sync.WaitGroup
	)
	tb.Cleanup(readers.Wait)
	for _, server := range all {
		conn, err := net.Dial("tcp", server.Addr)
		require.NoError(tb, err)
		tb.Cleanup(func() { _ = conn.Close() })
		_, err = conn.Write([]byte("PSUBSCRIBE *\r\n"))
		require.NoError(tb, err)
		in := bufio.NewScanner(conn)
		require.Equal(tb, "*3 $10 psubscribe $1 * :1", strings.Join(readLines(in, 6), " "))
		readers.Go(func() {
			// A pmessage is a header and four bulk strings of two lines each.
			for lines := readLines(in, 9); len(lines) == 9; lines = readLines(in, 9) {
				mu.Lock()
				messages = append(messages, Message{server.Addr, lines[6], lines[8]})
				mu.Unlock()
			}
		})
	}
	return func() []Message {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(messages)
	}
}

func readLines(in *bufio.Scanner, n int) (lines []string) {
	for len(lines) < n && in.Scan() {
		lines = append(lines, in.Text())
	}
	return lines
}
