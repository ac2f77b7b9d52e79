package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/nodetest"
)

// fromFox is a greeting that bob has received from the account "secret", whose alias is Fox.
type fromFox struct {
	*square
	bob *rawClient
	id  string
}

func newFromFox(tw *town) *fromFox {
	g := &fromFox{square: newSquare(tw, "secret bob cy")}
	g.bob = g.user("bob")
	g.ask("secret", http.MethodPut, optInPath, msg{"name": "Fox", "for_s": 3600})
	g.post(204, "secret", "greet", "bob", msg{"text": "hi"})
	g.id = g.greetings("bob")[0].ID
	return g
}

func (g *fromFox) backend() *caller { return g.holder(nodetest.Key, anyNode) }

// awaitRemoval waits until bob's socket is told that the request has gone.
func (g *fromFox) awaitRemoval() {
	g.t.Helper()
	removal := fmt.Sprint([]any{msg{"user": g.id, "removed": true}})
	g.bob.await("me", func(m msg) bool { return fmt.Sprint(m["requests"]) == removal })
	require.Empty(g.t, g.requests("bob"))
}

func TestGreetings_NameNoAccountUntilAccepted(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*fromFox){
		"decline":           func(g *fromFox) { require.Equal(g.t, "ok", g.bob.friend("decline", g.id)["type"]) },
		"decline over HTTP": func(g *fromFox) { g.ask("bob", http.MethodDelete, "/v1/me/friends/"+g.id, nil) },
		"block": func(g *fromFox) {
			require.Equal(g.t, "ok", g.bob.friend("block", g.id)["type"])
			require.Equal(g.t, "Fox", g.blocks("bob")[0].Name)
		},
		"report": func(g *fromFox) { g.actOnGreeting("bob", "report", msg{"reason": "rude"}) },
		"withdrawal": func(g *fromFox) {
			g.ask("secret", http.MethodDelete, greetingList+"/"+g.greetings("secret")[0].ID, nil)
		},
		"her block":  func(g *fromFox) { g.post(204, "secret", "block", "bob", nil) },
		"suspension": func(g *fromFox) { g.backend().ok(http.MethodPut, "/v1/users/secret/suspension", nil) },
		"erasure":    func(g *fromFox) { g.ask("secret", http.MethodDelete, "/v1/me", nil) },
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				g := newFromFox(tw)
				require.Equal(t, g.id, g.bob.await("request", nil)["user"])
				require.Equal(t, g.id, g.as("bob", anyNode).connect("tablet").await("request", nil)["user"])
				require.Equal(t, g.id, g.requests("bob")[0]["user"])
				end(g)
				g.awaitRemoval()

				require.Equal(t, "not_found", g.bob.friend("request", g.id)["code"], "the list of sent requests would name her")
				lists := g.ask("bob", http.MethodGet, "/v1/me", nil) + g.ask("bob", http.MethodGet, greetingList, nil)
				require.NotRegexp(t, `user"?:"?secret`, fmt.Sprint(g.bob.seen, lists))
			})
		})
	}
}

func TestGreetings_TheirIDAcceptsTheRequest(t *testing.T) {
	t.Parallel()
	for name, accept := range map[string]func(*fromFox){
		"accept":    func(g *fromFox) { require.Equal(g.t, "ok", g.bob.friend("accept", g.id)["type"]) },
		"request":   func(g *fromFox) { require.Equal(g.t, "ok", g.bob.friend("request", g.id)["type"]) },
		"over HTTP": func(g *fromFox) { g.ask("bob", http.MethodPut, "/v1/me/friends/"+g.id, nil) },
		"a backend's list": func(g *fromFox) {
			g.backend().ok(http.MethodPut, "/v1/users/bob/friends", msg{"friends": []string{"secret"}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				g := newFromFox(tw)
				require.Equal(t, "not_found", g.user("cy").friend("accept", g.id)["code"], "another user's id")
				accept(g)
				g.awaitRemoval()
				accept(g) // its answer may have been lost
				require.Equal(t, "secret", g.greetings("bob")[0].User)
			})
		})
	}
}

func TestGreetings_ARequestThatOutlastsItsGreetingCanBeBlocked(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		g := newFromFox(tw)
		g.bob.hangUp()
		g.later(31 * 24 * time.Hour)
		g.bob, g.id = g.user("bob"), g.requests("bob")[0]["user"].(string)
		require.Empty(t, g.greetings("bob"))
		require.NotEqual(t, "secret", g.id)
		require.Equal(t, "ok", g.bob.friend("block", g.id)["type"])
		g.awaitRemoval()
		require.Len(t, g.blocks("bob"), 1)
	})
}
