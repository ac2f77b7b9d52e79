package host

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// lookup asks all shards which of some users have an actor here. Each shard
// marks those that are its own; the last one sends the answer, or has the Locator
// asked for the others. The asker is in its shard's directory before it asks: so
// of two that ask for each other, at least one finds the other.
//
// Who is here is told together with who is elsewhere: one answer, one view. So the
// time for that is short, and counts from the question. Those who wait their turn
// use it up too, and since all have the same time, each is answered in it, however
// many wait and whatever hangs.
type lookup struct {
	h      *Host
	from   origin
	asked  []presence.UserID
	names  []presence.PublicID // in the order of asked; nil = not known
	online []bool              // by place in asked; each is written by one shard only
	nodes  []mesh.Node         // likewise, where they are; nil = all here
	left   atomic.Int32
	until  time.Time // when it is answered at the latest
}

func (h *Host) locate(from origin, e *actors.Effect) {
	l := &lookup{h: h, from: from, asked: e.Users, online: make([]bool, len(e.Users))}
	l.names, _ = e.Value.([]presence.PublicID)
	l.until = time.Now().Add(h.cfg.LocateTimeout)
	l.left.Store(int32(len(h.users.shards)))
	for _, s := range h.users.shards {
		s.do(func() { l.look(s) })
	}
}

func (l *lookup) look(s *shard) {
	for i, id := range l.asked {
		if l.h.shardOf(uint64(id)) == s.number {
			_, r := s.directory.find(uint64(id))
			l.online[i] = r != nil
		}
	}
	if l.left.Add(-1) > 0 {
		return
	}
	if l.h.ports.Locator != nil && slices.Contains(l.online, false) {
		l.h.submit(laneKey{limits: &l.h.locates}, job{l.from, l.elsewhere, func(error) actors.Message { return l.join(nil) }})
		return
	}
	l.h.answer(l.from, l.found())
}

// found is the answer.
func (l *lookup) found() *actors.Located {
	found := &actors.Located{Asked: l.asked}
	for i, id := range l.asked {
		if l.online[i] {
			found.Online = append(found.Online, id)
			if l.nodes != nil {
				found.Nodes = append(found.Nodes, l.nodes[i])
			}
		}
	}
	return found
}

// elsewhere asks the Locator for those who are not here, and returns the answer
// of both. If it fails or there is no time, that is who is here.
func (l *lookup) elsewhere(ctx context.Context) actors.Message {
	// In a long queue, every lookup would start just before its deadline and fail. Since each is
	// then repeated, the queue would never shrink.
	if time.Until(l.until) < l.h.cfg.LocateTimeout/2 || ctx.Err() != nil {
		return l.join(nil)
	}
	ctx, cancel := context.WithDeadline(ctx, l.until)
	defer cancel()
	ids, names := l.others()
	found := l.h.ports.Locator.Locate(ctx, presence.UserID(l.from.ID), ids, names)
	l.h.locatorFails.Store(found == nil || found.Err != nil || found.Partial)
	return l.join(found)
}

// others are those who are not here.
func (l *lookup) others() (ids []presence.UserID, names []presence.PublicID) {
	ids = make([]presence.UserID, 0, len(l.asked))
	if l.names != nil {
		names = make([]presence.PublicID, 0, len(l.asked))
	}
	for i, id := range l.asked {
		if l.online[i] {
			continue
		}
		ids = append(ids, id)
		if l.names != nil {
			names = append(names, l.names[i])
		}
	}
	return ids, names
}

// join adds what the Locator answered; nil = nothing.
func (l *lookup) join(beyond *actors.Located) *actors.Located {
	if beyond == nil || beyond.Err != nil {
		beyond = &actors.Located{Partial: true}
	}
	there := make(map[presence.UserID]mesh.Node, len(beyond.Online))
	for i, id := range beyond.Online {
		there[id] = 0
		if beyond.Nodes != nil {
			there[id] = beyond.Nodes[i]
		}
	}
	if beyond.Nodes != nil {
		l.nodes = make([]mesh.Node, len(l.asked))
	}
	for i, id := range l.asked {
		node, found := there[id]
		if found && !l.online[i] {
			l.online[i] = true
			if l.nodes != nil {
				l.nodes[i] = node
			}
		}
	}
	answer := l.found()
	answer.Searched = beyond.Searched
	if answer.Partial = beyond.Partial; answer.Partial {
		l.h.metrics.partial.Inc()
	}
	return answer
}
