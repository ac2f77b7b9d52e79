package host

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"time"
	"unicode"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Commander carries out what the instance and the reaper want done. It may
// block, until ctx ends. An error means that it is not known whether the command
// was carried out.
type Commander interface {
	Do(ctx context.Context, c registry.Command) (registry.Reply, error)
}

// Cacher is the location cache. Its methods never block; what cannot be written
// is dropped, since the next fix comes soon. It fills in the Node of what it
// writes, in a copy: entries are immutable. Calls for one user are carried out in
// order, and before a Locate for that user which comes after them.
type Cacher interface {
	Cache(user presence.UserID, e *model.Entry)
	Uncache(user presence.UserID, e *model.Entry)
}

// Stander is told how the instance stands. It never blocks.
type Stander interface {
	Stand(s *registry.Standing)
}

var errNoCommander = errors.New("no command handler is configured")

// connectLiveness registers Commander, Cacher and Stander.
func (h *Host) connectLiveness() {
	h.effects[actors.Do] = func(from origin, e *actors.Effect) { h.command(from, e.Value.(registry.Command)) }
	for _, c := range registry.Commands() {
		h.metrics.commandFailures.WithLabelValues(commandName(c))
	}
	if cacher := h.ports.Cacher; cacher != nil {
		h.effects[actors.Cache] = func(from origin, e *actors.Effect) { cacher.Cache(presence.UserID(from.ID), e.Value.(*model.Entry)) }
		h.effects[actors.Uncache] = func(from origin, e *actors.Effect) {
			cacher.Uncache(presence.UserID(from.ID), e.Value.(*model.Entry))
		}
	}
	if stander := h.ports.Stander; stander != nil {
		h.effects[actors.Stand] = func(_ origin, e *actors.Effect) { stander.Stand(e.Value.(*registry.Standing)) }
	}
}

// command gives each kind of actor its own lane, so that a heartbeat never waits for rooms.
func (h *Host) command(from origin, c registry.Command) {
	fail := func(err error) actors.Message {
		h.metrics.commandFailures.WithLabelValues(commandName(c)).Inc()
		return &actors.Done{Command: c, Err: err}
	}
	if h.ports.Commander == nil {
		h.answer(from, fail(errNoCommander))
		return
	}
	h.pool.submit(laneKey{&h.commands, from.Kind}, job{from, func(ctx context.Context) actors.Message {
		defer func(start time.Time) {
			h.metrics.commandSeconds.WithLabelValues(commandName(c)).Observe(time.Since(start).Seconds())
		}(time.Now())
		switch reply, err := h.ports.Commander.Do(ctx, c); {
		case err != nil:
			return fail(err)
		case reply != nil:
			return &actors.Done{Command: c, Reply: reply}
		}
		return nil
	}, fail})
}

// commandName is the type of a command as a metric has it: "read_room". There are
// as many as liveness has commands, since nobody else can make one.
func commandName(c registry.Command) string {
	t := reflect.TypeOf(c)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	var name strings.Builder
	for i, r := range t.Name() {
		if i > 0 && unicode.IsUpper(r) {
			name.WriteByte('_')
		}
		name.WriteRune(unicode.ToLower(r))
	}
	return name.String()
}
