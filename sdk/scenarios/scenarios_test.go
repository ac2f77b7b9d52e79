package scenarios

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

var scenarios = map[string]func(*run){
	"a slow uplink delivers its backlog": func(r *run) {
		c := r.start(func(_, _ int, up bool) verdict {
			if up {
				return verdict{delay: time.Second / 3} // 1,500 B/s
			}
			return verdict{}
		})
		c(command{Fixes: 800, Lat: 52.5123456})
		require.Equal(r.t, 1, r.delivered(c, 800).Connections)
	},
	"a stall after the upgrade is retried": func(r *run) {
		c := r.start(func(connection, part int, up bool) verdict { return verdict{lose: connection == 0 && up && part > 0} })
		c(command{Fixes: 1, Lat: 52.5})
		r.delivered(c, 1)
	},
	"cuts lose nothing and double nothing": func(r *run) {
		c := r.start(func(connection, part int, up bool) verdict {
			return verdict{cut: connection < 3 && up == (connection == 1) && part == 2+connection%2}
		})
		sent := 0
		r.await(c, func(s state) bool {
			sent++
			return c(command{Fixes: 1, Lat: 52.5}).Connections >= 3
		})
		r.delivered(c, sent)
	},
	"a connection that dies silently is replaced": func(r *run) {
		var dead atomic.Bool
		r.pingS = 1
		c := r.start(func(connection, _ int, _ bool) verdict { return verdict{lose: connection == 0 && dead.Load()} })
		r.connected(c, 1)
		dead.Store(true)
		c(command{Fixes: 3, Lat: 52.5})
		r.delivered(c, 3)
	},
	"short tokens are renewed without a storm": func(r *run) {
		var asked atomic.Int64
		began := time.Now()
		r.token = func(bool) string { asked.Add(1); return r.issue(r.user, 0, 10*time.Second) }
		r.await(r.start(perfect), func(s state) bool { return asked.Load() >= 4 })
		require.Greater(r.t, time.Since(began), 4*time.Second)
	},
	"expired tokens and a failing token service are retried": func(r *run) {
		var asked atomic.Int64
		r.token = func(refused bool) string {
			switch n := asked.Add(1); {
			case n == 2:
				return ""
			case n < 4 || !refused:
				return r.issue(r.user, time.Hour, time.Minute)
			}
			return r.issue(r.user, 0, time.Hour)
		}
		r.connected(r.start(perfect), 1)
	},
	"the view is complete after the background": func(r *run) {
		friend := r.user + "-friend"
		r.operator(http.MethodPut, "/v1/users/"+friend)
		r.operator(http.MethodPut, "/v1/users/"+r.user+"/friends/"+friend)
		c := r.start(perfect)
		c(command{Background: new(true), Fixes: 1, Lat: 52.5})
		other := *r
		other.user = friend
		f := other.start(perfect)
		f(command{Fixes: 1, Lat: 52.501})
		r.await(f, func(s state) bool { return s.View[r.user] == 52.5 })
		require.Empty(r.t, c(command{}).View)
		c(command{Background: new(false)})
		r.await(c, func(s state) bool { return s.View[friend] == 52.501 })
	},
	"it stops when it is replaced": func(r *run) {
		c := r.start(perfect)
		r.connected(c, 1)
		r.start(perfect)
		r.stops(c)
	},
	"it stops when the user is suspended": func(r *run) {
		c := r.start(perfect)
		r.connected(c, 1)
		r.operator(http.MethodPut, "/v1/users/"+r.user+"/suspension")
		r.stops(c)
	},
}

// The scenarios mostly wait, so all run at once, regardless of -parallel.
func TestScenarios(t *testing.T) {
	servers.Integration(t)
	shared := startServer(t, 0)
	var all sync.WaitGroup
	var users atomic.Int64
	for language, prepare := range drivers {
		all.Go(func() {
			t.Run(language, func(t *testing.T) {
				driver := prepare(t)
				list := []map[string]func(*run){scenarios, choiceScenarios, timeScenarios, storageScenarios, seededScenarios(), roomScenarios, poolScenarios, fallbackScenarios, outageScenarios, linkScenarios}
				if language == "Go" {
					list[3] = map[string]func(*run){"the seeded schedule fails without an outbox": withoutOutbox}
				} else {
					list = append(list, storedOutageScenarios, storedLinkScenarios)
				}
				var each sync.WaitGroup
				for _, group := range list {
					for name, scenario := range group {
						each.Go(func() {
							t.Run(name, func(t *testing.T) {
								n := users.Add(1)
								<-time.After(time.Duration(n) * 150 * time.Millisecond) // interpreters that start together starve the node
								r := &run{t: t, server: shared, driver: driver, durable: language != "Go", user: fmt.Sprint("user", n)}
								r.operator(http.MethodPut, "/v1/users/"+r.user)
								scenario(r)
							})
						})
					}
				}
				each.Wait()
			})
		})
	}
	all.Wait()
}

// run is one scenario with one client.
type run struct {
	*server
	t       *testing.T
	driver  driver
	durable bool // the SDK has storage
	user    string
	pingS   float64
	dir     string // see order
	fast    bool
	token   func(refused bool) string // "" = the service fails; nil = a token for an hour
}

func (r *run) issue(user string, age, ttl time.Duration) string {
	auth, err := node.NewAuth(r.cfg)
	require.NoError(r.t, err)
	token, err := auth.Issue(presence.PublicID(user), ttl, r.now().Add(-age))
	require.NoError(r.t, err)
	return token
}

func (r *run) start(through network) client {
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		token := r.issue(r.user, 0, time.Hour)
		if r.token != nil {
			token = r.token(request.FormValue("refused") == "true")
		}
		if token == "" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = io.WriteString(w, token)
	}))
	r.t.Cleanup(tokens.Close)
	address := proxy(r.t, strings.TrimPrefix(r.url, "http://"), through)
	return r.driver(r.t, order{URL: "http://" + address + "/kith/", TokenURL: tokens.URL, PingS: r.pingS, Dir: r.dir, Fast: r.fast})
}

func (r *run) operator(method, path string) string { return r.request(nodetest.Key, method, path, "") }

// patience is how long a scenario waits for anything.
const patience = 3 * time.Minute

// request repeats an idempotent call while a busy node answers 503.
func (r *run) request(token, method, path, send string) string {
	for deadline := time.Now().Add(patience); ; <-time.After(time.Second) {
		if status, body := r.attempt(token, method, path, send); status != http.StatusServiceUnavailable || time.Now().After(deadline) {
			require.Less(r.t, status, 300, "%s: %s", path, body)
			return body
		}
	}
}

func (r *run) attempt(token, method, path, send string) (int, string) {
	request, err := http.NewRequestWithContext(r.t.Context(), method, r.url+path, strings.NewReader(send))
	require.NoError(r.t, err)
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(request)
	require.NoError(r.t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(r.t, err)
	return response.StatusCode, string(body)
}

func (r *run) await(c client, done func(state) bool) state {
	r.t.Helper()
	for deadline := time.Now().Add(patience); ; <-time.After(300 * time.Millisecond) {
		s := c(command{})
		if done(s) {
			return s
		}
		require.False(r.t, s.Stopped, "the client has given up")
		require.True(r.t, time.Now().Before(deadline), "%+v", s)
	}
}

// succeeds makes a call until it succeeds, since a busy node may refuse it.
func (r *run) succeeds(c client, m message) {
	r.t.Helper()
	before := len(c(command{}).Results)
	r.await(c, func(s state) bool {
		if len(s.Results) > before && s.Results[len(s.Results)-1] == "ok" {
			return true
		}
		if s.Open && settled(s) {
			c(command{Call: m})
		}
		return false
	})
}

func (r *run) connected(c client, times int) {
	r.await(c, func(s state) bool { return s.Connections >= times })
}

func (r *run) stops(c client) { r.await(c, func(s state) bool { return s.Stopped }) }

// delivered waits until nothing is pending, and checks that history has so many fixes.
func (r *run) delivered(c client, fixes int) state {
	s := r.await(c, func(s state) bool { return s.Pending == 0 })
	require.Equal(r.t, fixes, strings.Count(r.operator(http.MethodGet, "/v1/users/"+r.user+"/history?limit=1000"), `"seq"`))
	return s
}
