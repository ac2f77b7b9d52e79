package nodetest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

// echo is a request that its receiver answers with its text.
type echo struct {
	actors.Returns[string]
	Text string
}

// asks makes a new actor of that name send a request.
func (r *rig) asks(name string, to actors.Target) {
	r.in(at(transientKind, uint64(name[0])), func(p *probe, _ time.Time, out *actors.Outbox) {
		p.name = name
		out.Call(actors.Request{To: to, Message: echo{Text: name}})
	})
}

// stashes makes an actor stash its requests and its named messages, until it is opened.
func stashes(open *bool) action {
	return func(p *probe, _ time.Time, _ *actors.Outbox) {
		p.name = "gate"
		p.on = func(_ *probe, _ time.Time, m actors.Message, out *actors.Outbox) {
			request, asked := m.(echo)
			switch {
			case !*open:
				out.Stash(m)
			case asked:
				request.Reply(out, request.Text, nil)
			}
		}
	}
}

func opens(open *bool) action {
	return func(_ *probe, _ time.Time, out *actors.Outbox) {
		*open = true
		out.Send(out.Self, named{Name: "later"})
		out.Unstash()
	}
}

func TestContract_AStashKeepsOrderAndAskers(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		var open bool
		r.in(first, stashes(&open))
		r.asks("ann", first)
		r.send(first, named{Name: "plain"})
		r.asks("bob", first)
		r.tell(first, func(_ *probe, _ time.Time, out *actors.Outbox) { out.Unstash() })
		require.Empty(t, of(r.take(), "result"), "they are stashed again")

		r.tell(first, opens(&open))
		journal := r.take()
		require.Equal(t, []string{"gate nodetest_test.echo", "gate gets plain", "gate nodetest_test.echo", "gate gets later"}, of(journal, "gate"))
		require.ElementsMatch(t, []string{"ann result ann <nil>", "bob result bob <nil>"}, of(journal, "result"))
	})
}

func TestContract_AStashEndsLikeAMailbox(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		r.in(first, stashes(new(bool)))
		r.asks("ann", first)
		r.tell(first, crash)
		require.Equal(t, []string{"ann result <nil> " + host.ErrNoActor.Error()}, of(r.take(), "result"))
	})
}

func TestContract_ADurableActorHasAStash(t *testing.T) {
	onAll(t, nodeRig, func(t *testing.T, r *rig) {
		var open bool
		r.with("gate", stashes(&open))
		r.asks("ann", durable("gate"))
		r.asks("bob", durable("gate"))
		r.with("gate", opens(&open))
		require.ElementsMatch(t, []string{"ann result ann <nil>", "bob result bob <nil>"}, of(r.take(), "result"))
	})
}

func TestContract_KillingAChildSkipsItsQueue(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		c := r.family(first, permanentKind, plainKind)
		r.tell(c[0], func(_ *probe, _ time.Time, out *actors.Outbox) { out.SpawnChild(plainKind, named{Name: "grandchild"}) })
		r.expect("grandchild starts")
		r.tell(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
			out.KillChild(c[0])
			out.Send(c[0], named{Name: "too late"})
			out.Send(c[1], named{Name: "unaffected"})
		})
		r.wait(time.Minute)
		r.expectInAnyOrder("parent sees permanent stopped", "b gets unaffected")
	})
}

func TestKillingAChildWithALongQueue(t *testing.T) {
	onRealRuntimes(t, hostRig, func(t *testing.T, r *rig) {
		child := r.family(first, transientKind)[0]
		slow := r.do(func(p *probe, _ time.Time, _ *actors.Outbox) {
			time.Sleep(time.Second)
			p.note("works")
		})
		for range 1000 {
			r.send(child, slow)
		}
		r.wait(time.Millisecond)
		r.tell(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
			out.StopChild(child)
			out.KillChild(child)
		})
		r.wait(time.Second)
		r.expect("a works", "parent sees transient stopped")
	})
}

func TestContract_RestForOneRestartsTheYoungerSiblings(t *testing.T) {
	contract(t, func(t *testing.T, r *rig) {
		c := r.family(at(chainKind, 1), transientKind, permanentKind, slowKind, plainKind, transientKind)
		r.tell(c[2], crash)
		require.Equal(t, []string{"e stopping", "d stopping"}, of(r.take(), "stopping"))
		r.wait(time.Second)
		r.expectInAnyOrder("c starts", "e starts")

		r.tell(c[4], crash)
		r.expectInAnyOrder("parent sees transient panicked", "e starts")

		r.tell(c[2], crash)
		r.tell(c[0], crash) // during the backoff
		require.Equal(t, []string{"e stopping", "b stopping"}, of(r.take(), "stopping"))
		r.wait(time.Second)
		r.expectInAnyOrder("a starts", "b starts", "c starts", "e starts")
	})
}

func TestContract_AHookGetsThePanicsValue(t *testing.T) {
	contract(t, func(_ *testing.T, r *rig) {
		r.in(at(chainKind, 7), crash)
		r.expect("7 panicked with boom")
	})
}
