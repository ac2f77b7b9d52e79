package host

import (
	"cmp"
	"fmt"
	"log/slog"
	"path"
	"runtime"
	"strings"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/sys/stack"
	"github.com/kith-nearby/kith/internal/work/throttle"
)

// faults reports panics: where, and of what type, never what was said, since a
// panic's text may hold a message. At most one line a second for each kind of
// work, with the number of those left out.
type faults struct {
	log  *slog.Logger
	now  func() time.Time
	name func(actors.Address) string

	lines throttle.Lines[subject]
}

// subject is what a line is about.
type subject struct {
	event string
	kind  actors.Kind
}

// report must be called while the panic is being recovered.
func (f *faults) report(value any, during string, who actors.Address) {
	skipped, speak := f.lines.Allow(subject{during, who.Kind}, f.now())
	if !speak {
		return
	}
	attrs := []any{"during", during, "actor", f.name(who), "type", fmt.Sprintf("%T", value)}
	// Go's own errors have fixed texts, apart from numbers such as an index.
	if cause, ok := value.(runtime.Error); ok && !strings.ContainsAny(cause.Error(), "0123456789") {
		attrs = append(attrs, "cause", cause.Error())
	}
	f.log.Error("panic", append(attrs, "stack", stack.OfPanic(), "more", skipped)...)
}

// sumUpFaults logs how many lines have been left out since the last of each subject.
func (h *Host) sumUpFaults() {
	for s, skipped := range h.faults.lines.TakeSkipped() {
		h.log.Warn("further lines were left out", "during", s.event, "kind", h.kindName(s.kind), "count", skipped)
	}
}

// panicked counts and reports the panic of a Core. Its owner removes the actor.
func (h *Host) panicked(value any, core actors.Core, who actors.Address, m actors.Message) {
	h.metrics.crashed(h.kinds[who.Kind], panicSite, h.clock.now())
	h.faults.report(value, "step", who)
	h.abandon(who, core, m)
	if hook := h.kinds[who.Kind].OnPanic; hook != nil {
		defer func() {
			if v := recover(); v != nil {
				h.faults.report(v, "OnPanic", who)
			}
		}()
		hook(who.ID, value)
	}
}

// panicSite returns the function and line of the panic that is being recovered.
func panicSite() string {
	site, _, _ := strings.Cut(stack.OfPanic(), " ")
	return path.Base(site)
}

// crash counts and logs a crash that the runtime imposes on an actor. err has no message contents.
func (h *Host) crash(who actors.Address, err error) {
	h.metrics.crashed(h.kinds[who.Kind], func() string { return "limit" }, h.clock.now())
	if skipped, speak := h.faults.lines.Allow(subject{"crash", who.Kind}, h.clock.now()); speak {
		h.log.Error("actor crashed", "actor", h.name(who), "err", err, "more", skipped)
	}
}

// name identifies a local actor in logs.
func (h *Host) name(who actors.Address) string {
	return fmt.Sprintf("%s:%d", h.kindName(who.Kind), who.ID)
}

func (h *Host) kindName(kind actors.Kind) string {
	if k := h.kinds[kind]; k != nil && k.Name != "" {
		return k.Name
	}
	return cmp.Or(h.traits[kind].Name, kind.String())
}
