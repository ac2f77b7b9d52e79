package webhook

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// unwell is a receiver with one response for SOS events and another for the rest. 0 = it hangs.
type unwell struct {
	mu         sync.Mutex
	sos, rest  int
	retryAfter string
	calls      []string // the bodies of SOS events
	others     int
}

func (u *unwell) RoundTrip(q *http.Request) (*http.Response, error) {
	text, _ := io.ReadAll(q.Body)
	u.mu.Lock()
	status, header := u.rest, http.Header{"Retry-After": {u.retryAfter}}
	if bytes.Contains(text, []byte(wire.UserSOS)) {
		status, u.calls = u.sos, append(u.calls, string(text))
	} else {
		u.others++
	}
	u.mu.Unlock()
	if status == 0 {
		<-q.Context().Done()
		return nil, q.Context().Err()
	}
	return &http.Response{StatusCode: status, Header: header, Body: http.NoBody, Request: q}, nil
}

func (u *unwell) answerSOS(status int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.sos = status
}

// attempts counts the requests for SOS events that contain text, and all requests for other events.
func (u *unwell) attempts(text string) (sos, others int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return strings.Count(strings.Join(u.calls, ""), text), u.others
}

// flood queues more events than an endpoint has slots, and lets the receiver respond to them.
func (s *stage) flood(u *unwell) {
	s.kill()
	s.c.queue, s.c.Transport, s.c.Endpoints[0].Events = 0, u, []string{wire.FriendNear, wire.UserSOS}
	s.open(s.db)
	for i := range presence.UserID(12 * 12) {
		s.set(1+i%12, 13+i/12, true)
	}
	time.Sleep(3 * time.Second)
	synctest.Wait()
}

// sos starts or ends an SOS, and waits for 2 s. In a cluster, another node has recorded it.
func (s *stage) sos(user presence.UserID, on bool) {
	_, err := s.db.SetSOS(s.t.Context(), &model.Observation{User: user, On: on}, store.AlertRules{Now: now(), MaxWaiting: MaxWaiting})
	require.NoError(s.t, err)
	if s.c.Cluster == nil {
		s.w.Wake()
	}
	time.Sleep(2 * time.Second)
	synctest.Wait()
}

func TestW10_ANewSOSIsAttemptedAtOnce(t *testing.T) {
	for name, u := range map[string]*unwell{
		"410":         {rest: http.StatusGone, sos: http.StatusGone},
		"Retry-After": {rest: http.StatusTooManyRequests, sos: http.StatusTooManyRequests, retryAfter: "600"},
		"502":         {rest: http.StatusBadGateway, sos: http.StatusBadGateway},
		"500":         {rest: http.StatusInternalServerError, sos: http.StatusInternalServerError},
		"no response": {},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 24, nil, func(s *stage) {
				s.flood(u)
				for i, before := range []func(){func() {}, func() {}, func() { s.kill(); s.open(s.db) }, func() { s.joinCluster() }} {
					before()
					user := presence.UserID(i + 1)
					s.sos(user, true)
					n, _ := u.attempts(`"` + s.names[user] + `"`)
					require.Positive(t, n, "step %d", i)
				}
			})
		})
	}
}

func TestW10_OnlyTheFirstAttemptOfAnSOSIgnoresAPause(t *testing.T) {
	u := &unwell{rest: http.StatusTooManyRequests, sos: http.StatusOK, retryAfter: "600"}
	play(t, 24, nil, func(s *stage) {
		s.flood(u)
		_, before := u.attempts("")
		s.sos(1, true)
		u.answerSOS(http.StatusTooManyRequests)
		s.sos(2, true)
		time.Sleep(9 * time.Minute)
		sos, others := u.attempts(wire.UserSOS)
		require.Equal(t, []int{2, before}, []int{sos, others})

		u.answerSOS(http.StatusOK)
		s.sos(2, false)
		s.sos(2, true)
		on, _ := u.attempts(`"on":true`)
		require.Equal(t, 4, on, "the user's earlier events go first")
		require.Contains(t, u.calls[3], `"on":false`)
	})
}

func TestW10_AnSOSIsRetriedDuringThePauseOfOtherEvents(t *testing.T) {
	u := &unwell{rest: http.StatusGone, sos: http.StatusInternalServerError}
	play(t, 24, nil, func(s *stage) {
		s.flood(u)
		s.sos(1, true)
		time.Sleep(2 * time.Second)
		sos, _ := u.attempts(wire.UserSOS)
		require.Equal(t, 3, sos)
	})
}

func TestW10_AnSOSIsRetriedEveryMinute(t *testing.T) {
	for name, meanwhile := range map[string]func(*stage){
		"after a restart":            func(s *stage) { s.kill(); s.open(s.db) },
		"by another node":            func(s *stage) { s.joinCluster() },
		"while other events succeed": func(s *stage) { s.set(20, 21, true) },
	} {
		t.Run(name, func(t *testing.T) {
			u := &unwell{rest: http.StatusOK, sos: http.StatusBadGateway}
			play(t, 24, nil, func(s *stage) {
				s.flood(u)
				s.sos(1, true)
				time.Sleep(10 * time.Minute)
				meanwhile(s)
				synctest.Sleep(5 * time.Second)
				u.answerSOS(http.StatusOK)
				before, _ := u.attempts(wire.UserSOS)
				synctest.Sleep(time.Minute)
				after, _ := u.attempts(wire.UserSOS)
				require.Equal(t, before+1, after)
			})
		})
	}
}
