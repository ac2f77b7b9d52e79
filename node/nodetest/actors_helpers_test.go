package nodetest_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// tally is a persistent actor that records numbers.
type tally struct {
	actors.Row
	Numbers []int
}

type (
	record struct {
		actors.Returns[bool]
		N int
	}
	// summarize is answered with nil if there are no numbers.
	summarize struct{ actors.Returns[*summary] }
	summary   struct{ Numbers []int }
	unlisted  struct{ actors.Msg }
)

func (*tally) Users() []presence.PublicID { return nil }

func (t *tally) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case record:
		t.Numbers = append(t.Numbers, m.N)
		m.Reply(out, true, nil)
	case summarize:
		var s *summary
		if len(t.Numbers) > 0 {
			s = &summary{Numbers: slices.Clone(t.Numbers)}
		}
		m.Reply(out, s, nil)
	}
}

func tallyOptions(log *slog.Logger) node.Options {
	newTally := actors.Persist(func() *tally { return &tally{} })
	return node.Options{
		Log: log,
		Kinds: []node.Kind{
			{Scope: node.Durable, Spec: host.Spec{Kind: 32, Name: "dedicated", New: newTally}},
			{Scope: node.Durable, Spec: host.Spec{Kind: 33, Name: "sharded", New: newTally, Placement: host.Sharded}},
			{Scope: node.Hashed, Spec: host.Spec{Kind: 34, Name: "hashed", New: newTally}},
		},
		Messages: map[string]any{"record": record{}, "summarize": summarize{}, "summary": &summary{}},
	}
}

// tallies is a cluster with twelve tallies of both placements.
type tallies struct {
	*nodetest.Cluster[*node.Node]
	t     *testing.T
	log   nodetest.Buffer
	names []actors.Name
	told  []int // to each
}

func withTallies(t *testing.T, test func(*testing.T, *tallies)) {
	synctest.Test(t, func(t *testing.T) {
		c := &tallies{t: t}
		for i := range 12 {
			c.names = append(c.names, actors.Name{Kind: actors.Kind(32 + i%2), Key: fmt.Sprint("k", i)})
		}
		c.Cluster = nodetest.NewCluster(t, new(nodetest.Network), migratedConfig(t), func(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
			opt := tallyOptions(slog.New(slog.NewTextHandler(&c.log, nil)))
			opt.Machine = m
			return node.Open(ctx, cfg, opt)
		})
		c.Start(0, 1, 2)
		c.Await()
		sleep(2 * time.Second)
		test(t, c)
	})
}

// tellAll tells each tally the next number, through node 0.
func (c *tallies) tellAll() {
	for _, name := range c.names {
		require.NoError(c.t, c.Node(0).Tell(name, record{N: len(c.told)}))
	}
	c.told = append(c.told, len(c.told))
}

func (c *tallies) summary(name actors.Name) *summary {
	s, err := node.Ask(c.t.Context(), c.Node(0), name, summarize{})
	require.NoError(c.t, err)
	return s
}

// migratedConfig is nodetest.Config with a database that needs no migration.
func migratedConfig(t *testing.T) config.Config {
	cfg := nodetest.Config(t)
	sqlitetest.In(t, cfg.Node.Data)
	return cfg
}

func TestTellAndAskAcrossNodes(t *testing.T) {
	withTallies(t, func(t *testing.T, c *tallies) {
		for _, name := range c.names {
			require.Nil(t, c.summary(name), "a nil pointer crosses nodes")
		}
		sleep(2 * time.Minute) // the actors stop, so Tell must start them
		for range 250 {
			c.tellAll()
		}
		for _, name := range c.names {
			require.Equal(t, c.told, c.summary(name).Numbers)
		}
		require.NotContains(t, c.log.String(), "message dropped", "a reply to a told message is no loss")

		n := c.Node(0)
		require.ErrorContains(t, n.Tell(c.names[0], unlisted{}), "add nodetest_test.unlisted to node.Options.Messages")
		require.ErrorContains(t, n.Tell(c.names[0], nil), "is nil")
		require.ErrorContains(t, n.Tell(actors.Name{Kind: 32}, record{}), "1 to 255 bytes")
		require.ErrorContains(t, n.Tell(actors.Name{Kind: 34, Key: "k"}, record{}), "kind hashed is not durable")
		require.ErrorContains(t, n.Tell(actors.Name{Kind: protocol.UserKind, Key: "k"}, record{}), "not in node.Options.Kinds")
	})
}

// A message can be lost with the copy that has received it, but none is repeated or reported as undeliverable.
func TestTellDuringADeploy(t *testing.T) {
	withTallies(t, func(t *testing.T, c *tallies) {
		c.tellAll()
		drained := c.Drain(2)
		for range 100 {
			c.tellAll()
			sleep(10 * time.Millisecond)
		}
		require.NoError(t, drained())
		sleep(5 * time.Second)
		c.tellAll()
		for _, name := range c.names {
			got := c.summary(name).Numbers
			require.Contains(t, got, len(c.told)-1)
			require.Len(t, slices.Compact(slices.Sorted(slices.Values(got))), len(got), "at most once")
		}
		require.NotContains(t, c.log.String(), "type=*life.Keyed")
	})
}

func TestOpenRefusesAnUnlistedAnswer(t *testing.T) {
	opt := tallyOptions(slog.New(slog.DiscardHandler))
	delete(opt.Messages, "summary")
	_, err := node.Open(t.Context(), nodetest.Config(t), opt)
	require.ErrorContains(t, err, `"summarize" is answered with *nodetest_test.summary; add that type`)
	require.NotContains(t, err.Error(), `"record"`, "a bool needs no entry")
}
