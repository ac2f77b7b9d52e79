package node_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

const counterKind = actors.FirstAppKind

type add struct {
	actors.Msg
	N int
}

type total struct{ actors.Msg }

type counter struct{ sum int }

func newCounter(id uint64, now time.Time) actors.Core { return &counter{} }

func (c *counter) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case add:
		c.sum += m.N
	case total:
		out.Reply(out.Asker, c.sum)
	}
}

func count(ctx context.Context, cfg config.Config, logger *slog.Logger) (any, error) {
	n, err := node.Open(ctx, cfg, node.Options{
		Log: logger,
		Kinds: []node.Kind{{
			Spec:  host.Spec{Kind: counterKind, Name: "counter", New: newCounter},
			Scope: node.Hashed,
		}},
		Messages: map[string]any{"add": add{}, "total": total{}},
	})
	if err != nil {
		return nil, err
	}
	defer n.Close(ctx)

	visits := actors.Address{Kind: counterKind, ID: 7}
	if err := n.Start(visits, add{N: 2}); err != nil {
		return nil, err
	}
	return n.Ask(ctx, visits, total{}) // 2
}

func Example_firstActor() {
	data, err := os.MkdirTemp("", "kith")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(data)
	cfg := config.Default()
	cfg.Node.Listen, cfg.Node.Admin, cfg.Node.Data = "127.0.0.1:0", "127.0.0.1:0", data
	cfg.Auth.HS256Secret = "an example secret of at least 32 bytes"
	fmt.Println(count(context.Background(), cfg, slog.New(slog.DiscardHandler)))
	// Output: 2 <nil>
}

func Example_testingACore() {
	c, out := &counter{}, &actors.Outbox{Asker: 1}
	c.Step(time.Time{}, add{N: 2}, out)
	c.Step(time.Time{}, total{}, out)
	fmt.Println(out.Effects[0].Kind, out.Effects[0].Value)
	// Output: reply 2
}
