package holds

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/domain/credential"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	retryEvery = 5 * time.Second
	retryFor   = presence.Millis(24 * 60 * 60_000)
	// renewAfter leaves a hold enough time for the news of its renewal to reach all nodes.
	renewAfter = duration / 2

	maxRetries    = 1 << 14 // per node, and maxSubjects per user; a further restriction only gets its hold
	retriesAtOnce = 8
)

// retry is a refused restriction that this node tries to store, in case its client gives up.
// Table.mu guards the fields that change.
type retry struct {
	outcome
	context func(read time.Time) context.Context
	call    func(context.Context) error

	giveUp   presence.Millis
	renewed  presence.Millis
	tried    presence.Millis
	released bool // a later choice has ended its hold, but has not replaced it
}

// remember keeps a refused restriction for retryAll, unless one that was made later has its subject.
func (t *Table) remember(ctx context.Context, o outcome, call func(context.Context) error) {
	now := t.now()
	r := &retry{outcome: o, context: fence.Repeater(ctx), call: call, giveUp: now + retryFor, renewed: now}
	if r.context == nil { // without its time, it could undo a later choice
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropWhere(o.User, o.replaces)
	mine := t.retries[o.User]
	outdated := slices.ContainsFunc(mine, func(later *retry) bool { return later.Subject == o.Subject })
	full := len(mine) >= maxSubjects || t.retrying >= maxRetries
	if outdated || full {
		return
	}
	if t.retries == nil {
		t.retries = map[presence.UserID][]*retry{}
	}
	t.retries[o.User] = append(mine, r)
	t.retrying++
}

// replaces reports whether o repeats r, or is a later choice about the same subject.
func (o outcome) replaces(r *retry) bool { return o.Subject == r.Subject && o.follows(r.outcome) }

// settleRetries applies a choice that the store has answered. The caller holds t.mu.
func (t *Table) settleRetries(o outcome) {
	t.dropWhere(o.User, o.replaces)
	if !o.All {
		return
	}
	// A hide from everyone that arrived now would take the position out of an SOS.
	t.dropWhere(o.User, func(r *retry) bool { return r.Subject == shareWithAll && o.follows(r.outcome) })
	for _, r := range t.retries[o.User] {
		r.released = r.released || o.follows(r.outcome)
	}
}

// dropWhere ends the retries of a user that match. The caller holds t.mu.
func (t *Table) dropWhere(user presence.UserID, matches func(*retry) bool) {
	before := len(t.retries[user])
	rest := slices.DeleteFunc(t.retries[user], matches)
	t.retrying -= before - len(rest)
	if len(rest) == 0 {
		delete(t.retries, user)
	} else {
		t.retries[user] = rest
	}
}

// DropRetries ends all retries. Their holds run out.
func (t *Table) DropRetries() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.retries, t.retrying = nil, 0
}

// retryAll tries until the store refuses one, so a store that is down gets few calls.
func (t *Table) retryAll(ctx context.Context) {
	_ = task.Each(t.leastRecentlyTried(), retriesAtOnce, func(r *retry) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return t.retryOne(ctx, r)
	})
}

// leastRecentlyTried has an order in which a retry that keeps failing delays no other.
func (t *Table) leastRecentlyTried() (all []*retry) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	for user := range t.retries {
		t.dropWhere(user, func(r *retry) bool { return r.giveUp <= now })
		all = append(all, t.retries[user]...)
	}
	slices.SortFunc(all, func(a, b *retry) int { return cmp.Or(cmp.Compare(a.tried, b.tried), cmp.Compare(a.Made, b.Made)) })
	return all
}

// retryOne returns the store's error if r must be tried again.
func (t *Table) retryOne(stop context.Context, r *retry) error {
	t.mu.Lock()
	wanted := slices.Contains(t.retries[r.User], r)
	r.tried = t.now()
	t.mu.Unlock()
	if !wanted {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.context(t.Now()), retryEvery)
	defer cancel()
	defer context.AfterFunc(stop, cancel)()
	switch err := r.call(ctx); {
	case errors.Is(err, credential.ErrEnded): // nothing is decided, so the hold runs out
		t.mu.Lock()
		defer t.mu.Unlock()
		t.dropWhere(r.User, func(other *retry) bool { return other == r })
	case err != nil && edge.PortError(err).Temporary:
		return err
	default:
		answered := r.outcome
		answered.Refused = false
		t.publish(ctx, answered)
	}
	return nil
}

// renewHolds extends the hold of each restriction that is still to be stored.
func (t *Table) renewHolds(ctx context.Context) {
	_ = task.Each(t.leastRecentlyTried(), retriesAtOnce, func(r *retry) error {
		t.mu.Lock()
		wanted := !r.released && slices.Contains(t.retries[r.User], r)
		due := wanted && t.now() >= r.renewed+renewAfter
		if due {
			r.renewed = t.now()
		}
		t.mu.Unlock()
		if due {
			t.publish(ctx, r.outcome)
		}
		return ctx.Err()
	})
}
