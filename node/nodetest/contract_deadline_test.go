package nodetest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
)

// noted is a request that appears in the journal.
func noted(p *probe, _ time.Time, out *actors.Outbox) {
	p.note("is asked")
	out.Reply(out.Asker, nil)
}

// atOnce is with, but lets no time pass after the answer.
func (r *rig) atOnce(key string, f action) {
	r.t.Helper()
	_, err := r.request(durable(key), r.do(f))
	require.NoError(r.t, err)
}

func TestContract_AnOverdueDeadlinePrecedesRequests(t *testing.T) {
	onAll(t, nodeRig, func(_ *testing.T, r *rig) {
		r.atOnce("stopped", func(_ *probe, now time.Time, out *actors.Outbox) {
			out.Call(actors.Save{Wake: now.Add(-50 * time.Minute)})
			out.Reply(out.Asker, nil)
			out.Stop()
		})
		r.atOnce("stopped", noted)
		r.expect("stopped began", "stopped began", "stopped *actors.Due", "stopped is asked")
		r.with("stopped", save(""))

		r.atOnce("periodic", func(p *probe, now time.Time, out *actors.Outbox) {
			wake := now.Add(-50 * time.Minute)
			out.Call(actors.Save{Wake: wake})
			out.Reply(out.Asker, nil)
			p.on = func(_ *probe, _ time.Time, _ actors.Message, out *actors.Outbox) {
				wake = wake.Add(20 * time.Minute)
				out.Call(actors.Save{Wake: wake})
			}
		})
		r.atOnce("periodic", noted)
		const due = "periodic *actors.Due"
		r.expect("periodic began", due, due, due, "periodic is asked")

		r.atOnce("expiring", func(p *probe, now time.Time, out *actors.Outbox) {
			out.Call(actors.Save{State: []byte("held"), Wake: now.Add(-time.Minute)})
			out.Reply(out.Asker, nil)
			p.on = func(_ *probe, _ time.Time, _ actors.Message, out *actors.Outbox) {
				out.Call(actors.Save{})
				out.Stop()
			}
		})
		r.atOnce("expiring", noted)
		r.expect("expiring began", "expiring *actors.Due", "expiring began", "expiring is asked")
	})
}

func TestContract_DeadlinesInThePastDoNotStarveRequests(t *testing.T) {
	onAll(t, nodeRig, func(_ *testing.T, r *rig) {
		r.atOnce("endless", func(p *probe, now time.Time, out *actors.Outbox) {
			wake := now.Add(-time.Minute)
			out.Call(actors.Save{Wake: wake})
			out.Reply(out.Asker, nil)
			p.on = func(_ *probe, _ time.Time, _ actors.Message, out *actors.Outbox) {
				wake = wake.Add(-time.Minute)
				out.Call(actors.Save{Wake: wake})
			}
		})
		r.with("endless", save(""))
	})
}
