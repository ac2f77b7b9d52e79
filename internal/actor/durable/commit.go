package durable

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/life/calls"
	"github.com/kith-nearby/kith/presence"
)

// staleFor is how long a copy acts without consulting its row. It bounds the time for which a
// copy that saves nothing can answer from a state that another copy has replaced.
const staleFor = 10 * time.Second

// Commit asks the store for an Op. Its service must call Done.
type Commit struct {
	life.Promise
	Op Op

	sent    time.Time
	outcome Outcome
	err     error
}

// Done returns the result to the actor. It does not block.
func (c *Commit) Done(o Outcome, err error) {
	c.outcome, c.err = o, err
	c.Keep()
}

// row is what a copy knows of its row, and the effects that wait for it.
type row struct {
	tenure      uint64
	exists      bool
	storedUsers []presence.PublicID
	confirmed   time.Time // when the last successful Op was sent

	// These are as of the Core's last save.
	wake      presence.Millis
	announced bool // Due has been delivered for wake
	users     []presence.PublicID

	busy     bool            // an Op is in progress
	awaiting []actors.Effect // wait for that Op
	save     *Op             // the next Op; a later save replaces it
	confirm  bool            // a Confirm is to follow
	held     []actors.Effect // wait for the next Op
	failure  error           // crashes the actor at the end of the Step
}

func (r *row) loaded(o *Outcome) {
	r.tenure, r.exists, r.wake = o.Tenure, o.Exists, o.Wake
	r.storedUsers, r.users = o.Users, o.Users
}

// overdue reports whether the deadline has passed, and the Core has not been told.
func (r *row) overdue(now time.Time) bool {
	return r.wake != 0 && !r.announced && now.UnixMilli() >= int64(r.wake)
}

func (r *row) lists(user presence.PublicID) bool {
	_, found := slices.BinarySearch(r.users, user)
	return found
}

func (r *row) waitingEffects() int { return len(r.awaiting) + len(r.held) }

func (r *row) discard() { r.awaiting, r.held, r.save, r.confirm = nil, nil, nil, false }

// collect takes the saves from the effects that the Core has appended since first, and the effects that must wait.
func (w *wrapper) collect(now time.Time, first int, out *actors.Outbox) {
	effects := slices.Clone(out.Effects[first:])
	clear(out.Effects[first:])
	out.Effects = out.Effects[:first]
	if stop := slices.IndexFunc(effects, func(e actors.Effect) bool { return e.Kind == actors.Stop }); stop >= 0 {
		effects = effects[:stop+1]
		w.close(out)
	}
	// The saves come first, because the effects before one wait for it too.
	for i := range effects {
		if err := w.takeSave(&effects[i], out); err != nil {
			if out.Asker != 0 {
				out.Reply(out.Asker, err)
			}
			w.fail(err, out)
			return
		}
	}
	for i := range effects {
		w.route(now, &effects[i], out)
	}
}

// takeSave records e if it is a save.
func (w *wrapper) takeSave(e *actors.Effect, out *actors.Outbox) error {
	if _, pointer := e.Value.(*actors.Save); pointer && e.Kind == actors.Call {
		return fmt.Errorf("pass actors.Save by value, not as %T", e.Value)
	}
	s, ok := e.Value.(actors.Save)
	if !ok || e.Kind != actors.Call {
		return nil
	}
	op, err := opOf(&s)
	if err != nil {
		return err
	}
	switch {
	case op.Wake == w.row.wake:
	case op.Wake == 0:
		setTimer(dueKey, time.Time{}, nil, out)
	default:
		setTimer(dueKey, s.Wake, dueTimer{}, out)
	}
	w.row.announced = w.row.announced && op.Wake == w.row.wake
	w.row.save, w.row.wake, w.row.users = op, op.Wake, op.Users
	return nil
}

// opOf copies the save, because a later Step may reuse its buffers before the commit.
func opOf(s *actors.Save) (*Op, error) {
	op := &Op{Action: Write, State: bytes.Clone(s.State), Users: slices.Clone(s.Users)}
	slices.Sort(op.Users)
	op.Users = slices.Compact(op.Users)
	switch {
	case len(op.State) > MaxState:
		return nil, fmt.Errorf("the state of a save has %d bytes; keep at most %d, or divide it among several actors", len(op.State), MaxState)
	case len(op.Users) > MaxUsers:
		return nil, fmt.Errorf("a save lists %d users; list at most %d, or divide the state among several actors", len(op.Users), MaxUsers)
	}
	for _, user := range op.Users {
		if _, err := presence.ParseExistingID(string(user)); err != nil {
			return nil, fmt.Errorf("a save lists an invalid user: %w", err)
		}
	}
	if !s.Wake.IsZero() {
		op.Wake = max(1, presence.Millis(s.Wake.Add(time.Millisecond-1).UnixMilli()))
	}
	if empty := len(op.State) == 0 && op.Wake == 0 && len(op.Users) == 0; empty {
		op.Action = Delete
	}
	return op, nil
}

// route applies an effect of the Core now, or keeps it for the Op that it depends on.
func (w *wrapper) route(now time.Time, e *actors.Effect, out *actors.Outbox) {
	r := &w.row
	_, saves := e.Value.(actors.Save)
	_, keyedTimer := e.Value.(calls.After)
	switch {
	case saves && e.Kind == actors.Call:
	case isStashing(e.Value): // a message that waited for the commit would be overtaken
		out.Effects = append(out.Effects, *e)
	case keyedTimer || e.Kind == actors.Timer:
		w.ticks = w.ticks || !keyedTimer
		out.Effects = append(out.Effects, *e)
	case r.save != nil || len(r.held) > 0:
		r.held = append(r.held, *e)
	case r.busy:
		r.awaiting = append(r.awaiting, *e)
	case now.Sub(r.confirmed) > staleFor:
		r.held, r.confirm = append(r.held, *e), true
	default:
		out.Effects = append(out.Effects, *e)
	}
}

func isStashing(request any) bool {
	switch request.(type) {
	case calls.Stash, calls.Unstash:
		return true
	}
	return false
}

// commitNext ends each Step of the wrapper. It sends the next Op, unless one is in progress.
func (w *wrapper) commitNext(now time.Time, out *actors.Outbox) {
	r := &w.row
	switch {
	case r.failure != nil:
		out.Call(calls.Fail{Err: r.failure})
		return
	case r.busy:
		return
	case r.save != nil:
		r.save.SameUsers = r.exists && slices.Equal(r.save.Users, r.storedUsers)
		w.submit(now, *r.save, out)
		r.save = nil
	case r.confirm:
		w.submit(now, Op{Action: Confirm}, out)
		r.confirm = false
	default:
		return
	}
	r.awaiting, r.held = r.held, nil
}

func (w *wrapper) submit(now time.Time, op Op, out *actors.Outbox) {
	op.Row, op.Tenure, op.Exists = Row{Kind: w.kind.Name, Key: w.key}, w.row.tenure, w.row.exists
	w.row.busy = true
	out.Call(&Commit{Op: op, sent: now})
}

func (w *wrapper) onCommit(now time.Time, c *Commit, out *actors.Outbox) {
	r := &w.row
	if r.busy = false; c.err != nil {
		if w.flushing && w.kind.LastSaveFailed != nil {
			w.kind.LastSaveFailed(out.Self.ID, c.err)
		}
		w.close(out)
		r.discard()
		out.Call(calls.Abandon)
		return
	}
	r.confirmed = c.sent
	out.Effects = append(out.Effects, r.awaiting...)
	r.awaiting = nil
	switch c.Op.Action {
	case Load:
		w.onLoaded(now, &c.outcome, out)
	case Confirm:
		w.reportErased(now, c.outcome.Erased, out)
	default:
		r.exists, r.storedUsers = c.Op.Action == Write, c.Op.Users
	}
}
