package scenarios

import (
	"context"
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
)

const (
	localKind = actors.FirstAppKind + iota
	hashedKind
	shardedKind
	singletonKind
)

// errand is the only message of a probe.
type errand struct {
	actors.Msg
	Do     string
	Target actors.Address
}

// probeActor answers "read" with a word for each other thing that has happened to it.
type probeActor struct{ seen string }

type double int

func (p *probeActor) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Begin:
		p.seen += "begin "
	case *actors.Down:
		p.seen += m.KindName + ":" + m.Reason.String() + " "
	case *actors.Result:
		if m.Value == 42 {
			p.seen += "result "
		}
	case errand:
		switch m.Do {
		case "read":
			out.Reply(out.Asker, p.seen)
		case "crash":
			panic("a bug")
		case "stop":
			out.Stop()
		case "call":
			out.Call(double(21))
		case "sabotage":
			out.Monitor(m.Target)
			out.Send(m.Target, errand{Do: "crash"})
		default:
			p.seen += m.Do + " "
		}
	default:
		p.seen += "unexpected "
	}
}

func addProbes(opt *node.Options) {
	kind := func(number actors.Kind, name string, scope node.Scope, placement host.Placement) node.Kind {
		newProbe := func(uint64, time.Time) actors.Core { return &probeActor{} }
		return node.Kind{Spec: host.Spec{Kind: number, Name: name, New: newProbe, Placement: placement}, Scope: scope}
	}
	opt.Kinds = []node.Kind{
		kind(localKind, "local", node.Local, host.Dedicated), kind(hashedKind, "hashed", node.Hashed, host.Dedicated),
		kind(shardedKind, "sharded", node.Hashed, host.Sharded), kind(singletonKind, "singleton", node.Singleton, host.Dedicated),
	}
	opt.Messages = map[string]any{"errand": errand{}}
	opt.Services = func(s *host.Services) {
		host.HandleCall(s, func(_ context.Context, d double) (int, error) { return 2 * int(d), nil })
	}
}

// awaitSeen waits until a probe answers with want.
func awaitSeen(t *testing.T, n *Node, to actors.Address, want string) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		seen, err := n.Request(ctx, to, errand{Do: "read"})
		require.NoError(c, err)
		require.Equal(c, want, seen)
	}, patience, poll)
}

// actorsByNode returns what a response of GET /v1/cluster reports for one kind.
func actorsByNode(t require.TestingT, cluster, kind string) map[string]int {
	var view struct {
		Members []struct {
			Node   string
			Actors map[string]int
		}
	}
	require.NoError(t, json.Unmarshal([]byte(cluster), &view))
	counts := map[string]int{}
	for _, m := range view.Members {
		if n := m.Actors[kind]; n > 0 {
			counts[m.Node] = n
		}
	}
	return counts
}

func TestApp_InEveryMode(t *testing.T) {
	t.Parallel()
	t.Run("WithRedis", func(t *testing.T) {
		t.Parallel()
		tw := planTown(t, 1, nil)
		tw.cfg.Redis.URL = "redis://" + miniredis.RunT(t).Addr()
		testApp(t, tw)
	})
	t.Run("MemoryOnly", func(t *testing.T) { onOneNode(t, testApp) })
	t.Run("Cluster", func(t *testing.T) {
		t.Parallel()
		testApp(t, planTown(t, 3, nil))
	})
}

func testApp(t *testing.T, tw *town) {
	addProbes(&tw.opt)
	tw.configure().open(0)
	n := tw.node
	local, hashed, singleton := actors.Address{Kind: localKind, ID: 1}, actors.Address{Kind: hashedKind, ID: 1}, actors.Address{Kind: singletonKind}

	_, err := n.Request(t.Context(), hashed, errand{Do: "read"})
	require.ErrorIs(t, err, host.ErrNoActor)
	require.NoError(t, n.Start(hashed, errand{Do: "call"}))
	awaitSeen(t, n, hashed, "result ")
	require.NoError(t, n.Start(local, errand{Do: "sabotage", Target: hashed}))
	awaitSeen(t, n, local, "hashed:panicked ")
	awaitSeen(t, n, hashed, "begin ")
	require.Equal(t, 1, tw.metric("kith_actor_panics_total", "hashed"))
	require.Equal(t, map[string]int{n.Config.Node.Name: 1}, actorsByNode(t, tw.admin(0).expect(200, "GET /v1/cluster", nil), "hashed"))

	for _, end := range []string{"crash", "stop"} { // A3
		awaitSeen(t, n, singleton, "begin ")
		require.NoError(t, n.Send(singleton, errand{Do: "mark"}))
		awaitSeen(t, n, singleton, "begin mark ")
		require.NoError(t, n.Send(singleton, errand{Do: end}))
	}
	awaitSeen(t, n, singleton, "begin ")

	require.ErrorContains(t, n.Send(protocol.User(1), &protocol.Inspect{}), "not in node.Options.Kinds")
	require.ErrorContains(t, n.Start(hashed, &errand{}), "add *scenarios.errand to node.Options.Messages")
	require.ErrorContains(t, n.Start(actors.Address{Kind: singletonKind, ID: 1}, errand{}), "ID 0")
	require.ErrorContains(t, n.Start(local, nil), "is nil")
}

func TestA1_A2_ActorsFollowMembership(t *testing.T) {
	t.Parallel()
	const ids = 60
	c := planTown(t, 3, nil)
	addProbes(&c.opt)
	c.start()
	// settle starts all actors through every node that has the kinds, until each of those nodes
	// runs some, no other does, and no actor runs twice.
	settle := func(owners ...*Node) {
		t.Helper()
		cluster := func() string { return c.admin(slices.Index(c.slots, owners[0])).expect(200, "GET /v1/cluster", nil) }
		require.EventuallyWithT(t, func(ct *assert.CollectT) {
			for name, kind := range map[string]actors.Kind{"hashed": hashedKind, "sharded": shardedKind} {
				for id := range uint64(ids) {
					for _, n := range owners {
						require.NoError(ct, n.Start(actors.Address{Kind: kind, ID: id}, errand{Do: "mark"}))
					}
				}
				counts, sum := actorsByNode(ct, cluster(), name), 0
				for _, n := range owners {
					sum += counts[n.Config.Node.Name]
				}
				require.Len(ct, counts, len(owners))
				require.Equal(ct, ids, sum)
			}
			require.Len(ct, actorsByNode(ct, cluster(), "singleton"), 1)
		}, patience, poll)
		for _, n := range owners {
			awaitSeen(t, n, actors.Address{Kind: singletonKind}, "begin ")
		}
	}
	settle(c.nodes()...)

	// The singleton's node is replaced by one without the kinds, and then by one with them.
	first := -1
	eventually(t, func() bool {
		for i, n := range c.nodes() {
			if n.Host.Count(singletonKind) == 1 {
				first = i
			}
		}
		return first >= 0
	})
	c.drain(first)
	others, kinds := c.nodes(), c.opt.Kinds
	c.opt.Kinds = nil
	c.open(first)
	settle(others...)

	c.drain(first)
	c.opt.Kinds = kinds
	c.open(first)
	eventually(t, func() bool { // without a message to any of them
		return others[0].Host.Count(singletonKind)+others[1].Host.Count(singletonKind) == 0 &&
			others[0].Host.Count(hashedKind)+others[1].Host.Count(hashedKind) < ids &&
			others[0].Host.Count(shardedKind)+others[1].Host.Count(shardedKind) < ids &&
			c.nodes()[first].Host.Count(singletonKind) == 1
	})
	settle(c.nodes()...)
}

type nowhere struct{}

func (nowhere) Owner(uint64) mesh.Node { return 0 }

func TestOpen_RefusesWrongOptions(t *testing.T) {
	t.Parallel()
	limited := func(r host.Restart) host.Policy { return host.Policy{Restart: r, MaxRestarts: 1, Window: time.Minute} }
	for want, change := range map[string]func(*node.Options){
		"number kinds from actors.FirstAppKind": func(o *node.Options) { o.Kinds[0].Spec.Kind = 9 },
		"set Name":                              func(o *node.Options) { o.Kinds[0].Spec.Name = "" },
		"a built-in kind has this name":         func(o *node.Options) { o.Kinds[0].Spec.Name = "ledger" },
		"make both unique":                      func(o *node.Options) { o.Kinds[1].Spec.Kind = localKind },
		"set New":                               func(o *node.Options) { o.Kinds[1].Spec.New = nil },
		"set Scope to Local, Hashed":            func(o *node.Options) { o.Kinds[0].Scope = 9 },
		"set Scope instead of Placer":           func(o *node.Options) { o.Kinds[0].Spec.Placer = nowhere{} },
		"clear Broadcast":                       func(o *node.Options) { o.Kinds[1].Spec.Broadcast = true },
		"use Transient":                         func(o *node.Options) { o.Kinds[1].Spec.Policy = limited(host.Permanent) },
		"set Policy.Restart to Permanent":       func(o *node.Options) { o.Kinds[3].Spec.Policy = limited(host.Temporary) },
		"negative value":                        func(o *node.Options) { o.Kinds[0].Spec.Policy.Window = -1 },
		"node.Options.Messages":                 func(o *node.Options) { o.Messages["probe"] = probeActor{} },
		"register each request type once": func(o *node.Options) {
			o.Services = func(s *host.Services) { host.HandleCast(s, func(*model.FeedPosition) {}) }
		},
	} {
		opt := quiet()
		addProbes(&opt)
		change(&opt)
		_, err := openNode(t.Context(), nodetest.Config(t), opt)
		require.ErrorContains(t, err, want)
	}
}

func TestActorGuide_CodeIsFromTheExamples(t *testing.T) {
	var examples []byte
	for _, file := range []string{
		"../example_test.go", "../example_durable_test.go", "../nodetest/cluster_test.go", "../nodetest/topic_test.go",
		"../../actors/example_patterns_test.go", "../../actors/host/example_calls_test.go", "../../actors/host/example_pool_test.go",
		"../../cmd/command/example_test.go", "../../examples/counter/main.go",
	} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		examples = append(examples, text...)
	}
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(manual(t, "actors.md")+manual(t, "node-actors.md"), -1)
	require.NotEmpty(t, blocks)
	for _, block := range blocks {
		require.Contains(t, string(examples), block[1])
	}
}
