// Package holds protects a user whose restriction the store has refused. For ten minutes the
// user's reports reach history but not the user's actor, from which every shown position comes.
// That covers all channels and sessions, and needs no read of the store. The fixes of that time
// stay withheld afterwards. The node that got the restriction keeps trying to store it, and renews
// the hold meanwhile. See docs/privacy.md#when-the-database-is-full-or-down.
package holds

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	// duration is counted from the last refusal. The text of ports.ErrHeld in package edge states it.
	duration = presence.Millis(10 * 60_000)
	// longestBacklog is the age of the oldest fix that can cause an arrival.
	longestBacklog = 3 * time.Hour

	maxUsers    = 1 << 16 // the refusal of one more user has no effect, and its error promises none
	maxSubjects = 16      // per user; further ones count as otherSubjects

	otherSubjects = "other"
)

// Table has the holds of all users of the cluster. Set its fields before the first use.
type Table struct {
	Now        func() time.Time
	StaleAfter time.Duration
	// Observe is told the result of each SOS and each restriction; may be nil.
	Observe func(user presence.UserID, sos bool, err error)

	peers *peer.Net    // nil = there are no other nodes
	size  atomic.Int32 // of users
	users sync.Map     // presence.UserID → *hold
	mu    sync.Mutex   // guards each hold, retries, and changes of users; a user without a hold never takes it

	retries  map[presence.UserID][]*retry // those of this node
	retrying int                          // their number
}

// hold outlasts its end, because a backlog may still bring the fixes of its time.
type hold struct {
	end     presence.Millis
	refused map[string]outcome // by subject; those that no later choice has replaced
	newest  map[model.DeviceID]newestFix
	asked   map[model.DeviceID]model.ConnID // the sockets that were asked for a fix, and have sent none
}

// outcome is what became of a choice. It crosses nodes as JSON.
type outcome struct {
	User    presence.UserID
	Subject string // what the choice decides
	Key     string // the client's idempotency key
	Made    presence.Millis
	At      presence.Millis // when the store answered
	Refused bool
	All     bool // it replaces the refused choices of all subjects
}

// follows reports whether o repeats earlier, or was made after it.
func (o outcome) follows(earlier outcome) bool {
	repeats := earlier.Key != "" && earlier.Key == o.Key
	return repeats || earlier.Made <= o.Made
}

// outcomeCall tells every node, since any may become the user's home.
const outcomeCall peer.Call[outcome, struct{}] = "hold"

// Join makes t exchange outcomes with the other nodes. It must precede the first use of t.
func (t *Table) Join(peers *peer.Net) {
	t.peers = peers
	newestCall.Handle(peers, t.encodeNewest)
	outcomeCall.Handle(peers, func(_ context.Context, o outcome) (struct{}, error) {
		t.apply(o)
		return struct{}{}, nil
	})
}

func (t *Table) now() presence.Millis { return presence.Millis(t.Now().UnixMilli()) }

func (t *Table) find(user presence.UserID) *hold {
	if t.size.Load() == 0 {
		return nil
	}
	found, _ := t.users.Load(user)
	h, _ := found.(*hold)
	return h
}

// publish applies o on all nodes, and reports whether it has had an effect on this one.
func (t *Table) publish(ctx context.Context, o outcome) bool {
	o.At = t.now()
	changed := t.apply(o)
	if changed && t.peers != nil {
		outcomeCall.AskAll(context.WithoutCancel(ctx), t.peers, o)
	}
	return changed
}

func (t *Table) apply(o outcome) (changed bool) {
	if !o.Refused && t.find(o.User) == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	h := t.find(o.User)
	if h == nil {
		if !o.Refused || t.size.Load() >= maxUsers {
			return false
		}
		h = &hold{refused: map[string]outcome{}, newest: map[model.DeviceID]newestFix{}, asked: map[model.DeviceID]model.ConnID{}}
		t.users.Store(o.User, h)
		t.size.Add(1)
	}
	maps.DeleteFunc(h.refused, func(_ string, r outcome) bool { return r.At+duration <= o.At })
	if !o.Refused {
		t.settleRetries(o)
		return h.replace(o)
	}
	if _, known := h.refused[o.Subject]; !known && len(h.refused) >= maxSubjects {
		o.Subject = otherSubjects
	}
	if was := h.refused[o.Subject]; was.Made > o.Made {
		o.Made, o.Key = was.Made, was.Key
	}
	h.refused[o.Subject], h.end = o, max(h.end, o.At+duration)
	return true
}

// replace drops the refused choices that o repeats or follows, and reports whether there were any.
func (h *hold) replace(o outcome) bool {
	before, end := len(h.refused), o.At
	for subject, r := range h.refused {
		if (o.All || subject == o.Subject) && o.follows(r) {
			delete(h.refused, subject)
		} else {
			end = max(end, r.At+duration)
		}
	}
	h.end = min(h.end, end)
	return len(h.refused) < before
}

// Run retries refused restrictions, and forgets the holds whose fixes are too old to be shown, until ctx ends.
func (t *Table) Run(ctx context.Context) {
	defer t.DropRetries()
	stop := task.Start(ctx, task.Every(retryEvery, t.retryAll), task.Every(time.Minute, t.renewHolds), task.Every(time.Minute, t.expire))
	defer stop()
	<-ctx.Done()
}

func (t *Table) expire(context.Context) {
	oldest := t.now() - presence.Millis(max(longestBacklog, t.StaleAfter).Milliseconds())
	t.mu.Lock()
	defer t.mu.Unlock()
	for user, h := range t.users.Range {
		if h.(*hold).end < oldest {
			t.users.Delete(user)
			t.size.Add(-1)
		}
	}
}
