package webhook

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
)

const (
	maxRequests = 2 * Slots // to one endpoint at a time
	retrySlots  = Slots / 2 // for retries of an SOS, so that they leave room for a new one
	// maxSOSDelay limits Retries for an SOS, even if the endpoint accepts all other events.
	maxSOSDelay = time.Minute
)

// sosLane paces the events of an SOS apart from the others (W10).
type sosLane struct {
	running int
	started int     // in the last round
	backoff backoff // of retries; only the responses to such events change it
}

func ofSOS(e *store.Event) bool {
	return e.Notification != nil && isSOS(e.Notification) || e.Alert != nil && e.Alert.Kind == model.SOSAlert
}

// dispatchSOS starts requests for the events of an SOS that are due, and returns the time until another one is.
func (s *sender) dispatchSOS(ctx context.Context, events []store.Event) time.Duration {
	next, now := idle, s.now()
	for i := range events {
		e := &events[i]
		if _, sent := s.sent[sequenceOf(e)]; sent || !ofSOS(e) {
			continue
		}
		slots := Slots
		if e.Due != 0 {
			if wait := max(s.due(e).Sub(now), s.sos.backoff.until.Sub(now)); wait > 0 {
				next = min(next, wait)
				continue
			}
			slots = min(s.sos.backoff.window, retrySlots)
		}
		if s.sos.running < slots && ctx.Err() == nil {
			s.sos.running++
			s.sos.started++
			s.start(ctx, e)
		}
	}
	return next
}

// paceSOS takes the result of an attempt.
func (s *sender) paceSOS(r *result) {
	var status *statusError
	switch b := &s.sos.backoff; {
	case !ofSOS(&r.Event):
	case r.err == nil:
		b.succeeded(r.at)
	case errors.As(r.err, &status) && status.pausesEndpoint():
		b.obey(r.at, status)
	case s.away() && unreachable(r.err):
		b.pause(r.at, minPause)
	}
}
