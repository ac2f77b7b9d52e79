package builtin

import (
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// lookup finds which of some users have an actor here, and then asks the Locator for the others.
//
// Who is here is told together with who is elsewhere: one answer, one view. So the
// time for that is short, and counts from the question. Those who wait their turn
// use it up too, and since all have the same time, each is answered in it, however
// many wait and whatever hangs.
type lookup struct {
	s      *Server
	from   port.Origin
	asked  []presence.UserID
	names  []presence.PublicID // in the order of asked; nil = not known
	online []bool              // by place in asked
	nodes  []mesh.Node         // likewise, where they are; nil = all here
	until  time.Time           // when it is answered at the latest
}

func (s *Server) locate(from port.Origin, e *actors.Effect) {
	a := protocol.ArgsOf(e)
	l := &lookup{s: s, from: from, asked: a.Users, names: a.Names, until: time.Now().Add(s.cfg.LocateTimeout)}
	s.runtime.Find(protocol.UserKind, len(l.asked), func(i int) uint64 { return uint64(l.asked[i]) }, l.foundHere)
}

func (l *lookup) foundHere(online []bool) {
	if l.online = online; l.s.ports.Locator == nil || !slices.Contains(online, false) {
		l.s.runtime.Answer(l.from, l.found())
		return
	}
	job := port.Job{From: l.from, Run: l.elsewhere, Fail: func(error) actors.Message { return l.join(nil) }}
	l.s.runtime.Submit(port.Lane{Limits: &l.s.locates}, job)
}

// found is the answer.
func (l *lookup) found() *protocol.Located {
	found := &protocol.Located{Asked: l.asked}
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
	if time.Until(l.until) < l.s.cfg.LocateTimeout/2 || ctx.Err() != nil {
		return l.join(nil)
	}
	ctx, cancel := context.WithDeadline(ctx, l.until)
	defer cancel()
	ids, names := l.others()
	found := l.s.ports.Locator.Locate(ctx, presence.UserID(l.from.ID), ids, names)
	l.s.locatorFails.Store(found == nil || found.Err != nil || found.Partial)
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
func (l *lookup) join(beyond *protocol.Located) *protocol.Located {
	if beyond == nil || beyond.Err != nil {
		beyond = &protocol.Located{Partial: true}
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
		l.s.metrics.partial.Inc()
	}
	return answer
}
