package redisbridge

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// prompt bounds an operation that should not wait at all, on a busy machine.
const (
	prompt       = 10 * time.Second
	slowDeadline = 3 * time.Second
)

// mute is the address of who accepts connections and reads nothing, or of nobody.
func mute(t *testing.T, listens bool) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	if listens {
		t.Cleanup(func() { _ = l.Close() })
	} else {
		require.NoError(t, l.Close())
	}
	return l.Addr().String()
}

// silent are URLs at which nobody answers, each in another way.
func silent(t *testing.T) map[string]string {
	t.Helper()
	held := newSieve(t, mini(t).Addr())
	held.use(sieveRule{holds: func(bool, []byte) bool { return true }})
	return map[string]string{
		"never answers":       "redis://u:p@" + mute(t, true),
		"TLS never begins":    "rediss://" + mute(t, true),
		"sentinel is mute":    "sentinel://" + mute(t, true) + "/m",
		"refuses":             "redis://" + mute(t, false),
		"sentinel refuses":    "sentinel://" + mute(t, false) + "/m",
		"behind a black hole": held.url(),
	}
}

// Neither the beginning nor the end waits for a server for long.
func TestCache_of_silent_servers_opens_and_closes(t *testing.T) {
	for name, url := range silent(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			began := time.Now()
			c := openCache(t, url, func(o *CacheOptions) { o.Deadline, o.Outage, o.Failover = slowDeadline, time.Hour, time.Hour })
			require.Less(t, time.Since(began), 2*slowDeadline+prompt)
			requireClosesPromptly(t, c)
		})
	}
}

// requireClosesPromptly closes a cache while much is under way and queued.
func requireClosesPromptly(t *testing.T, c *cacheCase) {
	t.Helper()
	for i, user := range crowdNames() {
		e := entryAt(1, 2, 5)
		e.User, e.First = user, true
		c.Put(presence.UserID(i+1), &e)
	}
	located := make(chan error)
	go func() {
		_, err := c.Locate(context.Background(), crowdNames())
		located <- err
	}()
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	began := time.Now()
	require.ErrorIs(t, c.Close(ctx), context.DeadlineExceeded)
	took := time.Since(began)
	t.Logf("closed %v after its context had ended", took-50*time.Millisecond)
	require.ErrorIs(t, <-located, registry.ErrUnreachable)
	require.Less(t, time.Since(began), min(prompt, c.options.Deadline*9/10), "who waits is told")
	s := c.Stats()[0]
	require.Zero(t, s.Queued)
	require.EqualValues(t, crowd, s.Written+s.Full+s.Dropped)
}

// What is under way when Close gives up ends, whatever it is.
func TestCache_closes_while_a_server_hangs(t *testing.T) {
	for name, holds := range map[string]func(up bool, burst []byte) bool{
		"all": func(bool, []byte) bool { return true }, "writes": obstacles["writes"], "reads": obstacles["reads"], "answers": func(up bool, _ []byte) bool { return !up },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSieve(t, mini(t).Addr())
			c := openCache(t, s.url(), func(o *CacheOptions) { o.Deadline, o.Outage, o.Failover = time.Minute, time.Hour, time.Hour })
			s.use(sieveRule{holds: holds})
			if name == "reads" { // then all is written, and Close has nothing to give up
				c.put(1, entryAt(1, 2, 5))
				located := make(chan error)
				go func() {
					_, err := c.Locate(context.Background(), crowdNames())
					located <- err
				}()
				poll(t, soon, "the read hangs", func() bool { return s.held.Load() > 0 })
				require.NoError(t, c.Close(context.Background()))
				require.ErrorIs(t, <-located, registry.ErrUnreachable)
				return
			}
			requireClosesPromptly(t, c)
		})
	}
}

// Who closes a second time, in a hurry, need not wait for the first.
func TestCache_closed_twice(t *testing.T) {
	s := newSieve(t, mini(t).Addr())
	c := openCache(t, s.url(), func(o *CacheOptions) { o.Deadline, o.Outage, o.Failover = time.Minute, time.Hour, time.Hour })
	s.use(sieveRule{holds: obstacles["writes"]})
	e := entryAt(1, 2, 5)
	c.Put(7, &e)
	first := make(chan error)
	go func() { first <- c.Close(context.Background()) }()
	poll(t, soon, "the write hangs", func() bool { return s.held.Load() > 0 })
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	began := time.Now()
	require.ErrorIs(t, c.Close(ctx), context.Canceled)
	require.NoError(t, <-first)
	require.Less(t, time.Since(began), prompt)
}

func TestOpen_of_silent_servers_opens_and_closes(t *testing.T) {
	for name, url := range silent(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			began := time.Now()
			b := open(t, url, func(o *Options) { o.lax, o.Liveness.Heartbeat = true, 10*time.Second })
			require.Equal(t, slowDeadline, b.options.Liveness.Deadline())
			require.Less(t, time.Since(began), slowDeadline+prompt)
			done := make(chan error)
			go func() {
				_, err := b.Do(context.Background(), registry.Beat{Life: someone})
				done <- err
			}()
			began = time.Now()
			require.NoError(t, b.Close())
			require.ErrorIs(t, <-done, registry.ErrUnreachable)
			require.Less(t, time.Since(began), slowDeadline*9/10)
		})
	}
}

// A start that fails since the server refuses this user does not wait for the server
// to end.
func TestOpen_that_is_refused_ends(t *testing.T) {
	f := newFake(t, func([]string) string { return "-WRONGPASS invalid username-password pair\r\n" })
	o := Options{URL: f.url(), Stage: newStage(), Liveness: registry.Default(), lax: true}
	o.Liveness.Heartbeat = 200 * time.Second // commands time out after a minute
	began := time.Now()
	_, err := Open(context.Background(), o)
	require.ErrorContains(t, err, "WRONGPASS")
	require.Less(t, time.Since(began), prompt)
}

// Lines end although the other side of TLS hangs, with what it was sent unread.
func TestLines_end_without_waiting_for_TLS(t *testing.T) {
	s := newSieve(t, mute(t, true))
	l := newLines(nil)
	dial := l.dialer(time.Minute, &tls.Config{ServerName: "x", MinVersion: tls.VersionTLS12})
	failed := make(chan error)
	go func() {
		_, err := dial(context.Background(), "tcp", s.Addr().String())
		failed <- err
	}()
	poll(t, soon, "the connection is there", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.open) == 1
	})
	began := time.Now()
	l.end()
	require.Error(t, <-failed)
	require.Less(t, time.Since(began), prompt)
	l.mu.Lock()
	require.Empty(t, l.open)
	l.mu.Unlock()
	_, err := dial(context.Background(), "tcp", s.Addr().String())
	require.Error(t, err, "there are no more")
}

// Nor do they wait for who does not even complete a connection.
func TestLines_end_while_a_connection_is_made(t *testing.T) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	require.NoError(t, err)
	defer syscall.Close(fd)
	require.NoError(t, syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	require.NoError(t, syscall.Listen(fd, 0))
	name, err := syscall.Getsockname(fd)
	require.NoError(t, err)
	address := fmt.Sprint("127.0.0.1:", name.(*syscall.SockaddrInet4).Port)
	l := newLines(nil)
	dial := l.dialer(time.Minute, nil)
	failed := make(chan error)
	const many = 5 // of which one or two have room to wait
	for range many {
		go func() {
			_, err := dial(context.Background(), "tcp", address)
			failed <- err
		}()
	}
	connected := 0
	for quiet := time.After(time.Second); ; {
		select {
		case err := <-failed:
			require.NoError(t, err)
			connected++
			continue
		case <-quiet:
		}
		break
	}
	hanging := many - connected
	require.Positive(t, hanging)
	began := time.Now()
	l.end()
	for range hanging {
		require.ErrorIs(t, <-failed, context.Canceled)
	}
	require.Less(t, time.Since(began), prompt)
}

// A line that was dropped is closed, which is no error to who closes it too.
func TestLines_dropped_are_closed(t *testing.T) {
	l := newLines(nil)
	conn, err := l.dialer(time.Minute, nil)(context.Background(), "tcp", mute(t, true))
	require.NoError(t, err)
	l.drop()
	_, err = conn.Write([]byte("x"))
	require.ErrorIs(t, err, net.ErrClosed)
	require.NoError(t, conn.Close())
	l.end()
}
