package push

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/presence"
)

const readClockEvery = 10 * time.Second

// sharedClock is a store that several machines use. Claims are measured by its clock, since a
// node whose own is ahead would take over the messages that others are sending.
type sharedClock interface {
	Clock(context.Context) (presence.Millis, error)
}

type clockReading struct {
	shown presence.Millis
	at    time.Time
}

// readClock renews the reading of the store's clock when it is due.
func (s *Service) readClock(ctx context.Context) error {
	db, shared := s.store.(sharedClock)
	if last := s.reading.Load(); !shared || last != nil && time.Since(last.at) < readClockEvery {
		return nil
	}
	shown, err := db.Clock(ctx)
	if err == nil {
		s.reading.Store(&clockReading{shown, time.Now()})
	}
	return err
}

// now is the node's time, which dates messages and measures their lifetime.
func (s *Service) now() presence.Millis { return presence.Millis(s.cfg.Now().UnixMilli()) }

// storeTime is the time of claims and retries.
func (s *Service) storeTime() presence.Millis {
	if last := s.reading.Load(); last != nil {
		return last.shown + presence.Millis(time.Since(last.at).Milliseconds())
	}
	return s.now()
}
