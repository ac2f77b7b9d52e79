package builtin

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"time"
	"unicode"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

var errNoCommander = errors.New("no command handler is configured")

// connectLiveness registers Commander, Cacher and Stander.
func (s *Server) connectLiveness(all handlers) {
	all[protocol.DoEffect] = func(from port.Origin, e *actors.Effect) { s.command(from, e.Value.(registry.Command)) }
	for _, c := range registry.Commands() {
		s.metrics.commandFailures.WithLabelValues(commandName(c))
	}
	if cacher := s.ports.Cacher; cacher != nil {
		all[protocol.CacheEffect] = func(from port.Origin, e *actors.Effect) {
			cacher.Cache(presence.UserID(from.ID), e.Value.(*model.Entry))
		}
		all[protocol.UncacheEffect] = func(from port.Origin, e *actors.Effect) {
			cacher.Uncache(presence.UserID(from.ID), e.Value.(*model.Entry))
		}
	}
	if stander := s.ports.Stander; stander != nil {
		all[protocol.StandEffect] = func(_ port.Origin, e *actors.Effect) { stander.Stand(e.Value.(*registry.Standing)) }
	}
}

// command gives each kind of actor its own lane, so that a heartbeat never waits for rooms.
func (s *Server) command(from port.Origin, c registry.Command) {
	fail := func(err error) actors.Message {
		s.metrics.commandFailures.WithLabelValues(commandName(c)).Inc()
		return &protocol.Done{Command: c, Err: err}
	}
	if s.ports.Commander == nil {
		s.runtime.Answer(from, fail(errNoCommander))
		return
	}
	run := func(ctx context.Context) actors.Message {
		defer func(start time.Time) {
			s.metrics.commandSeconds.WithLabelValues(commandName(c)).Observe(time.Since(start).Seconds())
		}(time.Now())
		switch reply, err := s.ports.Commander.Do(ctx, c); {
		case err != nil:
			return fail(err)
		case reply != nil:
			return &protocol.Done{Command: c, Reply: reply}
		}
		return nil
	}
	s.runtime.Submit(port.Lane{Limits: &s.commands, Service: from.Kind}, port.Job{From: from, Run: run, Fail: fail})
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
