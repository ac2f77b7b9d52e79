package nodetest_test

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

const (
	topicKind  = 50 // Hashed
	readerKind = 51 // Local
)

var news = actors.Address{Kind: topicKind, ID: 1}

type subscribe struct {
	actors.Msg
	Reader actors.Address
}

type headline struct {
	actors.Msg
	Text string
}

type topic struct{ readers map[actors.Address]bool }

func (t *topic) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case subscribe:
		t.readers[m.Reader] = true
		out.Monitor(m.Reader)
	case *actors.Down:
		delete(t.readers, m.Actor)
	case headline:
		for reader := range t.readers {
			out.Send(reader, m)
		}
	}
}

type reader struct{}

func (reader) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Begin:
		out.Start(news, subscribe{Reader: out.Self})
		out.Monitor(news)
	case *actors.Down: // the topic has moved or crashed, and has forgotten its readers
		out.After("subscribe", now.Add(time.Second), &actors.Begin{})
	case headline:
		out.Call(m)
	}
}

func TestATopicReachesEveryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var read atomic.Int32
		opt := node.Options{
			Log: slog.New(slog.DiscardHandler),
			Kinds: []node.Kind{
				{Scope: node.Hashed, Spec: host.Spec{Kind: topicKind, Name: "topic", New: func(uint64, time.Time) actors.Core {
					return &topic{readers: map[actors.Address]bool{}}
				}}},
				{Spec: host.Spec{Kind: readerKind, Name: "reader", New: func(uint64, time.Time) actors.Core { return reader{} }}},
			},
			Messages: map[string]any{"subscribe": subscribe{}, "headline": headline{}},
			Services: func(s *host.Services) { host.HandleCast(s, func(headline) { read.Add(1) }) },
		}
		c := nodetest.NewCluster(t, new(nodetest.Network), nodetest.Config(t), func(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
			own := opt
			own.Machine = m
			return node.Open(ctx, cfg, own)
		})
		c.Start(0, 1, 2)
		c.Await()
		for i := range 3 {
			require.NoError(t, c.Node(i).Start(actors.Address{Kind: readerKind}, &actors.Begin{}))
		}
		for readers := 3; readers > 0; readers-- {
			synctest.Sleep(10 * time.Second)
			require.NoError(t, c.Node(0).Start(news, headline{Text: "rain"}))
			synctest.Sleep(time.Second)
			require.EqualValues(t, readers, read.Swap(0))
			c.Drain(readers - 1)
		}
	})
}
