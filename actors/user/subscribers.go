package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A subscription survives the loss of one renewal.
const (
	subscriptionRenewal = presence.Millis(60_000)
	subscriptionLease   = presence.Millis(150_000)
)

// subscribers are the friends who watch the user from any distance. A subscription only
// suspends the quiet zone: what a friend may know is still decided by owe.
type subscribers struct {
	list    []subscriber // ordered by id
	sweepAt presence.Millis

	// What they were last sent.
	exact, area *presence.Position
	heard       presence.Millis
}

func (all *subscribers) empty() bool { return all == nil }

type subscriber struct {
	id        presence.UserID
	version   model.Version
	until     presence.Millis
	cancelled bool // kept so that a delayed Subscribe cannot undo it
}

func (s *subscriber) active(now presence.Millis) bool { return !s.cancelled && now < s.until }

// onSubscribe also accepts a sender who is not in the friend table, since the friendship
// may still be loading. Only those in the table are sent positions.
func (t *turn) onSubscribe(m *protocol.Subscribe) {
	if !t.cfg.Far {
		return
	}
	s := t.subscriber(m.From)
	if m.Version <= s.version {
		return
	}
	renewal := s.active(t.now)
	s.version, s.until, s.cancelled = m.Version, t.now+subscriptionLease, m.Cancel
	if m.Cancel {
		return
	}
	if f := t.find(m.From); f != nil && (m.Answer || !renewal) {
		t.owe(f, asked)
	}
	t.out.Send(actors.Address{Kind: protocol.UserKind, Node: m.Node, ID: uint64(m.From)}, &protocol.Subscribed{From: t.id})
}

// subscriber returns the entry of id, which is added if necessary.
func (t *turn) subscriber(id presence.UserID) *subscriber {
	x := t.more()
	if x.subscribers == nil {
		x.subscribers = &subscribers{sweepAt: t.now + subscriptionLease}
		x.subscribers.advance(t.State)
	}
	all := x.subscribers
	i, found := slices.BinarySearchFunc(all.list, id, func(s subscriber, id presence.UserID) int { return cmp.Compare(s.id, id) })
	if !found {
		all.list = slices.Insert(all.list, i, subscriber{id: id})
	}
	return &all.list[i]
}

// advance reports for which modes the user has news since the last call.
func (all *subscribers) advance(s *State) (exact, area bool) {
	exact = all.exact != s.position || all.heard != s.heard
	all.exact, all.heard = s.position, s.heard
	if s.area != nil {
		area, all.area = all.area != s.area.shown, s.area.shown
	}
	return exact, area
}

// serveSubscribers sends the news of this turn to the subscribers who are out of range.
func (t *turn) serveSubscribers(all *subscribers) {
	if exact, area := all.advance(t.State); exact || area {
		for _, s := range all.list {
			f := t.find(s.id)
			if !s.active(t.now) || f == nil || !f.has(hasTold) || f.has(toldFollows) {
				continue
			}
			if mode := t.modeTo(f); mode == presence.Exact && exact || mode == presence.Area && area {
				t.owe(f, asked)
			}
		}
	}
	if t.now >= all.sweepAt {
		all.list = slices.DeleteFunc(all.list, func(s subscriber) bool { return t.now >= s.until })
		all.sweepAt = t.now + subscriptionLease
	}
	if len(all.list) == 0 {
		t.extra.subscribers, t.repack = nil, true
		t.slim()
		return
	}
	t.wakeBy(all.sweepAt)
}
