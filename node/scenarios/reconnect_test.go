package scenarios

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlmeter"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// logIn connects, and waits for the part of the login that follows `connected`.
func (c *caller) logIn() *rawClient {
	s := c.connect("phone")
	s.request(msg{"type": "view", "on": true})
	return s
}

// awaitText waits for a frame of a type that contains text, as fmt prints it.
func (s *rawClient) awaitText(kind, text string) {
	s.t.Helper()
	s.await(kind, func(m msg) bool { return strings.Contains(fmt.Sprint(m), text) })
}

func TestReconnect_RunsNoStatement(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		db := sqlmeter.Watch(t, filepath.Join(tw.cfg.Node.Data, "kith.db"))
		tw.start().befriend("ann", "bob", "cat")
		other := len(tw.slots) - 1
		tw.ask("bob", http.MethodPut, "/v1/me", msg{"name": "Bob", "color": "#112233"})
		tw.as("bob", other).logIn().at(100)
		tw.as("cat", other).logIn().at(200)
		s := tw.as("ann", 0).logIn().at(0)
		s.sees("bob", 100)
		s.sees("cat", 200)
		for i, hangsUp := range []bool{true, false, true} {
			eventually(t, func() bool { // in real time, background jobs run statements too
				tw.befriend(fmt.Sprint("other", i), "somebody")
				tw.quiesce()
				before := db.Steps.Load()
				if hangsUp {
					s.hangUp()
				}
				s = tw.as("ann", 0).logIn()
				require.Equal(t, "[map[color:#112233 name:Bob user:bob]]", fmt.Sprint(s.await("people", nil)["people"]))
				tw.quiesce()
				steps := db.Steps.Load() - before
				require.True(t, steps == 0 || tw.clustered(), "%d steps", steps)
				return steps == 0
			})
		}
	})
}

func TestReconnect_TellsWhatHasChanged(t *testing.T) {
	t.Parallel()
	sos := func(tw *town, user string) { tw.ask(user, http.MethodPost, "/v1/me/sos", msg{"on": true}) }
	hide := func(tw *town, user string) {
		tw.user(user).request(msg{"type": "share", "mode": "none", "then": "exact", "until": tw.now.now().Add(2 * time.Second).UnixMilli()})
	}
	for name, c := range map[string]struct {
		change     func(*town, *rawClient)
		kind, text string
	}{
		"own name":      {func(tw *town, _ *rawClient) { tw.ask("ann", http.MethodPut, "/v1/me", msg{"name": "Ann"}) }, "connected", "name:Ann"},
		"friend's name": {func(tw *town, _ *rawClient) { tw.ask("bob", http.MethodPut, "/v1/me", msg{"name": "Bob"}) }, "people", "name:Bob"},
		"share":         {func(tw *town, _ *rawClient) { hide(tw, "ann") }, "connected", "none"},
		"request": {func(tw *town, _ *rawClient) {
			tw.user("cat").request(msg{"type": "friend", "op": "request", "user": "ann"})
		}, "request", "cat"},
		"own SOS":      {func(tw *town, _ *rawClient) { sos(tw, "ann") }, "sos", "ann"},
		"friend's SOS": {func(tw *town, _ *rawClient) { sos(tw, "bob") }, "sos", "bob"},
		"SOS after a hide": {func(tw *town, _ *rawClient) {
			hide(tw, "bob")
			sos(tw, "bob")
			tw.wait(4 * time.Second)
		}, "sos", "bob"},
		"imported friend's SOS": {func(tw *town, _ *rawClient) {
			sos(tw, "cat")
			require.NoError(tw.t, tw.node.ImportFriends(tw.t.Context(), func(yield func(store.Pair, error) bool) { yield(store.Pair{A: "ann", B: "cat"}, nil) }))
		}, "sos", "cat"},
		"created room": {func(_ *town, s *rawClient) { s.do("create", msg{"room": "trip"}) }, "room", "trip"},
		"joined room": {func(tw *town, s *rawClient) {
			tw.user("cat").do("create", msg{"room": "trip", "open": true})
			s.do("join", msg{"room": "trip"})
		}, "room", "trip"},
		"operator's room": {func(tw *town, _ *rawClient) { tw.operator(http.MethodPut, "/v1/rooms/trip", msg{"owner": "ann"}) }, "room", "trip"},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(_ *testing.T, tw *town) {
				tw.start().befriend("ann", "bob")
				tw.as("bob", 0).logIn().at(100)
				s := tw.as("ann", 0).logIn().at(0)
				s.sees("bob", 100)
				c.change(tw, s)
				for range 2 {
					tw.wait(0)
					s.hangUp()
					s = tw.as("ann", 0).dial(msg{"token": tw.token("ann"), "device": "phone", "rooms": true})
					s.awaitText(c.kind, c.text)
				}
			})
		})
	}
}

// The credentials of a socket are the first two rows of the table of endings.
func TestReconnect_EndingsAtAnotherNode(t *testing.T) {
	t.Parallel()
	tw := newCluster(t, onPostgres(t), func(c *config.Config) { c.Auth.AutoCreate, c.Presence.OfflineGrace = false, 2*patience })
	operator := tw.holder(nodetest.Key, 2)
	admitted := func(c *caller) (ok bool) {
		eventually(t, func() bool {
			m := c.dial(msg{"token": c.token, "device": "phone"}).await("connected closed", nil)
			ok = m["type"] == "connected"
			return ok || m["close"].(float64) < 4100
		})
		return ok
	}
	for column, call := range []string{"POST /v1/signin/end", "DELETE /devices?all=true", "POST /disconnect", "PUT /suspension", "DELETE "} {
		user := fmt.Sprint("user", column)
		credentials := []*caller{tw.as(user, 0), tw.holder(tw.browserOf(user).token, 0)}
		tw.syncChanges()
		credentials[0].logIn().hangUp()
		if method, path, _ := strings.Cut(call, " "); column == 0 {
			tw.holder(credentials[1].token, 2).ok(method, path, "")
		} else {
			operator.ok(method, "/v1/users/"+user+path, nil)
		}
		early := credentials[0].dial(msg{"token": credentials[0].token, "device": "early"})
		if column >= 1 { // it ends, as a socket that had stayed open would
			early.closed()
		}
		tw.syncChanges()
		if endings[column] == "Suspension" {
			assert.False(t, admitted(credentials[0]) || admitted(credentials[1]))
			operator.ok(http.MethodDelete, "/v1/users/"+user+"/suspension", nil)
		}
		for row, c := range credentials {
			assert.Equal(t, strings.Fields(accessRows[row].cells)[column] == "stays", admitted(c), "%s, %s", accessRows[row].name, endings[column])
		}
	}

	tw.befriend("ann")
	tw.as("ann", 0).logIn().hangUp()
	_, err := tw.slots[2].Store.Suspend(t.Context(), tw.id("ann")) // only the change log tells of it
	require.NoError(t, err)
	tw.as("ann", 0).dial(msg{"token": tw.token("ann")}).closed()
	tw.syncChanges()
	assert.False(t, admitted(tw.as("ann", 0)))
}

// Both friends reconnect right after a restriction, of which their homes learn from the change log.
func TestReconnect_ShowsNoForbiddenPosition(t *testing.T) {
	t.Parallel()
	r := newChangesTown(t)
	for i, name := range []string{"block", "unfriend", "hide", "area"} {
		w := r.watch(name)
		w.owner.hangUp()
		w.viewer.hangUp()
		eventually(t, func() bool { return restrictions[name].do(t.Context(), r.silent(), r.db, w) == nil })
		owner, viewer := r.as(name, 0).logIn(), r.as(string(w.viewerName), 1).connect(string(w.browser))
		r.syncChanges()
		owner.at(222).first("ack")
		again := r.as(string(w.viewerName), 1).connect("tablet")
		r.as("witness", 0).connect("phone").at(float64(300 + 10*i)) // takes the same link, later
		for _, s := range []*rawClient{viewer, again} {
			s.sees("witness", float64(300+10*i))
			require.False(t, s.saw(name, 222), name)
		}
		if friend, ok := map[string]presence.PublicID{"hide": "", "area": w.viewerName}[name]; ok { // the fix stays forbidden afterwards
			owner.hangUp()
			again.hangUp()
			choice := fence.WithChoice(t.Context(), fence.Choice{Read: time.Now().Add(time.Millisecond)}) // as the gateway makes it
			eventually(t, func() bool { return r.silent().Share(choice, w.id, friend, presence.Exact, 0, nil) == nil })
			r.as(name, 0).logIn()
			r.syncChanges()
			again = r.as(string(w.viewerName), 1).connect("tablet")
			r.as("witness", 0).connect("phone").at(float64(305 + 10*i))
			for _, s := range []*rawClient{viewer, again} {
				s.sees("witness", float64(305+10*i))
				require.False(t, s.saw(name, 222), "after "+name)
			}
		}
	}
}

func TestReconnect_ReadsInDoubt(t *testing.T) {
	t.Parallel()
	r, names := newChangesTown(t), 0
	exec := func(statements string) { pgtest.Exec(t, r.cfg.Store.URL, statements) }
	reads := func() bool { // only a read finds a change that is not logged
		names++
		exec(fmt.Sprintf(`UPDATE "user" SET name = '%d' WHERE public = 'alice'`, names))
		return r.as("alice", 0).logIn().hello["name"] == fmt.Sprint(names)
	}
	after := func(what string, doubt func()) {
		eventually(t, func() bool { return !reads() }, "remembered before "+what)
		doubt()
		assert.True(t, reads(), what)
	}
	after("a gap", func() {
		exec("DELETE FROM change_log; INSERT INTO change_log DEFAULT VALUES")
		r.syncChanges()
	})
	after("a restore", func() {
		exec("UPDATE change_log SET at = at - 1")
		r.syncChanges()
	})
	after("a session on a node that may not log joins", func() {
		eventually(t, func() bool { return r.as("alice", 1).logIn().hello["node"] == r.slots[1].Instance().String() })
		r.drain(2)
		r.drain(1)
		r.as("alice", 0).at(0) // the actor is back before the socket
	})
	after("a lag", func() {
		log := r.slots[0].ChangeLog
		log.Close()
		eventually(t, func() bool {
			lag, _ := log.Lag()
			return lag > time.Second
		})
	})
}

func TestReconnect_ATimedShareEndsWithoutAWrite(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		ann := tw.start().as("ann", 0)
		ann.logIn().request(msg{"type": "share", "mode": "none", "then": "area", "until": tw.now.now().Add(time.Second).UnixMilli()})
		require.Contains(t, fmt.Sprint(ann.logIn().hello), "none")
		tw.later(2 * time.Second)
		require.NotContains(t, fmt.Sprint(ann.logIn().hello), "none")
	})
}
