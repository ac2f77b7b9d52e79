package webhook

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
)

func leadAlways(_ string, job func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { job(ctx) })
	return func() { cancel(); running.Wait() }
}

// joinCluster reopens the webhooks as the leader of a cluster in which no user has an
// actor. While silent is set, a node does not answer.
func (s *stage) joinCluster() (silent *atomic.Bool) {
	silent = new(atomic.Bool)
	s.kill()
	s.c.Cluster = &Cluster{
		Subscriptions: s.db,
		Audit:         func(context.Context, []Check) (Missing, bool) { return nil, !silent.Load() },
		Lead:          leadAlways,
	}
	s.open(s.db)
	return silent
}

func TestAudit_SilenceIsNotAbsence(t *testing.T) {
	r := newReceiver(t)
	play(t, 2, r, func(s *stage) {
		s.c.Return = 8 * time.Second
		silent := s.joinCluster()
		silent.Store(true)
		s.set(1, 2, true)
		time.Sleep(3 * s.c.Return)
		silent.Store(false)
		time.Sleep(s.c.Return - time.Second)
		require.Len(t, r.events(), 1)
		time.Sleep(s.c.Return)
		require.Len(t, r.events(), 2)
	})
}

// In a rolling restart, every audit may find the same user between two nodes.
func TestAudit_ANewSessionRestartsTheGrace(t *testing.T) {
	r := newReceiver(t)
	play(t, 2, r, func(s *stage) {
		s.c.Return = 8 * time.Second
		s.joinCluster()
		for session := range model.Session(6) {
			s.w.Publish(&model.Transition{User: 1, Friend: 2, Near: true, At: now(), Session: 1 + session})
			s.w.Shaken()
			time.Sleep(s.c.Return / 2)
		}
		require.Len(t, r.events(), 1)
		time.Sleep(s.c.Return)
		require.Len(t, r.events(), 2)
	})
}

func TestCluster_AQueueOutlivesANodeThatDoesNotListIt(t *testing.T) {
	for absence, want := range map[time.Duration]int{unlistedFor / 2: 2, 2 * unlistedFor: 1} {
		r := newReceiver(t)
		r.respond(http.StatusInternalServerError)
		play(t, 2, r, func(s *stage) {
			s.joinCluster()
			s.set(1, 2, true)
			s.set(1, 2, false)
			time.Sleep(time.Second)
			endpoints := s.c.Endpoints
			s.c.Endpoints = nil
			s.joinCluster()
			time.Sleep(absence)
			r.respond(http.StatusOK)
			s.c.Endpoints = endpoints
			s.joinCluster()
			time.Sleep(5 * time.Second)
			require.Len(t, r.events(), want, "both events, or after expiry only the current state")
		})
	}
}

func TestCluster_ANodeWithoutEndpointsRecordsWhileOthersHaveThem(t *testing.T) {
	r := newReceiver(t)
	play(t, 3, r, func(s *stage) {
		s.joinCluster()
		endpoints := s.c.Endpoints
		s.c.Endpoints = nil
		s.joinCluster()
		s.set(1, 2, true)
		time.Sleep(time.Second)
		s.c.Endpoints = endpoints
		s.joinCluster()
		time.Sleep(time.Second)
		require.Len(t, r.events(), 1)

		s.c.Endpoints = nil
		s.joinCluster()
		time.Sleep(2 * unlistedFor)
		s.set(1, 3, true)
		time.Sleep(time.Second)
		told, err := s.db.Told(s.t.Context(), 0, 10)
		require.NoError(t, err)
		require.Empty(t, told)
	})
}
