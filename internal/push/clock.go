package push

import "github.com/kith-nearby/kith/presence"

// now is the node's time, which dates messages and measures their lifetime.
func (s *Service) now() presence.Millis { return presence.Millis(s.cfg.Now().UnixMilli()) }

// storeTime is the time of claims and retries.
func (s *Service) storeTime() presence.Millis { return s.clock.Now() }
