package redisbridge

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

var someone = registry.Life{Instance: model.Instance{Name: "n", Epoch: 7}, Boot: "b"}

// every is one of each command.
var every = []registry.Command{
	registry.Register{Name: "n", Boot: "b"},
	registry.Beat{Life: someone},
	registry.Reassert{Life: someone},
	registry.Leave{Life: someone},
	registry.Deregister{Life: someone},
	registry.Publish{Life: someone, TTL: 1},
	registry.Acquire{Life: someone, Token: "n#7:1"},
	registry.Renew{Token: "t"},
	registry.Resign{Token: "t"},
	registry.List{},
	registry.Votes{Of: []model.Instance{someone.Instance}},
	registry.Sweep{},
	registry.LookRooms{Rooms: []presence.RoomID{"r"}},
	registry.ScanPeers{Room: "r"},
	registry.ScanIndex{Instance: someone.Instance},
	registry.Buried{Instances: []model.Instance{someone.Instance}},
	registry.Claim{Token: "t", Instance: someone.Instance},
	registry.Reap{Token: "t", Instance: someone.Instance, Items: []registry.Item{{Room: "r"}, {Room: "r", Peer: "p"}}},
	registry.Mend{Token: "t", Instance: someone.Instance, Items: []registry.Item{{Room: "r"}, {Room: "r", Peer: "p"}}},
	registry.Finish{Token: "t", Instance: someone.Instance},
	registry.Bury{Token: "t"},
	registry.Pin{Life: someone, Room: "r"},
	registry.Release{Life: someone, Room: "r"},
	registry.UpsertPeer{Life: someone, Room: "r", Peer: "p", Guest: "g"},
	registry.DeletePeer{Life: someone, Room: "r", Peer: "p"},
	registry.ReadRoom{Room: "r"},
}

// brief are durations with a deadline of 150 ms.
func brief(o *Options) {
	o.lax = true
	o.Liveness.Heartbeat = 500 * time.Millisecond
}

// requireUnreachable carries out one of each command, all of which must fail in
// time.
func requireUnreachable(t *testing.T, b *bridge, secrets ...string) {
	t.Helper()
	within := 2 * b.options.Liveness.Deadline()
	var all sync.WaitGroup
	for part := range 4 { // fewer than the pool has connections
		all.Go(func() {
			for i := part; i < len(every); i += 4 {
				began := time.Now()
				reply, err := b.Do(context.Background(), every[i])
				took := time.Since(began)
				for n := 0; n < 3 && took > within+time.Second; n++ { // the machine may have been busy
					began = time.Now()
					reply, err = b.Do(context.Background(), every[i])
					took = time.Since(began)
				}
				if err == nil || reply != nil || took > within+time.Second {
					t.Errorf("%T: %v, %v after %v", every[i], reply, err, took)
					continue
				}
				for _, s := range append(secrets, "SEKRIT") {
					if strings.Contains(err.Error(), s) {
						t.Errorf("%T: its error holds a secret: %v", every[i], err)
					}
				}
				if !isUnreachable(err) {
					t.Errorf("%T: %v is not ErrUnreachable", every[i], err)
				}
			}
		})
	}
	all.Wait()
	_, err := b.Facts(context.Background())
	require.ErrorIs(t, err, registry.ErrUnreachable)
}

func isUnreachable(err error) bool {
	for _, e := range unwrapAll(err) {
		if e == registry.ErrUnreachable {
			return true
		}
	}
	return false
}

func unwrapAll(err error) []error {
	switch e := err.(type) {
	case interface{ Unwrap() []error }:
		all := []error{err}
		for _, one := range e.Unwrap() {
			all = append(all, unwrapAll(one)...)
		}
		return all
	case interface{ Unwrap() error }:
		return append([]error{err}, unwrapAll(e.Unwrap())...)
	}
	return []error{err}
}

func TestRB3_a_server_that_never_answers(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts, and nobody reads
	require.NoError(t, err)
	defer l.Close()
	for _, url := range []string{"redis://user:SEKRIT@" + l.Addr().String(), "sentinel://user:SEKRIT@" + l.Addr().String() + "/m?sentinel_password=SEKRIT"} {
		requireUnreachable(t, open(t, url, brief))
	}
}

func TestRB3_nobody_listens(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	requireUnreachable(t, open(t, "redis://user:SEKRIT@"+l.Addr().String(), brief))
}

func TestRB3_a_context_that_has_ended(t *testing.T) {
	b := open(t, mini(t).url())
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	for _, c := range every {
		_, err := b.Do(ctx, c)
		require.ErrorIs(t, err, registry.ErrUnreachable, "%T", c)
	}
}

func TestRB3_after_Close(t *testing.T) {
	b := open(t, mini(t).url())
	require.NoError(t, b.Close())
	require.NoError(t, b.Close())
	requireUnreachable(t, b)
}

func TestDo_carries_out_every_command(t *testing.T) {
	b := open(t, mini(t).url())
	for _, c := range every {
		_, err := b.Do(context.Background(), c)
		require.NoError(t, err, "%T", c)
	}
	_, err := b.Do(context.Background(), registry.Look{})
	require.Error(t, err)
	_, err = b.Do(context.Background(), registry.Reap{Items: make([]registry.Item, maxItems+1)})
	require.Error(t, err)
}

// fake is a server that answers each command as it is told.
type fake struct {
	net.Listener
	answer      func(words []string) string // RESP; "" = hang up
	connections atomic.Int64
	commands    atomic.Int64 // besides those that open a connection
}

func newFake(t *testing.T, answer func(words []string) string) *fake {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	f := &fake{Listener: l, answer: answer}
	var all sync.WaitGroup
	var mu sync.Mutex
	var open []net.Conn
	all.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			open = append(open, conn)
			mu.Unlock()
			f.connections.Add(1)
			all.Go(func() { f.serve(conn) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		mu.Lock()
		for _, c := range open {
			_ = c.Close()
		}
		mu.Unlock()
		all.Wait()
	})
	return f
}

func (f *fake) url() string { return "redis://" + f.Addr().String() }

func (f *fake) serve(conn net.Conn) {
	defer conn.Close()
	r := bufio.NewReader(conn)
	for {
		words, err := readCommand(r)
		if err != nil {
			return
		}
		name := strings.ToLower(words[0])
		if name != "hello" && name != "client" && name != "info" {
			f.commands.Add(1)
		}
		answer := f.answer(words)
		if answer == "" {
			// What was read stays answered: to close at once would take the answers back.
			_ = conn.(*net.TCPConn).CloseWrite()
			_, _ = io.Copy(io.Discard, conn)
			return
		}
		if _, err := io.WriteString(conn, answer); err != nil {
			return
		}
	}
}

func readCommand(r *bufio.Reader) ([]string, error) {
	number := func(mark byte) (int, error) {
		line, err := r.ReadString('\n')
		if err != nil || line[0] != mark {
			return 0, fmt.Errorf("not RESP: %w", err)
		}
		return strconv.Atoi(strings.TrimSpace(line[1:]))
	}
	n, err := number('*')
	if err != nil {
		return nil, err
	}
	words := make([]string, n)
	for i := range words {
		size, err := number('$')
		if err != nil {
			return nil, err
		}
		word := make([]byte, size+2)
		if _, err := io.ReadFull(r, word); err != nil {
			return nil, err
		}
		words[i] = string(word[:size])
	}
	return words, nil
}

// opening answers what opens a connection, or "".
func opening(words []string) string {
	switch strings.ToLower(words[0]) {
	case "hello":
		return "-ERR unknown command\r\n"
	case "info", "cluster":
		return "$-1\r\n"
	}
	return ""
}

func TestRB3_a_server_that_refuses(t *testing.T) {
	for _, answer := range []string{
		"-LOADING Redis is loading the dataset in memory\r\n", "-READONLY You can't write against a read only replica.\r\n",
		"-MASTERDOWN Link with MASTER is down\r\n", "-CLUSTERDOWN The cluster is down\r\n",
		"-BUSY Redis is busy running a script.\r\n", "-OOM command not allowed when used memory > 'maxmemory'.\r\n",
		"-NOPERM this user has no permissions\r\n", "-MISCONF Redis is configured to save RDB snapshots\r\n", "-NOREPLICAS Not enough good replicas to write.\r\n",
		"-ERR wrong\r\n", "$-1\r\n", "*0\r\n", "+OK\r\n", ":1\r\n", "$3\r\nabc\r\n", "*1\r\n$5\r\nwrong\r\n", "*2\r\n$2\r\nok\r\n$1\r\nx\r\n",
	} {
		t.Run(strings.Fields(answer)[0], func(t *testing.T) {
			f := newFake(t, func(words []string) string {
				if o := opening(words); o != "" {
					return o
				}
				return answer
			})
			b := open(t, f.url(), brief)
			for _, c := range every {
				_, err := b.Do(context.Background(), c)
				if mayBeEmpty(c, answer) {
					continue
				}
				require.ErrorIs(t, err, registry.ErrUnreachable, "%T", c)
			}
		})
	}
}

// mayBeEmpty says whether an answer without error is one to c, about nothing.
func mayBeEmpty(c registry.Command, answer string) bool {
	switch c.(type) {
	case registry.Votes, registry.Buried, registry.LookRooms, registry.ScanPeers, registry.ScanIndex:
		return answer[0] != '-'
	}
	return false
}

func TestA_demoted_server_loses_its_connections(t *testing.T) {
	for _, word := range []string{"READONLY", "LOADING", "MASTERDOWN", "CLUSTERDOWN"} {
		var good atomic.Bool
		f := newFake(t, func(words []string) string {
			if o := opening(words); o != "" {
				return o
			}
			if good.Load() {
				return "*2\r\n$2\r\nok\r\n$1\r\n1\r\n"
			}
			return "-" + word + " go away\r\n"
		})
		b := open(t, f.url(), unhurried)
		renew := registry.Renew{Token: "t"}
		_, err := b.Do(context.Background(), renew)
		require.ErrorIs(t, err, registry.ErrUnreachable)
		before := f.connections.Load()
		good.Store(true)
		require.Equal(t, registry.OK, must[registry.Done](t, b, renew).Code)
		require.Greater(t, f.connections.Load(), before, "%s: the old connection was used again", word)
	}
}

func TestRB4_only_what_may_be_said_twice_is(t *testing.T) {
	f := newFake(t, opening) // hangs up on every command
	b := open(t, f.url(), unhurried)
	for _, c := range every {
		before := f.commands.Load()
		_, err := b.Do(context.Background(), c)
		require.ErrorIs(t, err, registry.ErrUnreachable)
		said := f.commands.Load() - before
		if idempotent(c) {
			require.GreaterOrEqual(t, said, int64(2), "%T", c)
		}
		require.LessOrEqual(t, said, int64(2), "%T", c)
		if !idempotent(c) {
			require.EqualValues(t, 1, said, "%T", c)
		}
	}
}

func TestRB4_a_broken_pipeline_gives_the_codes_that_came(t *testing.T) {
	var n atomic.Int64
	f := newFake(t, func(words []string) string {
		if o := opening(words); o != "" {
			return o
		}
		if n.Add(1) > 3 {
			return ""
		}
		return "*1\r\n$2\r\nok\r\n"
	})
	b := open(t, f.url(), unhurried)
	items := make([]registry.Item, 10)
	for i := range items {
		items[i].Room = presence.RoomID(strconv.Itoa(i + 1))
	}
	r := must[registry.Codes](t, b, registry.Reap{Token: "t", Instance: someone.Instance, Items: items})
	require.Equal(t, []registry.Code{registry.OK, registry.OK, registry.OK}, r.Codes)
}

func TestRB3_who_hangs_up_before_it_says_who_it_is_has_not_answered(t *testing.T) {
	f := newFake(t, func(words []string) string {
		switch strings.ToLower(words[0]) {
		case "evalsha":
			return "*5\r\n$2\r\nok\r\n$1\r\n1\r\n$1\r\nm\r\n$1\r\n1\r\n$1\r\n0\r\n"
		case "info":
			return ""
		}
		return opening(words)
	})
	_, err := open(t, f.url(), brief).Do(context.Background(), registry.Beat{Life: someone})
	require.ErrorIs(t, err, registry.ErrUnreachable)
}

func TestRB3_a_frozen_server_and_its_return(t *testing.T) {
	p := launch(t)
	b := open(t, p.url(), brief)
	a := born(t, b, "a")
	p.Signal(syscall.SIGSTOP)
	requireUnreachable(t, b)
	p.Signal(syscall.SIGCONT)
	poll(t, 5*time.Second, "a beat is acknowledged again", func() bool {
		r, err := b.Do(context.Background(), registry.Beat{Life: a})
		return err == nil && r.(registry.Done).Code == registry.OK
	})
}

func TestA_restarted_server_is_another(t *testing.T) {
	p := launch(t)
	b := open(t, p.url(), unhurried)
	a := born(t, b, "a")
	first := must[registry.Done](t, b, registry.Beat{Life: a, Marker: "m"})
	p.Kill()
	_, err := b.Do(context.Background(), registry.Beat{Life: a})
	require.ErrorIs(t, err, registry.ErrUnreachable)
	p.again(t)
	second := must[registry.Done](t, b, registry.Beat{Life: a, Marker: "n"})
	require.Equal(t, registry.Missing, second.Code)
	require.NotEqual(t, first.Server, second.Server)
	require.Empty(t, second.Marker)
}

func TestScripts_are_taught_again(t *testing.T) {
	p := launch(t)
	b := open(t, p.url())
	raw := p.raw(t)
	a := born(t, b, "a")
	tok := registry.Token(a.String() + ":1")
	must[registry.Done](t, b, registry.Acquire{Life: a, Token: tok})
	items := make([]registry.Item, 200)
	for i := range items {
		items[i].Room = presence.RoomID(strconv.Itoa(i + 1))
	}
	for range 3 {
		require.NoError(t, raw.ScriptFlush(context.Background()).Err())
		require.Equal(t, registry.OK, must[registry.Done](t, b, registry.Beat{Life: a}).Code)
		r := must[registry.Codes](t, b, registry.Mend{Token: tok, Instance: a.Instance, Items: items})
		require.Len(t, r.Codes, len(items))
	}
}
