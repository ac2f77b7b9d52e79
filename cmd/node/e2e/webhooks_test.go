package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"
)

const webhookSecret = "whsec_a2l0aC1zZWNyZXQtb2YtdGhlLXRlc3RzLW9uZSE="

// hook is a service that is told who is near, and applies events of rising n.
type hook struct {
	*httptest.Server

	mu     sync.Mutex
	away   bool
	n      map[string]int    // of each pair, the highest
	near   map[string]bool   // by pair
	got    map[string][]bool // by pair and n, from 1
	bodies map[string]string // by id
	again  int               // events that were refused, and came again
	err    error
}

func newHook(t *testing.T) *hook {
	h := &hook{n: map[string]int{}, near: map[string]bool{}, got: map[string][]bool{}, bodies: map[string]string{}}
	h.Server = httptest.NewServer(h)
	t.Cleanup(h.Close)
	return h
}

// setting makes a node send events here.
func (h *hook) setting() string {
	return fmt.Sprintf(`webhooks=[{"url":%q,"secret":%q,"private":true}]`, h.URL, webhookSecret)
}

func (h *hook) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	h.mu.Lock()
	defer h.mu.Unlock()
	official, bad := standardwebhooks.NewWebhook(webhookSecret)
	if err != nil || bad != nil || official.Verify(body, r.Header) != nil {
		h.err = fmt.Errorf("an event cannot be verified: %s", body)
	}
	id := r.Header.Get("webhook-id")
	if before, known := h.bodies[id]; known {
		if h.again++; before != string(body) {
			h.err = fmt.Errorf("%s came again as %s", before, body)
		}
	}
	h.bodies[id] = string(body)
	if h.away {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	var e struct {
		Type string
		Data struct {
			User, Friend string
			N            int
		}
	}
	if err := json.Unmarshal(body, &e); err != nil {
		h.err = err
		return
	}
	pair := e.Data.User + " " + e.Data.Friend
	for len(h.got[pair]) < e.Data.N {
		h.got[pair] = append(h.got[pair], false)
	}
	h.got[pair][e.Data.N-1] = true
	if e.Data.N > h.n[pair] {
		h.n[pair], h.near[pair] = e.Data.N, e.Type == "friend.near"
	}
}

func (h *hook) leave(away bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.away = away
}

// TestSoak_E10_AWebhookKnowsWhoIsNear: the receiver is away, for 10 minutes with KITH_SOAK,
// and the node is killed meanwhile. Every event arrives, and who applies those of rising n
// has what GET /v1/nearby says.
func TestSoak_E10_AWebhookKnowsWhoIsNear(t *testing.T) {
	t.Parallel()
	h := newHook(t)
	s := serve(t, h.setting(), "presence.offline_grace=1s", "presence.fix_interval=1s")
	people := []string{"ann", "bob", "cy", "dee", "eve", "fay"}
	s.befriend(people...)
	random, seq := rand.New(rand.NewPCG(1, 2)), 0
	walk := func(people []string, rounds int) {
		for range rounds {
			seq++
			for _, p := range people { // who is in the same of two towns is near
				fix := obj{"seq": seq, "lat": lat0 + 20_000*metre*float64(random.IntN(2)), "lng": lng0}
				s.as(p, "POST", "/v1/fixes", obj{"fixes": []obj{fix}}, http.StatusOK)
			}
		}
	}
	agrees := func() bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		for _, user := range people {
			var view struct{ Near []near }
			s.as(user, "GET", "/v1/nearby", nil, http.StatusOK).into(t, &view)
			there := map[string]bool{}
			for _, n := range view.Near {
				there[n.User] = true
			}
			for _, friend := range people {
				if there[friend] != h.near[user+" "+friend] {
					return false
				}
			}
		}
		return true
	}
	walk(people, 5)
	require.Eventually(t, agrees, patience, 500*time.Millisecond)

	h.leave(true)
	outage, kills := 4*time.Second, 2
	if soaking() {
		outage, kills = 10*time.Minute, 10
	}
	for range kills {
		walk(people, 3)
		wait(outage / time.Duration(kills))
		walk(people, 1) // what it has said of this may be under way
		require.True(t, s.kill())
		s.start()
	}
	walk(people[1:], 3)
	h.leave(false)
	require.Eventually(t, agrees, patience, 500*time.Millisecond)
	h.mu.Lock()
	defer h.mu.Unlock()
	require.NoError(t, h.err)
	require.Positive(t, h.again)
	events := 0
	for pair, got := range h.got {
		require.NotContains(t, got, false, "%s: %v", pair, got)
		events += len(got)
	}
	t.Logf("%d events, %d refused before", events, h.again)
}
