package life

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/actors"
)

const maxStash = 1 << 20

// Letter is a message with its asker, which may be 0.
type Letter struct {
	Asker   actors.Ask
	Message actors.Message
}

// stash holds the messages that precede the mailbox, each list in order of arrival.
type stash struct {
	postponed []Letter // until Unstash
	ready     []Letter // for the next Steps
	replaying bool
}

func (s *stash) len() int { return len(s.postponed) + len(s.ready) }

func (s *stash) postpone(l Letter) error {
	switch {
	case l.Message == nil:
		return errors.New("the message of Stash is nil")
	case len(s.postponed) >= maxStash:
		return fmt.Errorf("an actor can stash at most %d messages; call Unstash, or refuse some", maxStash)
	}
	s.postponed = append(s.postponed, l)
	return nil
}

func (s *stash) release() {
	if len(s.postponed) > 0 {
		s.ready, s.postponed = append(s.postponed, s.ready...), nil
	}
}

// replay gives each ready message a Step. Those Steps settle too, but only the outermost call loops.
func (l *Life) replay() {
	s := &l.stash
	if s.replaying {
		return
	}
	s.replaying = true
	for len(s.ready) > 0 && l.takesSteps() && !l.ObeyKill() {
		next := s.ready[0]
		s.ready[0] = Letter{}
		if s.ready = s.ready[1:]; len(s.ready) == 0 {
			s.ready = nil
		}
		l.runtime.Step(next)
	}
	s.replaying = false
}

// returnStash follows the Core's last Step.
func (l *Life) returnStash() {
	all := slices.Concat(l.stash.postponed, l.stash.ready)
	l.stash.postponed, l.stash.ready = nil, nil
	for _, letter := range all {
		l.runtime.Return(letter)
	}
}
