package scenarios

import (
	"bytes"
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
)

// verdict is what the network does with a part of a connection.
type verdict struct {
	delay time.Duration
	lose  bool // the part never arrives
	cut   bool // the connection ends
}

// network decides about each part, of up to 500 bytes. Connections and their parts count from 0.
type network func(connection, part int, up bool) verdict

func perfect(int, int, bool) verdict { return verdict{} }

// reception is the state of a radio.
type reception int

const (
	online  reception = iota
	offline           // connections end as soon as they are used
	deaf              // answers are lost
	mute              // everything is lost
)

// radio is a network that a test switches. A connection that has lost a part ends once the radio is online again.
type radio struct {
	mu      sync.Mutex
	now     reception
	damaged map[int]bool
}

func newRadio(now reception) *radio { return &radio{now: now, damaged: map[int]bool{}} }

func (r *radio) set(now reception) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.now = now
}

func (r *radio) network(connection, _ int, up bool) verdict {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.now == mute || r.now == deaf && !up {
		r.damaged[connection] = true
		return verdict{lose: true}
	}
	return verdict{cut: r.now == offline || r.damaged[connection]}
}

// proxy forwards to target through a network, and serves it under the path /kith/. It returns its address.
func proxy(t *testing.T, target string, decide network) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	ctx := t.Context()
	var all sync.WaitGroup
	t.Cleanup(func() {
		_ = l.Close()
		all.Wait()
	})
	all.Go(func() {
		for n := 0; ; n++ {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				_ = client.Close()
				continue
			}
			life, end := context.WithCancel(ctx)
			context.AfterFunc(life, func() { _, _ = client.Close(), server.Close() })
			all.Go(func() { forward(life, end, server, client, func(part int) verdict { return decide(n, part, true) }) })
			all.Go(func() { forward(life, end, client, server, func(part int) verdict { return decide(n, part, false) }) })
		}
	})
	return l.Addr().String()
}

func forward(ctx context.Context, end func(), to io.Writer, from io.Reader, decide func(part int) verdict) {
	buf := make([]byte, 500)
	for part := 0; ; part++ {
		n, err := from.Read(buf)
		v := decide(part)
		if task.Pause(ctx, v.delay); v.cut || err != nil && !v.lose {
			end()
		}
		if err != nil || v.cut {
			return
		}
		if !v.lose {
			_, _ = to.Write(bytes.Replace(buf[:n], []byte(" /kith/"), []byte(" /"), 1))
		}
	}
}
