package instance

import (
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// onDrain tells the node at once, and Redis with a beat that does not wait.
func (t *turn) onDrain() {
	if t.draining {
		return
	}
	t.draining = true
	t.stand(t.standing())
	t.due = t.now
}

func (t *turn) onNudged() { t.nudged = !t.begun.IsZero() }

// mayExit says whether Exit is only a matter of time.
func (s *State) mayExit() bool { return s.nudged && !s.exited && !s.farewell.begun }

// exitAt is when this process has been without Redis for too long.
func (s *State) exitAt() time.Time {
	since := s.begun
	if !s.acked.IsZero() {
		since = s.acked
	}
	return since.Add(s.cfg.exit())
}

func (t *turn) considerExit() {
	if !t.mayExit() || !t.reached(t.exitAt()) {
		return
	}
	t.exited = true
	t.stand(t.standing())
}

// Counts is what has happened since the Core began.
type Counts struct {
	Beats           uint64        // acknowledged
	Failed          uint64        // commands without an answer, or with one that nobody expects
	Fenced          uint64        // lives that ended so
	Reasserted      uint64        // times that Redis had lost this life and took it again
	Discontinuities uint64        // times that other data or another server answered
	RoundTrip       time.Duration // of the last command that was answered
}

// Snapshot answers Inspect.
type Snapshot struct {
	registry.Standing                 // as last told, but Lost if that is still to be told
	Good              time.Time       // start of the last acknowledged beat or registration; zero = never
	Age               time.Duration   // since then; 0 if never
	Stored            presence.Millis // the same by Redis TIME; 0 = never
	Seq               uint64          // of the last acknowledged beat
	Counts
}

func (t *turn) onInspect(m *protocol.Inspect) {
	s := Snapshot{Standing: t.standing(), Good: t.acked, Stored: t.stored, Seq: t.seq, Counts: t.counts}
	s.Lost = t.lost
	if !s.Good.IsZero() {
		s.Age = registry.Elapsed(t.now, s.Good)
	}
	t.out.Reply(m.Ask, s)
}
