package webhook

import (
	"testing"
	"time"

	"github.com/kith-nearby/kith/internal/model"
)

func TestO13_AnEventFromAClockThatIsAheadDoesNotWait(t *testing.T) {
	r := newReceiver(t)
	play(t, 2, r, func(s *stage) {
		s.near[pair{1, 2}] = true
		s.w.Publish(&model.Transition{User: 1, Friend: 2, Near: true, At: now() + 10_000, Session: 1})
		time.Sleep(time.Second)
		s.agrees(r)
	})
}
