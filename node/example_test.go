package node_test

import (
	"context"
	"errors"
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

const counterKind = 32

type add struct {
	actors.Msg
	N int
}

type total struct{ actors.Returns[int] }

type counter struct{ sum int }

func newCounter(id uint64, now time.Time) actors.Core { return &counter{} }

func (c *counter) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case add:
		c.sum += m.N
	case total:
		m.Reply(out, c.sum, nil)
	}
}

func count(ctx context.Context, cfg config.Config, logger *slog.Logger) (sum int, err error) {
	n, err := node.Open(ctx, cfg, node.Options{
		Log: logger,
		Kinds: []node.Kind{{
			Spec:  host.Spec{Kind: counterKind, Name: "counter", New: newCounter},
			Scope: node.Hashed,
		}},
		Messages: map[string]any{"add": add{}, "total": total{}},
	})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, n.Close(ctx)) }()

	visits := actors.Address{Kind: counterKind, ID: 7}
	if err := n.Start(visits, add{N: 2}); err != nil {
		return 0, err
	}
	return node.Ask(ctx, n, visits, total{}) // 2
}

// temporaryConfig returns the configuration of a node on free ports, and a function that deletes its data.
func temporaryConfig() (_ config.Config, remove func()) {
	data, err := os.MkdirTemp("", "kith")
	if err != nil {
		log.Fatal(err)
	}
	cfg := config.Default()
	cfg.Node.Listen, cfg.Node.Admin, cfg.Node.Data = "127.0.0.1:0", "127.0.0.1:0", data
	cfg.Auth.HS256Secret = "an example secret of at least 32 bytes"
	return cfg, func() {
		if err := os.RemoveAll(data); err != nil {
			log.Fatal(err)
		}
	}
}

func Example_firstActor() {
	cfg, remove := temporaryConfig()
	defer remove()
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
