package nodetest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
)

// keepsTheFirst makes an actor keep its first request, and handle the later ones with f.
func keepsTheFirst(f func(kept, current echo, asker actors.Ask, out *actors.Outbox)) action {
	return func(p *probe, _ time.Time, _ *actors.Outbox) {
		var kept echo
		var asker actors.Ask
		p.on = func(_ *probe, _ time.Time, m actors.Message, out *actors.Outbox) {
			if current, asked := m.(echo); asked && asker == 0 {
				kept, asker = current, out.Asker
			} else if asked {
				f(kept, current, asker, out)
			}
		}
	}
}

func TestContract_AnAnswerReachesNoOtherAsker(t *testing.T) {
	onAll(t, nodeRig, func(t *testing.T, r *rig) {
		wrong := keepsTheFirst(func(kept, _ echo, _ actors.Ask, out *actors.Outbox) { kept.Reply(out, kept.Text, nil) })
		right := keepsTheFirst(func(kept, current echo, asker actors.Ask, out *actors.Outbox) {
			current.Reply(out, current.Text, nil)
			out.Reply(asker, kept.Text)
		})
		r.in(first, wrong)
		r.with("wrong", wrong)
		r.in(second, right)
		r.with("right", right)
		for to, answered := range map[actors.Target]int{first: 0, durable("wrong"): 0, second: 2, durable("right"): 2} {
			r.asks("ann", to)
			r.asks("bob", to)
			journal := r.take()
			require.Len(t, of(journal, "result"), 2, to)
			require.Empty(t, of(journal, "bob result ann"), to)
			require.Len(t, of(journal, "result <nil>"), 2-answered, to)
		}
	})
}

func TestContract_APoisonMessageDuringTheLoadFailsAlone(t *testing.T) {
	onAll(t, nodeRig, func(t *testing.T, r *rig) {
		answer := r.do(func(_ *probe, _ time.Time, out *actors.Outbox) { out.Reply(out.Asker, 1) })
		r.in(first, func(_ *probe, _ time.Time, out *actors.Outbox) {
			out.Call(actors.Request{To: durable("a"), Message: answer})
			out.Call(actors.Request{To: durable("a"), Message: r.do(crash)})
			for range 10 {
				out.Call(actors.Request{To: durable("a"), Message: answer})
			}
		})
		r.wait(time.Second)
		journal := r.take()
		require.Len(t, of(journal, "result 1 <nil>"), 11)
		require.Len(t, of(journal, "result <nil>"), 1)
	})
}

func TestABurstDuringTheLoadArrives(t *testing.T) {
	onRealRuntimes(t, nodeRig, func(t *testing.T, r *rig) {
		const askers, each = 3, 6000
		answer := r.do(func(_ *probe, _ time.Time, out *actors.Outbox) { out.Reply(out.Asker, 1) })
		for id := range uint64(askers) {
			r.start(at(plainKind, id), r.do(func(_ *probe, _ time.Time, out *actors.Outbox) {
				for range each {
					out.Call(actors.Request{To: durable("a"), Message: answer})
				}
			}))
		}
		r.wait(time.Second)
		require.Equal(t, askers*each, len(of(r.take(), "result 1 <nil>")))
	})
}
