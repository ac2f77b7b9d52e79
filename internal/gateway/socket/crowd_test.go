package socket

import (
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"
	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func (c *Crowd) noted() bool {
	own, _ := c.Until()
	return !own.IsZero()
}

func TestASurgeCrowdsANodeAndChurnDoesNot(t *testing.T) {
	for _, direction := range []int64{1, -1} {
		synctest.Test(t, func(t *testing.T) {
			c, open, random := &Crowd{now: time.Now}, int64(250_000), rand.New(rand.NewPCG(1, 2))
			for range 600 * 280 { // 140 logins and 140 closes per second
				time.Sleep(time.Duration(random.ExpFloat64() * float64(time.Second) / 280))
				open += 2*random.Int64N(2) - 1
				c.count(open)
			}
			require.False(t, c.noted())
			for i := range int64(600) {
				time.Sleep(time.Second / 300)
				c.count(open + i*direction)
			}
			require.True(t, c.noted())

			var perSecond [20]int
			for user := range presence.UserID(250_000) {
				perSecond[(c.UntilFor(user)-c.UntilFor(0))/1000]++
			}
			require.Less(t, slices.Max(perSecond[:]), 13_000, "sign-offs are spread")
		})
	}
}

func TestOnePublicAddressDoesNotCrowdANode(t *testing.T) {
	for address, want := range map[string]bool{"192.0.2.1:1": false, "10.0.0.2:1": true} {
		s := newStage(t, func(c *SocketConfig) { c.IPConnects = 1 })
		s.freeze()
		sockets, r := NewSockets(s.hub, SocketPorts{Readiness: s.ready}, s.auth), httptest.NewRequest(http.MethodGet, "/", nil)
		r.RemoteAddr = address
		for range 10 {
			sockets.ServeHTTP(httptest.NewRecorder(), r)
		}
		require.Equal(t, want, s.hub.crowd.noted(), address)
	}
}

type cutOffLive struct {
	ports.Live
	cutOff chan bool
}

func (l cutOffLive) Detach(presence.UserID, model.ConnID) { l.cutOff <- false }
func (l cutOffLive) CutOff(presence.UserID, model.ConnID) { l.cutOff <- true }

func TestWhichClosesCutAClientOff(t *testing.T) {
	for _, c := range []struct {
		code                      model.CloseCode
		byClient, cutOff, crowded bool
	}{
		{code: 1000, byClient: true},
		{code: model.Overloaded, byClient: true},
		{code: model.Unauthorized},
		{code: model.NoPong, cutOff: true},
		{code: model.Overloaded, cutOff: true, crowded: true},
	} {
		cutOff := make(chan bool, 1)
		s := newStageWith(t, nil, func(p *SocketPorts) { p.Live = cutOffLive{p.Live, cutOff} })
		if alice := s.connected("alice"); c.byClient {
			_ = alice.ws.Close(websocket.StatusCode(c.code), "")
		} else {
			s.hub.Close(s.connID(), c.code)
			alice.closed()
		}
		require.Equal(t, c.cutOff, <-cutOff, c)
		require.Equal(t, c.crowded, s.hub.crowd.noted(), c)
	}
}

func TestAFullLoginQueueTellsClientsWhenToReturn(t *testing.T) {
	s := newStage(t, nil)
	sockets := NewSockets(s.hub, SocketPorts{Readiness: s.ready}, s.auth)
	sockets.refusals = rate.NewLimiter(0, 0)
	server := httptest.NewServer(sockets)
	defer server.Close()
	s.hub.logins.waiting.Add(maxWaitingLogins)
	began := time.Now()
	ws, _, err := websocket.Dial(t.Context(), server.URL, nil)
	require.NoError(t, err)
	defer ws.CloseNow()
	_, frame, err := ws.Read(t.Context())
	require.NoError(t, err)
	require.JSONEq(t, `{"type":"drain","retry_after_ms":1000,"reason":"The server is busy."}`, string(frame))
	_, _, err = ws.Read(t.Context())
	require.EqualValues(t, model.Overloaded, websocket.CloseStatus(err))
	own, _ := s.hub.crowd.Until()
	require.Greater(t, own.Sub(began), time.Second, "the grace period begins at the return")
}

// With their own backoff, these clients would be refused about ten times each.
func TestScheduledReturnsKeepANodeBusyWithFewRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const clients, perSecond = 250_000, 1500
		q, refused, second := newLoginQueue(), 0, 0
		q.waiting.Store(maxWaitingLogins)
		for due := map[int]int{0: clients}; len(due) > 0; second++ {
			for range due[second] - perSecond {
				due[second+int(q.retryAfter().Seconds())]++
				refused++
			}
			delete(due, second)
			time.Sleep(time.Second)
		}
		require.LessOrEqual(t, second, clients/perSecond+2)
		require.Less(t, refused, clients*5/2)
	})
}
