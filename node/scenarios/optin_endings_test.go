package scenarios

import (
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// newFair has kim, max and cy in the pool red, where the shares of matches end with the opt-ins.
func newFair(tw *town) *square {
	q := newSquare(tw, "kim max cy", keepingLastKnown)
	q.enrol(msg{"pool": "red"}, "kim", "max", "cy")
	q.tick()
	q.tick()
	q.ids["kim>max"], q.ids["max>kim"] = q.idFor("kim", "max"), q.idFor("max", "kim")
	return q
}

func (q *square) matchKimAndMax() {
	q.post(204, "kim", "greet", "max", nil)
	q.actOnGreeting("max", "greet", nil)
}

type listedShare struct {
	Mode  string
	Until int64
}

// kimsShare is her share with her only friend.
func (q *square) kimsShare() listedShare {
	friends := decodeAs[struct{ Friends []struct{ Share listedShare } }](q.t, q.ask("kim", http.MethodGet, "/v1/me", nil)).Friends
	require.Len(q.t, friends, 1)
	return friends[0].Share
}

func (q *square) kimStops() { q.ask("kim", http.MethodDelete, "/v1/me/strangers", nil) }

func (q *square) in(d time.Duration) int64 { return q.now.now().Add(d).UnixMilli() }

// backUp returns a function that restores the present state.
func (q *square) backUp() (restore func()) {
	file, backup := filepath.Join(q.cfg.Node.Data, "kith.db"), filepath.Join(q.t.TempDir(), "backup.db")
	require.NoError(q.t, sqlite.Backup(q.t.Context(), file, backup))
	return func() {
		q.close()
		_, err := sqlite.Restore(q.t.Context(), backup, file, sqlite.RestoreOptions{Aside: backup + ".replaced", Now: q.now.now()})
		require.NoError(q.t, err)
		q.open()
	}
}

func TestMatches_OutlastTheOptInOnlyIfConfigured(t *testing.T) {
	for name, c := range map[string]struct {
		configure func(*config.Config)
		mode      string
	}{
		"built in": {func(*config.Config) {}, "none"},
		"empty":    {func(c *config.Config) { c.Strangers.MatchShare = "" }, "none"},
		"lasting":  {matchesLast, "area"},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				q := newSquare(tw, "kim max cy", c.configure)
				q.matchKimAndMax()
				require.Equal(t, "area", q.kimsShare().Mode)
				q.kimStops()
				require.Equal(t, listedShare{Mode: c.mode}, q.kimsShare())
			})
		})
	}
}

// onFair runs each case in a fair of its own.
func onFair(t *testing.T, cases map[string]func(*testing.T, *square)) {
	t.Parallel()
	for name, run := range cases {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) { run(t, newFair(tw)) })
		})
	}
}

var sharesNothing = listedShare{Mode: "none"}

func TestOptIn_OwnsTheSharesThatEndNoLater(t *testing.T) {
	shareFor := func(q *square, mode string, d time.Duration) listedShare {
		q.matchKimAndMax()
		q.share("kim", msg{"user": "max", "mode": mode, "until": q.in(d)})
		return listedShare{mode, q.in(d)}
	}
	onFair(t, map[string]func(*testing.T, *square){
		"an opt-out ends an exact share, and leaves no position": func(t *testing.T, q *square) {
			shareFor(q, "exact", time.Hour)
			q.at("kim", point(t, 52.5, 13.4))
			q.tick()
			require.NotZero(t, q.lastKnownOf("kim", "max"))
			q.kimStops()
			require.Equal(t, sharesNothing, q.kimsShare())
			require.Zero(t, q.lastKnownOf("kim", "max"))
		},
		"its own end leaves no position": func(t *testing.T, q *square) {
			shareFor(q, "exact", 10*time.Minute)
			q.at("kim", point(t, 52.5, 13.4))
			q.later(11 * time.Minute)
			q.wait(5 * time.Second)
			require.Zero(t, q.lastKnownOf("kim", "max"))
		},
		"a renewal shortens it, but never extends it": func(t *testing.T, q *square) {
			share := shareFor(q, "area", time.Hour)
			q.enrol(nil, "kim")
			require.Equal(t, share, q.kimsShare())
			q.enrol(msg{"for_s": 600}, "kim")
			q.enrol(nil, "kim")
			require.Equal(t, listedShare{"area", q.in(10 * time.Minute)}, q.kimsShare())
		},
		"a change of pool ends it": func(t *testing.T, q *square) {
			shareFor(q, "exact", time.Hour)
			q.enrol(msg{"pool": "blue"}, "kim")
			require.Equal(t, sharesNothing, q.kimsShare())
		},
		"a new friendship does not bring it back": func(t *testing.T, q *square) {
			shareFor(q, "exact", time.Hour)
			q.ask("max", http.MethodDelete, "/v1/me/friends/kim", nil)
			q.kimStops()
			q.befriend("kim", "max")
			require.Equal(t, sharesNothing, q.kimsShare())
		},
		"a share that outlasts the opt-in stays": func(t *testing.T, q *square) {
			share := shareFor(q, "exact", 48*time.Hour)
			q.kimStops()
			require.Equal(t, share, q.kimsShare())
		},
		"a share with an ordinary friend stays": func(t *testing.T, q *square) {
			q.befriend("kim", "max")
			q.share("kim", msg{"user": "max", "mode": "exact", "until": q.in(time.Hour)})
			q.kimStops()
			require.Equal(t, listedShare{"exact", q.in(time.Hour)}, q.kimsShare())
		},
	})
}

func TestOptIn_OnlyThatOfTheGreetingCounts(t *testing.T) {
	cases := map[string]func(*testing.T, *square){
		"a renewal in the same pool counts": func(t *testing.T, q *square) {
			q.post(204, "kim", "greet", "max", nil)
			q.enrol(msg{"for_s": 600}, "kim")
			require.Contains(t, q.ask("kim", http.MethodGet, greetingList, nil), `"opt_in_until"`)
			q.actOnGreeting("max", "greet", nil)
			require.Equal(t, listedShare{"area", q.in(10 * time.Minute)}, q.kimsShare())
		},
		"a match changes pool": func(t *testing.T, q *square) {
			q.matchKimAndMax()
			q.enrol(msg{"pool": "blue"}, "kim")
			require.Equal(t, sharesNothing, q.kimsShare())
		},
	}
	for name, replace := range map[string]func(*square){
		"another pool after an opt-out":  func(q *square) { q.kimStops(); q.enrol(msg{"pool": "blue"}, "kim") },
		"the same pool after an opt-out": func(q *square) { q.kimStops(); q.enrol(msg{"pool": "red"}, "kim") },
		"there and back":                 func(q *square) { q.enrol(msg{"pool": "blue"}, "kim"); q.enrol(msg{"pool": "red"}, "kim") },
		"after an expiry":                func(q *square) { q.enrol(msg{"for_s": 1}, "kim"); q.later(time.Second); q.enrol(nil, "kim") },
	} {
		for sender, recipient := range map[string]string{"kim": "max", "max": "kim"} {
			cases[name+", greeting of "+sender] = func(t *testing.T, q *square) {
				q.post(204, sender, "greet", recipient, nil)
				replace(q)
				q.actOnGreeting(recipient, "greet", nil)
				require.Equal(t, sharesNothing, q.kimsShare())
				require.NotContains(t, q.ask("kim", http.MethodGet, greetingList, nil), `"opt_in_until"`)
			}
		}
	}
	onFair(t, cases)
}

func TestPools_RemovalEndsTheOptIn(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		q := newFair(tw)
		admit := func(user string, pools ...string) string {
			return q.holder(nodetest.Key, anyNode).expect(201, "POST /v1/users/"+user+"/invites", msg{"pools": append([]string{}, pools...)})
		}
		browser := q.redeem(decodeAs[httpapi.OwnInviteBody](t, admit("max", "red")), 201)
		socket := browser.connect("tablet")
		admit("max", "red", "blue")
		admit("cy", "blue") // his token admits him to red
		q.tick()
		require.Len(t, q.names("kim"), 2)

		admit("max")
		require.Equal(t, "forbidden", socket.request(msg{"type": "strangers", "on": true, "pool": "red"})["code"])
		browser.expect(204, "POST /v1/strangers/"+q.ids["max>kim"]+"/greet", nil)
		require.Empty(t, q.greetings("kim"))
		q.tick()
		require.NotContains(t, q.names("kim"), "max")
		require.Contains(t, browser.ok(http.MethodGet, "/v1/strangers", nil), `"status":"off"`)
	})
}

func TestOptOut_SilencesUnacceptedConversations(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newFair(tw)
		q.post(204, "kim", "greet", "max", msg{"text": "hi"})
		q.withEvents("notification")
		notified := func() (n int) {
			q.wait(2 * time.Second)
			q.mu.Lock()
			defer q.mu.Unlock()
			n, q.events = strings.Count(strings.Join(q.events, ""), `"data":{"user":"kim"`), nil
			return n
		}
		q.reply(204, "max", msg{"text": "one"})
		require.Equal(t, 1, notified())

		restore := q.backUp()
		q.kimStops()
		restore()
		q.reply(204, "max", msg{"text": "two"})
		q.enrol(nil, "kim")
		q.actOnGreeting("max", "greet", nil) // his acceptance is no way around it
		q.reply(204, "max", msg{"text": "three"})
		require.Zero(t, notified())
		q.requireGreetings("[accepted >hi one two three]", "kim")

		q.reply(204, "kim", msg{"text": "yes?"})
		q.reply(204, "max", msg{"text": "four"})
		require.Equal(t, 1, notified())
	})
}

func TestOptOut_DropsAQueuedNotificationOfAGreeting(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		var topics topicLog
		var down atomic.Bool
		tw.cfg.Push.NtfyServer = tw.serve(topics.unless(&down))
		q := newFair(tw)
		q.ask("kim", http.MethodPut, "/v1/me/push", msg{"ntfy": tw.cfg.Push.NtfyServer + "/kim"})
		down.Store(true)
		q.post(204, "max", "greet", "kim", nil)
		q.wait(5 * time.Second)
		q.kimStops()
		down.Store(false)
		q.ask("kim", http.MethodPost, "/v1/me/push/test", nil) // it waits behind the greeting
		q.later(5 * time.Minute)
		topics.await(t, "/kim 3 Notifications from Kith work")
	})
}

func TestMatches_ARemovedOneCannotGreetAgain(t *testing.T) {
	removedBy := func(remove func(*square)) func(*testing.T, *square) {
		return func(t *testing.T, q *square) {
			q.matchKimAndMax()
			remove(q)
			q.post(204, "max", "greet", "kim", msg{"text": "again"})
			require.Empty(t, q.requests("kim"))
			q.requireGreetings("[accepted >]", "kim")
		}
	}
	backend := func(method, path string, body any) func(*square) {
		return func(q *square) { q.holder(nodetest.Key, anyNode).ok(method, path, body) }
	}
	onFair(t, map[string]func(*testing.T, *square){
		"by her":                 removedBy(func(q *square) { q.ask("kim", http.MethodDelete, "/v1/me/friends/max", nil) }),
		"by the backend":         removedBy(backend(http.MethodDelete, "/v1/users/max/friends/kim", nil)),
		"by the backend's lists": removedBy(backend(http.MethodPut, "/v1/users/kim/friends", msg{"friends": []string{}})),
	})
}

func TestOptIn_ARestoreEndsItAsItsUserDoes(t *testing.T) {
	onFair(t, map[string]func(*testing.T, *square){
		"after a shorter renewal": func(t *testing.T, q *square) {
			q.enrol(msg{"pool": ""}, "kim", "max", "cy")
			q.tick()
			q.tick()
			q.ids["kim>max"] = q.idFor("kim", "max")
			q.matchKimAndMax()
			restore := q.backUp()
			q.enrol(msg{"for_s": 600}, "kim")
			restore()
			require.Equal(t, listedShare{"area", q.in(10 * time.Minute)}, q.kimsShare())
			q.enrol(msg{"for_s": 900}, "kim")
			require.Equal(t, listedShare{"area", q.in(15 * time.Minute)}, q.kimsShare())
			q.kimStops()
			require.Equal(t, sharesNothing, q.kimsShare())
		},
		"during an event": func(t *testing.T, q *square) {
			q.matchKimAndMax()
			q.backUp()()
			require.NotContains(t, q.ask("kim", http.MethodGet, "/v1/strangers", nil), `"status":"off"`)
			require.Equal(t, "area", q.kimsShare().Mode)
		},
		"after another opt-in": func(t *testing.T, q *square) {
			q.post(204, "kim", "greet", "max", nil)
			restore := q.backUp()
			q.kimStops()
			q.enrol(msg{"pool": "red"}, "kim")
			restore()
			q.actOnGreeting("max", "greet", nil)
			require.Equal(t, sharesNothing, q.kimsShare())
		},
		"after a match was accepted and removed": func(t *testing.T, q *square) {
			q.post(204, "max", "greet", "kim", msg{"text": "hi"})
			q.reply(204, "kim", msg{"text": "hello"})
			restore := q.backUp()
			q.actOnGreeting("kim", "greet", nil)
			q.ask("kim", http.MethodDelete, "/v1/me/friends/max", nil)
			restore()
			for _, g := range q.greetings("max") {
				q.ask("max", http.MethodPost, greetingList+"/"+g.ID+"/reply", msg{"text": "again"})
			}
			q.post(204, "max", "greet", "kim", msg{"text": "again"})
			require.NotContains(t, q.ask("kim", http.MethodGet, greetingList, nil), "again")
		},
		"after a withdrawal and a further greeting": func(t *testing.T, q *square) {
			q.post(204, "kim", "greet", "max", msg{"text": "hi"})
			restore := q.backUp()
			q.ask("kim", http.MethodDelete, greetingList+"/"+q.greetings("kim")[0].ID, nil)
			q.post(204, "kim", "greet", "max", nil)
			restore()
			q.reply(204, "max", msg{"text": "again"})
			require.NotContains(t, q.ask("kim", http.MethodGet, greetingList, nil), "again")
		},
	})
}
