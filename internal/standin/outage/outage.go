// Package outage lets a test make an embedded database fail as an unreachable server does.
package outage

import (
	"context"
	"sync/atomic"
)

// Switch turns an outage on and off. A nil Switch is always off.
type Switch struct{ on atomic.Bool }

// Set begins or ends the outage.
func (s *Switch) Set(on bool) { s.on.Store(on) }

// On reports whether every operation must fail.
func (s *Switch) On() bool { return s != nil && s.on.Load() }

type key struct{}

// With attaches s to the database that is opened with the returned context.
func With(ctx context.Context, s *Switch) context.Context { return context.WithValue(ctx, key{}, s) }

// From returns the Switch of With, or nil.
func From(ctx context.Context) *Switch {
	s, _ := ctx.Value(key{}).(*Switch)
	return s
}
