package scenarios

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// limitedNtfy is a transport that answers as an ntfy server with the limits of ntfy.sh does.
type limitedNtfy struct {
	now func() time.Time

	mu               sync.Mutex
	full             time.Time // when the burst of requests is available again
	today            int       // accepted messages
	token            string    // "" = any
	refusal          int       // the status for other tokens; 0 = no response
	ordinary, sos    int       // accepted
	refused, tooMany int
}

func withLimitedNtfy(tw *town) *limitedNtfy {
	l := &limitedNtfy{now: tw.now.now}
	tw.settings.Transport = l
	return l
}

func (l *limitedNtfy) RoundTrip(r *http.Request) (*http.Response, error) {
	const refill = 5 * time.Second
	l.mu.Lock()
	defer l.mu.Unlock()
	w, now := httptest.NewRecorder(), l.now()
	if l.full.Before(now) {
		l.full = now
	}
	switch {
	case l.token != "" && r.Header.Get("Authorization") != "Bearer "+l.token:
		if l.refused++; l.refusal == 0 {
			return nil, io.ErrUnexpectedEOF
		}
		w.WriteHeader(l.refusal)
	case l.full.Sub(now) > 59*refill || l.today >= 250:
		l.tooMany++
		w.WriteHeader(http.StatusTooManyRequests)
	case r.Header.Get("X-Priority") == "5":
		l.full, l.today, l.sos = l.full.Add(refill), l.today+1, l.sos+1
	default:
		l.full, l.today, l.ordinary = l.full.Add(refill), l.today+1, l.ordinary+1
	}
	return w.Result(), nil
}

// get reads a counter.
func (l *limitedNtfy) get(counter *int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return *counter
}

func (l *limitedNtfy) change(do func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	do()
}

// relatives gives bob friends, each with a topic on a server.
func (tw *town) relatives(n int, server, token string) (all []presence.UserID) {
	for i := range n {
		name := fmt.Sprint("relative", i)
		tw.befriend("bob", name)
		tw.ask(name, http.MethodPut, "/v1/me/push", msg{"ntfy": server + "/" + name, "token": token})
		all = append(all, tw.id(name))
	}
	return all
}

// alert queues n ordinary messages, for each of the users in turn.
func (tw *town) alert(n int, users []presence.UserID) {
	for i := range n {
		require.NoError(tw.t, tw.node.Store.QueuePushTest(tw.t.Context(), users[i%len(users)], presence.Millis(tw.now.now().UnixMilli())))
	}
}

// reachable sends an SOS.
func (tw *town) reachable(user string) int {
	return decodeAs[struct{ Reachable int }](tw.t, tw.ask(user, http.MethodPost, "/v1/me/sos", nil)).Reachable
}

type listedSubscription struct {
	ID, Kind, Host string
	Created        int64
	Failing        *struct{ Since, Status int64 }
}

func (c *caller) subscriptions() []listedSubscription {
	c.tw.t.Helper()
	answer := c.ok(http.MethodGet, "/v1/me/push", nil)
	require.NotRegexp(c.tw.t, `/|tk_|relative`, answer, "no topic, endpoint or token")
	return decodeAs[struct{ Subscriptions []listedSubscription }](c.tw.t, answer).Subscriptions
}

func TestSubscriptions_ARefusedSOSIsReportedAndKept(t *testing.T) {
	for _, status := range []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusFound, 0} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				ntfy := withLimitedNtfy(tw)
				ntfy.token, ntfy.refusal = "tk_new", status
				tw.start().relatives(1, "https://ntfy.example.org", "tk_old")
				began := tw.now.now().UnixMilli()
				require.Zero(t, tw.reachable("bob"))

				tw.restart()
				tw.later(time.Hour)
				tw.wait(10 * time.Second)
				mum := tw.as("relative0", anyNode)
				listed := mum.subscriptions()[0]
				require.Equal(t, []any{"ntfy", "ntfy.example.org", began, int64(status)}, []any{listed.Kind, listed.Host, listed.Created, listed.Failing.Status})
				require.InDelta(t, began, listed.Failing.Since, 2000)
				if status != 0 {
					require.Equal(t, 2, ntfy.get(&ntfy.refused), "ntfy locks out an address that keeps sending a wrong token")
				}

				mum.ok(http.MethodPut, "/v1/me/push", msg{"ntfy": "https://ntfy.example.org/relative0", "token": "tk_new"})
				listed.Failing = nil
				require.Equal(t, []listedSubscription{listed}, mum.subscriptions())
				tw.wait(time.Second)
				require.Equal(t, 1, ntfy.get(&ntfy.sos))
				require.Equal(t, 1, tw.reachable("bob"))
			})
		})
	}
}

func TestSubscriptions_ABrowserFailsUntilAMessageIsAccepted(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.ann.leave()
		f.browser.Answer(pushtest.Answer{Status: http.StatusForbidden})
		require.Zero(t, f.reachable("bob"))
		ann := f.as("ann", anyNode)
		listed := ann.subscriptions()[0]
		require.Equal(t, []any{"web", int64(http.StatusForbidden)}, []any{listed.Kind, listed.Failing.Status})
		f.pushed()

		ann.ok(http.MethodPost, "/v1/me/push/test", nil)
		require.Contains(t, strings.Join(f.pushed(), ""), `"type":"sos"`, "it follows at once")
		require.Nil(t, ann.subscriptions()[0].Failing)
		ann.ok(http.MethodDelete, "/v1/me/push/"+listed.ID, nil)
		require.Empty(t, ann.subscriptions())
	})
}

func TestSubscriptions_ADayOfAlertsLeavesRoomForAnSOS(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		ntfy := withLimitedNtfy(tw)
		relatives := tw.start().relatives(10, "https://ntfy.sh", "")
		for i := range 14 {
			if i == 5 {
				tw.restart()
			}
			tw.alert(24, relatives)
			tw.wait(2 * time.Second)
			tw.later(10 * time.Minute)
		}
		require.Equal(t, 200, ntfy.get(&ntfy.ordinary))
		require.Equal(t, 136, tw.metric("kith_push_messages_total", "limited"))
		require.Equal(t, 1, strings.Count(tw.log.String(), "push.ntfy_daily"))
		tw.restart()
		tw.wait(time.Second)
		require.Equal(t, 1, tw.metric("kith_push_ntfy_daily_reached"))
		require.Equal(t, 10, tw.reachable("bob"))
		require.Equal(t, []int{10, 0}, []int{ntfy.get(&ntfy.sos), ntfy.get(&ntfy.tooMany)})

		tw.later(24 * time.Hour)
		ntfy.change(func() { ntfy.today = 0 })
		tw.alert(1, relatives)
		tw.wait(11 * time.Second)
		require.Greater(t, ntfy.get(&ntfy.ordinary), 200)
		require.Zero(t, tw.metric("kith_push_ntfy_daily_reached"))
	})
}

// Kith does not know the limits of a server other than ntfy.sh.
func TestSubscriptions_AnSOSPassesABacklogAtAThrottlingServer(t *testing.T) {
	for _, topics := range []int{10, 30} {
		t.Run(fmt.Sprint(topics), func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				ntfy := withLimitedNtfy(tw)
				tw.alert(100, tw.start().relatives(topics, "https://ntfy.example.org", ""))
				tw.wait(2 * time.Second)
				tw.restart()
				require.Zero(t, tw.reachable("bob"), "nobody has it yet")
				tw.wait(time.Duration(topics) * 5500 * time.Millisecond)
				require.Equal(t, topics, ntfy.get(&ntfy.sos))
				require.LessOrEqual(t, ntfy.get(&ntfy.tooMany), 2*topics, "only the first attempt of each queue is throttled")
				tw.later(5 * time.Minute)
				tw.wait(2 * time.Second)
				require.Equal(t, 100, ntfy.get(&ntfy.ordinary))
			})
		})
	}
}

func TestSubscriptions_TheSenderLearnsOfAnExhaustedQuota(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		ntfy := withLimitedNtfy(tw)
		ntfy.today = 250 // another program shares the address
		tw.start().relatives(10, "https://ntfy.sh", "")
		require.Zero(t, tw.reachable("bob"))
	})
}

// toServer sends all requests to one local server, as a proxy would for a single client.
type toServer string

func (s toServer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Scheme, r.URL.Host, r.Close = "http", strings.TrimPrefix(string(s), "http://"), true
	r.Header.Set("X-Forwarded-For", "203.0.113.7")
	return new(http.Transport).RoundTrip(r)
}

func TestSubscriptions_AnSOSFollows400AlertsAtARealServer(t *testing.T) {
	ntfy := servers.StartNtfy(t)
	t.Parallel()
	tw := planTown(t, 3, nil)
	tw.settings.Transport = toServer(ntfy.URL)
	relatives := tw.start(onPostgres(t)).relatives(10, "https://ntfy.sh", servers.NtfyToken)
	received := func(priority int) (n int) {
		for i := range relatives {
			for _, m := range ntfy.Messages(fmt.Sprint("relative", i)) {
				if m.Priority == priority {
					n++
				}
			}
		}
		return n
	}
	tw.alert(400, relatives)
	eventually(t, func() bool { return tw.metric("kith_push_messages_total", "accepted") >= 30 })
	pressed := time.Now()
	require.Equal(t, 10, tw.reachable("bob"))
	eventually(t, func() bool { return received(5) >= 10 || time.Since(pressed) > time.Minute })
	require.GreaterOrEqual(t, received(5), 10)
	require.Less(t, received(3), 50, "the nodes share one allowance")
	require.NotContains(t, tw.log.String(), `"status":429`)
}

func TestSubscriptions_ATopicLastsWhileOneOfItsBrowsersIsSignedIn(t *testing.T) {
	run := func(t *testing.T, tw *town, ntfy *limitedNtfy) {
		browsers := func() (all []*caller) {
			for range 3 {
				b := tw.holder(tw.signInAlice(0), 0)
				b.ok(http.MethodPut, "/v1/me/push", msg{"ntfy": "https://ntfy.example.org/a"})
				all = append(all, b)
			}
			return all
		}
		tw.befriend("alice", "bob")
		alice, b := tw.as("alice", 0), browsers()
		b[2].ok(http.MethodPost, "/v1/signin/end", nil)
		b[0].ok(http.MethodPost, "/v1/signin/end", nil)
		require.Equal(t, 1, tw.reachable("bob"))
		eventually(t, func() bool { return ntfy.get(&ntfy.sos) == 1 })
		require.Len(t, alice.subscriptions(), 1)
		b[1].ok(http.MethodPost, "/v1/signin/end", nil)
		require.Empty(t, alice.subscriptions())

		browsers()
		other := tw.holder(tw.signInAlice(0), 0)
		other.ok(http.MethodDelete, "/v1/me/devices?all=true", nil)
		require.Empty(t, other.subscriptions(), "one statement has deleted all of its browsers")

		browsers()
		other.ok(http.MethodDelete, "/v1/me/push/"+other.subscriptions()[0].ID, nil)
		other.ok(http.MethodPut, "/v1/me/push", msg{"ntfy": "https://ntfy.example.org/a"})
		other.ok(http.MethodPost, "/v1/signin/end", nil)
		require.Empty(t, tw.as("alice", 0).subscriptions(), "the browsers of an ended subscription do not count")
	}
	t.Run("SQLite", func(t *testing.T) {
		onOneNode(t, func(t *testing.T, tw *town) {
			ntfy := withLimitedNtfy(tw)
			run(t, tw.start(), ntfy)
		})
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		t.Parallel()
		tw := planTown(t, 1, nil)
		ntfy := withLimitedNtfy(tw)
		run(t, tw.start(onPostgres(t)), ntfy)
	})
}
