package host

import (
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
)

// loss is the subject of a log line. The program's types and kinds bound their number.
type loss struct {
	what reflect.Type
	kind actors.Kind
	why  dropReason
}

// losses logs the first loss of a subject at once, and the sum of later ones after each second.
type losses struct {
	mu     sync.Mutex
	recent map[loss]*unlogged
	closed bool
}

type unlogged struct {
	count int
	id    uint64 // of the last actor
	timer *time.Timer
}

// lose counts a message for an actor, or a request from one, and logs its type.
func (h *Host) lose(who actors.Address, what any, why dropReason) {
	if _, isBarrier := what.(life.Barrier); isBarrier {
		return
	}
	h.drop(why, 1)
	hasEnded := why == noActor || why == afterStop
	if why == staleFor || hasEnded && h.traits[who.Kind].Fleeting {
		return
	}
	subject := loss{reflect.TypeOf(what), who.Kind, why}
	l := &h.losses
	l.mu.Lock()
	defer l.mu.Unlock()
	if u := l.recent[subject]; u != nil {
		u.count, u.id = u.count+1, who.ID
		return
	}
	u := &unlogged{count: 1, id: who.ID}
	h.logLoss(subject, u)
	if l.recent[subject] = u; !l.closed {
		u.timer = time.AfterFunc(time.Second, func() { h.sumUpLoss(subject, u) })
	}
}

func (h *Host) sumUpLoss(subject loss, u *unlogged) {
	l := &h.losses
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.closed:
	case u.count == 0:
		delete(l.recent, subject)
	default:
		h.logLoss(subject, u)
		u.timer.Reset(time.Second)
	}
}

// closeLosses logs the remaining sums. Of later losses, only the first of each subject is logged.
func (h *Host) closeLosses() {
	l := &h.losses
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	for subject, u := range l.recent {
		if u.timer.Stop(); u.count > 0 {
			h.logLoss(subject, u)
		}
	}
}

func (h *Host) logLoss(subject loss, u *unlogged) {
	k, level, reason := h.kinds[subject.kind], slog.LevelWarn, dropNames[subject.why]
	if subject.why == noActor && k == nil {
		reason = "no_kind"
	}
	attrs := []any{"type", fmt.Sprint(subject.what), "kind", h.kindName(subject.kind), "reason", reason}
	if !h.traits[subject.kind].Private { // the id of a cell is a position
		attrs = append(attrs, "actor", h.name(actors.Address{Kind: subject.kind, ID: u.id}))
	}
	switch {
	case subject.why == noPort && !h.traits[subject.kind].Private:
		attrs = append(attrs, "hint", "a Call needs a handler for exactly this type, and an address on another node a cluster")
	case subject.why != boxFull || k == nil || k.traits.Private:
	case k.lossless:
		level = slog.LevelError
		attrs = append(attrs, "limit", fmt.Sprintf("%d, or %d from outside, where Admit avoids it", life.Unbounded.Ceiling, k.Mailbox))
	default:
		attrs = append(attrs, "setting", "Spec.Mailbox", "limit", k.Mailbox)
	}
	h.log.Log(context.Background(), level, "message dropped", append(attrs, "count", u.count)...)
	u.count = 0
}
