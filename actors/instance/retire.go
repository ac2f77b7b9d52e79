package instance

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
)

// farewell is what Retire has begun.
type farewell struct {
	ask   actors.Ask
	begun bool
	left  bool      // Redis knows that this life goes
	quit  time.Time // when to end whatever Redis says
	busy  time.Time // when to leave rows that are there still to the reaper; zero = none were
}

// onRetire begins to give back. Who deletes rows has done it by now, so nothing
// is said to be Serving from here on.
func (t *turn) onRetire(m *protocol.Retire) {
	if t.farewell.begun {
		return
	}
	t.farewell = farewell{ask: m.Ask, begun: true, quit: t.now.Add(t.cfg.TTL)}
	t.due, t.failures = t.now, 0
	if t.begun.IsZero() {
		t.retire()
	}
}

// giveBack asks Redis the next thing on the way out. If it may have registered a
// life whose epoch is not known, it is asked again, with the same boot.
func (t *turn) giveBack() {
	switch {
	case t.reached(t.farewell.quit), t.failures >= farewells:
		t.retire()
	case t.last.open, !t.reached(t.due):
	case t.farewell.left:
		t.ask(registry.Deregister{Life: t.life})
	case t.registered():
		t.ask(registry.Leave{Life: t.life})
	case t.tried:
		t.register()
	default:
		t.retire()
	}
}

// onFarewell takes in an answer after Retire; !ok: there was none.
func (t *turn) onFarewell(a attempt, d registry.Done, ok bool) {
	switch c := a.command.(type) {
	case registry.Beat, registry.Reassert:
		// Whatever came of it, it is time to leave.
		t.due = t.now
	case registry.Register:
		if !ok || d.Code != registry.OK {
			t.failed()
			return
		}
		t.born(c, d)
		t.phase = registry.Paused
		t.due, t.failures = t.now, 0
	default:
		t.onGoodbye(a, d, ok)
	}
}

// onGoodbye takes in the answer to Leave or Deregister.
func (t *turn) onGoodbye(a attempt, d registry.Done, ok bool) {
	_, leaving := a.command.(registry.Leave)
	switch {
	case !ok:
		t.failed()
	case d.Code == registry.OK && leaving:
		t.farewell.left = true
		t.due, t.failures = t.now, 0
	case d.Code == registry.Busy && !leaving:
		t.onBusy()
	case d.Code == registry.OK, d.Code == registry.Denied, d.Code == registry.Missing:
		t.retire()
	default:
		t.failed()
	}
}

// onBusy waits a little for rows that are on their way out.
func (t *turn) onBusy() {
	if t.farewell.busy.IsZero() {
		t.farewell.busy = t.now.Add(2 * t.cfg.Heartbeat)
	}
	if t.reached(t.farewell.busy) {
		t.retire()
		return
	}
	t.due, t.failures = t.now.Add(t.cfg.Heartbeat/2), 0
}

// retire ends the Core.
func (t *turn) retire() {
	t.phase, t.until = registry.Retired, time.Time{}
	t.stand(t.standing())
	t.out.Reply(t.farewell.ask, true)
	t.out.Stop()
}
