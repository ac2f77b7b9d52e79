package alerts

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// delayPerName is how long the sender of an SOS waits for each name in a long list of those who have seen it.
// Each message repeats the whole list, so this keeps the number of names per second constant.
const delayPerName = 50 * time.Millisecond

// untoldLists has the senders whose stored list is ahead of their devices. It has at most one entry
// for each SOS, and only during its delay. If the node dies, the next message of the SOS has the names.
type untoldLists struct {
	wake job.Signal

	mu  sync.Mutex
	due map[presence.PublicID]time.Time
}

// add keeps the time of a sender who is waiting already.
func (u *untoldLists) add(sender presence.PublicID, due time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if _, waiting := u.due[sender]; !waiting {
		u.due[sender] = due
		u.wake.Notify()
	}
}

func (u *untoldLists) remove(sender presence.PublicID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.due, sender)
}

func (u *untoldLists) all() map[presence.PublicID]time.Time {
	u.mu.Lock()
	defer u.mu.Unlock()
	return maps.Clone(u.due)
}

// MarkSOSSeen implements ports.SOS.
func (s Service) MarkSOSSeen(ctx context.Context, viewer presence.UserID, sender presence.PublicID) error {
	untold, err := s.Store.MarkSOSSeen(ctx, viewer, sender, s.rules())
	if err == nil && untold > 0 {
		s.untold.add(sender, time.Now().Add(time.Duration(untold)*delayPerName))
		return nil
	}
	return s.stored(ctx, err)
}

// TellSOSSeen is the job that sends the lists whose delay has passed.
func (s Service) TellSOSSeen(ctx context.Context) {
	j := job.Job{Name: "sos_seen", Failure: "cannot tell who has seen an SOS; retrying", Every: time.Second, First: job.AtOnce, Wake: &s.untold.wake}
	j.Run(ctx, s.c.Log, func(ctx context.Context) (time.Duration, error) {
		wait := job.Never
		for sender, due := range s.untold.all() {
			if left := time.Until(due); left > 0 {
				wait = min(wait, left)
			} else if err := s.tellSeen(ctx, sender); err != nil {
				return wait, err
			}
		}
		return wait, nil
	})
}

// FlushSOSSeen sends all lists now, because their senders may be connected to another node.
func (s Service) FlushSOSSeen(ctx context.Context) error {
	for sender := range s.untold.all() {
		if err := s.tellSeen(ctx, sender); err != nil {
			return err
		}
	}
	return nil
}

func (s Service) tellSeen(ctx context.Context, sender presence.PublicID) error {
	s.untold.remove(sender) // before the read, so that a friend whom it misses adds the sender again
	if err := s.Store.TellSOSSeen(ctx, sender, s.rules()); err != nil {
		s.untold.add(sender, time.Now())
		return err
	}
	s.c.Stored(ctx)
	return nil
}
