package scenarios

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

type followLink struct {
	ID, URL, Name, secret string
	Until                 int64
	Watching              int
}

func (c *caller) createLink(body any) followLink {
	c.tw.t.Helper()
	l := decodeAs[followLink](c.tw.t, c.expect(http.StatusCreated, "POST /v1/me/links", body))
	_, fragment, _ := strings.Cut(l.URL, "#")
	values, err := url.ParseQuery(fragment)
	require.NoError(c.tw.t, err)
	l.secret = values.Get("invite")
	return l
}

func (c *caller) links() []followLink {
	return decodeAs[struct{ Links []followLink }](c.tw.t, c.ok(http.MethodGet, "/v1/me/links", nil)).Links
}

// watch connects as a viewer, and returns the sharer's entry in the first state.
func (c *caller) watch(connect msg) (s *rawClient, sharer msg) {
	c.tw.t.Helper()
	var state msg
	eventually(c.tw.t, func() bool {
		s = c.dial(connect)
		if state = s.await("room closed", nil); state["type"] == "closed" {
			require.GreaterOrEqual(s.t, state["close"], 4100.0, s.seen)
		}
		return state["type"] == "room"
	})
	require.Equal(s.t, "state", state["event"])
	require.Len(s.t, state["peers"], 1)
	s.hello, s.seen = s.await("connected", nil), nil
	return s, state["peers"].([]any)[0].(map[string]any)
}

// follows is watch for a viewer who is to see ann at a latitude.
func (c *caller) follows(l followLink, lat float64) *rawClient {
	c.tw.t.Helper()
	s, ann := c.watch(msg{"invite": l.secret})
	if ann["lat"] != lat {
		s.seesPeer("ann", lat)
	}
	return s
}

// refusal returns all frames that a viewer gets who is not admitted.
func (tw *town) refusal(connect msg) []string {
	tw.t.Helper()
	s := tw.anonymous().dial(connect)
	s.closed()
	return s.unread
}

func (tw *town) requireEnded(l followLink) {
	tw.t.Helper()
	guessed := tw.refusal(msg{"invite": followlink.SecretPrefix + strings.Repeat("A", 26)})
	require.Equal(tw.t, `{"type":"closed","close":4001}`, guessed[len(guessed)-1])
	require.Equal(tw.t, guessed, tw.refusal(msg{"invite": l.secret}))
}

// unreadFrames takes the frames that have arrived.
func (s *rawClient) unreadFrames() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	frames := s.unread
	s.unread = nil
	return frames
}

func (c *caller) reportsLat(lat float64) {
	c.ok(http.MethodPost, "/owntracks", fmt.Sprintf(`{"_type":"location","lat":%v,"lon":13.4,"tst":%d}`, lat, c.tw.now.now().Unix()))
}

func TestLink_ViewersFollowTheSharerUntilItIsEnded(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		slot := func(i int) int { return i % len(tw.slots) }
		ann := tw.as("ann", slot(1))
		ann.ok(http.MethodPut, "/v1/me", msg{"name": "Ann <b>"})
		phone := tw.as("ann", 0).connect("phone")
		phone.fix(1, 52.5, 13.4)
		l := ann.createLink(msg{"name": "Taxi"})
		require.InDelta(t, tw.now.now().Add(time.Hour).UnixMilli(), l.Until, 60_000)
		phone.await("me", func(m msg) bool { return m["links"] == true })

		viewers := []*rawClient{tw.holder("", slot(1)).follows(l, 52.5), tw.holder("", slot(2)).follows(l, 52.5)}
		returned, sharer := tw.holder("", 0).watch(msg{"token": viewers[0].hello["token"], "device": "second"})
		require.Equal(t, []any{"ann", "Ann <b>"}, []any{sharer["user"], sharer["name"]})
		require.Equal(t, []followLink{{ID: l.ID, Name: "Taxi", Until: l.Until, Watching: 2}}, ann.links())
		require.Contains(t, ann.ok(http.MethodGet, "/v1/rooms", nil), `"rooms":[]`)
		require.Contains(t, tw.holder(nodetest.Key, 0).ok(http.MethodGet, "/v1/rooms", nil), `"rooms":[]`)

		viewers = append(viewers, returned)
		see := func(lat float64) {
			for _, v := range viewers {
				v.seesPeer("ann", lat)
			}
		}
		phone.fix(2, 52.5001, 13.4)
		see(52.5001)
		require.Equal(t, "ok", phone.request(msg{"type": "share", "mode": "none"})["type"])
		see(0)

		tw.as("bob", 0).expect(http.StatusNotFound, "DELETE /v1/me/links/"+l.ID, nil)
		tw.as("ann", slot(2)).expect(http.StatusNoContent, "DELETE /v1/me/links/"+l.ID, nil)
		for _, v := range viewers {
			require.Equal(t, "closed", v.event("closed")["reason"])
			require.Equal(t, model.Unauthorized, v.closed())
		}
		require.Empty(t, ann.links())
		ann.expect(http.StatusNotFound, "DELETE /v1/me/links/"+l.ID, nil)
		tw.requireEnded(l)
		require.Equal(t, tw.refusal(msg{"invite": l.secret}), tw.refusal(msg{"token": returned.hello["token"]}))
		phone.await("me", func(m msg) bool { return m["links"] == true })
		require.NotContains(t, fmt.Sprint(phone.seen, phone.unreadFrames()), "room", "the sharer's clients know of no room")
		require.NotContains(t, tw.log.String(), l.secret)
	})
}

func TestLink_EndingIsAProtectiveChoice(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		ann, phone := tw.as("ann", len(tw.slots)-1), tw.user("ann")
		phone.fix(1, 52.5, 13.4)
		// Each returns the code of the refusal, or nil.
		overSocket := func(choice msg) any { return phone.request(choice)["code"] }
		overHTTP := func(choice msg) any {
			answer := decodeAs[struct{ Refused msg }](t, ann.ok(http.MethodPost, "/v1/me/choices", msg{"choice": choice}))
			return answer.Refused["code"]
		}
		for _, choose := range []func(msg) any{overSocket, overHTTP} {
			l := ann.createLink(nil)
			end := func(key string) msg {
				return msg{"type": "link", "op": "end", "link": l.ID, "key": key, "age_ms": 60_000}
			}
			viewer := tw.anonymous().follows(l, 52.5)
			require.Equal(t, "forbidden", viewer.request(end("v#1"))["code"])
			require.Equal(t, "not_found", tw.user("bob").request(end("b#1"))["code"])
			require.Len(t, ann.links(), 1)

			require.Nil(t, choose(end("a#1")))
			require.Equal(t, model.Unauthorized, viewer.closed())
			tw.requireEnded(l)
			require.Nil(t, choose(end("a#1")), "its answer was lost")
			require.Equal(t, "not_found", choose(end("a#2")))
		}
	})
}

func TestLink_AViewerCanOnlyWatchAndLearnsOnlyPositions(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		phone := tw.user("ann")
		phone.fix(1, 52.5, 13.4)
		l := tw.as("ann", 0).createLink(msg{"name": "Taxi"})
		v := tw.anonymous().follows(l, 52.5)
		room := v.hello["room"]
		v.do("join", msg{"room": room})
		v.event("state")
		alone := v.last
		require.NotContains(t, alone, "Taxi")

		other := tw.anonymous().follows(l, 52.5)
		for _, frame := range []msg{
			{"type": "fix", "seq": 1, "lat": 1, "lng": 1},
			{"type": "still"},
			{"type": "share", "mode": "none"},
			{"type": "room", "op": "send", "room": room, "text": "hello"},
			{"type": "room", "op": "signal", "room": room, "to": "ann", "data": 1},
			{"type": "room", "op": "invite", "room": room},
			{"type": "room", "op": "join", "room": "another"},
		} {
			require.Equal(t, "forbidden", other.request(frame)["code"], frame)
		}
		other.send(msg{"type": "fixes", "fixes": []msg{{"seq": 7, "lat": 1, "lng": 1}}})
		require.EqualValues(t, 7, other.await("error", nil)["seq"])
		tw.user("bob").refused("unauthorized", "join", msg{"invite": l.secret})
		v.do("join", msg{"room": room})
		v.event("state")
		require.Equal(t, alone, v.last, "not even a counter tells of the other viewer")

		other.hangUp()
		phone.hangUp()
		tw.wait(time.Minute)
		require.Equal(t, 1, tw.as("ann", 0).links()[0].Watching)
		phone = tw.user("ann")
		tw.wait(time.Second)
		require.Empty(t, v.unreadFrames(), "others have come and gone")

		phone.fix(2, 52.5001, 13.4)
		v.seesPeer("ann", 52.5001)
		tw.ask("ann", http.MethodPut, "/v1/me", msg{"name": "Annie"})
		require.Equal(t, "Annie", peers(v.event("state"))["ann"]["name"])
		require.Equal(t, "ok", phone.request(msg{"type": "share", "mode": "area"})["type"])
		v.await("room", func(m msg) bool { return strings.Contains(v.last, `"precision":"area"`) })

		tw.later(time.Hour - 3*time.Minute)
		require.NotContains(t, fmt.Sprint(v.unreadFrames()), "ending")
		tw.later(3 * time.Minute)
		require.Equal(t, "ended", v.event("closed")["reason"])
		require.Empty(t, tw.as("ann", 0).links())
		tw.requireEnded(l)
	})
}

func TestLink_ShowsNothingThatWasStaleWhenItWasMade(t *testing.T) {
	for _, mode := range []string{"exact", "area"} {
		for name, revive := range map[string]func(phone *rawClient){
			"a still":                 func(phone *rawClient) { phone.send(msg{"type": "still"}) },
			"a fix elsewhere":         func(phone *rawClient) { phone.fix(2, 52.6, 13.4) },
			"a fix that is held back": func(phone *rawClient) { phone.fix(2, -30, 13.4) },
		} {
			t.Run(mode+", "+name, func(t *testing.T) {
				onOneNode(t, func(t *testing.T, tw *town) {
					tw.start().befriend("ann")
					phone, ann := tw.user("ann"), tw.as("ann", 0)
					phone.request(msg{"type": "share", "mode": mode})
					phone.fix(1, 52.45, 13.4)
					earlier := ann.createLink(nil)
					tw.later(6 * time.Minute)
					tw.later(10 * time.Minute)
					_, sharer := tw.anonymous().watch(msg{"invite": earlier.secret})
					require.InDelta(t, 52.45, sharer["lat"], 0.01, "it has become stale since")

					v, sharer := tw.anonymous().watch(msg{"invite": ann.createLink(nil).secret})
					require.Nil(t, sharer["lat"])
					revive(phone)
					tw.wait(time.Second)
					tw.later(6 * time.Minute)
					frames := fmt.Sprint(v.unreadFrames())
					require.Contains(t, frames, `"lat"`)
					require.Equal(t, name == "a still", strings.Contains(frames, `"lat":52.4`), frames)
				})
			})
		}
	}
}

func TestLink_FollowsATrackingAppAcrossRestarts(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann")
		ann := func() *caller { return tw.as("ann", 0) }
		ann().reportsLat(52.5)
		tw.wait(time.Minute)
		l := ann().createLink(msg{"for_s": 86_400})
		v := tw.anonymous().follows(l, 52.5)
		ann().reportsLat(52.5001)
		v.seesPeer("ann", 52.5001)

		tw.later(2 * time.Hour)
		tw.anonymous().follows(l, 52.5001)
		tw.restart()
		v, sharer := tw.anonymous().watch(msg{"token": v.hello["token"]})
		require.Equal(t, 52.5001, sharer["lat"], "the last position is stored")
		ann().reportsLat(52.5002)
		v.seesPeer("ann", 52.5002)

		tw.wait(time.Minute)
		tw.kill(0)
		tw.open()
		v = tw.anonymous().follows(l, 52.5002)
		tw.later(2 * time.Hour)
		ann().ok(http.MethodPost, "/v1/me/choices", msg{"choice": msg{"type": "share", "mode": "none"}})
		tw.wait(time.Second)
		require.Contains(t, fmt.Sprint(v.unreadFrames()), `"hidden":true`, "a hide withdraws the stored position")
		ann().ok(http.MethodPost, "/v1/me/choices", msg{"choice": msg{"type": "share", "mode": "exact"}})
		_, sharer = tw.anonymous().watch(msg{"invite": l.secret})
		require.Nil(t, sharer["lat"])
	})
}

// A restriction of one friend does not apply to a link, so neither does its end.
func TestLink_KeepsTheLatestPositionAfterAHideFromOneFriend(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		e := newEmergency(tw)
		phone := e.as("ann", 0).connect("phone")
		e.send(phone, e.fix(0))
		l := e.as("ann", 0).createLink(msg{"for_s": 86_400})
		e.share("ben", "none")
		e.send(phone, e.fix(100))
		e.share("ben", "exact")
		phone.hangUp()
		e.wait(2 * time.Minute)

		_, ann := e.anonymous().watch(msg{"invite": l.secret})
		require.InDelta(t, 100, metresNorth(ann["lat"].(float64)), 2)
	})
}

func TestLink_SurvivesTheDeathOfItsNode(t *testing.T) {
	t.Parallel()
	tw := newCluster(t, shortGrace)
	tw.befriend("ann")
	tw.as("ann", 0).reportsLat(52.5)
	l := tw.as("ann", 0).createLink(nil)
	token := tw.holder("", 0).follows(l, 52.5).hello["token"]
	tw.later(2 * time.Second)
	tw.kill(0)
	v, _ := tw.holder("", 1).watch(msg{"token": token})
	tw.as("ann", 2).reportsLat(52.5001)
	v.seesPeer("ann", 52.5001)
}

func TestLink_EndsWithALockoutOrErasure(t *testing.T) {
	for _, call := range []string{"PUT /v1/users/ann/suspension", "POST /v1/users/ann/disconnect", "DELETE /v1/users/ann"} {
		t.Run(call, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				tw.start().befriend("ann")
				tw.as("ann", 0).reportsLat(52.5)
				l := tw.as("ann", 0).createLink(nil)
				v, operator := tw.anonymous().follows(l, 52.5), tw.holder(nodetest.Key, 0)
				method, path, _ := strings.Cut(call, " ")
				operator.ok(method, path, nil)
				tw.wait(time.Second)
				require.Contains(t, fmt.Sprint(v.unreadFrames()), `"event":"closed"`)
				operator.ok(http.MethodPut, "/v1/users/ann", nil)
				operator.ok(http.MethodDelete, "/v1/users/ann/suspension", nil)
				tw.requireEnded(l)
			})
		})
	}
}

func TestLink_EndedAfterABackupStaysEnded(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann")
		ann := tw.as("ann", 0)
		ann.reportsLat(52.5)
		ended, active := ann.createLink(nil), ann.createLink(nil)
		token := tw.anonymous().follows(ended, 52.5).hello["token"]
		file, backup := filepath.Join(tw.cfg.Node.Data, "kith.db"), filepath.Join(t.TempDir(), "backup.db")
		require.NoError(t, sqlite.Backup(t.Context(), file, backup))
		ann.ok(http.MethodDelete, "/v1/me/links/"+ended.ID, nil)
		tw.close()
		_, err := sqlite.Restore(t.Context(), backup, file, sqlite.RestoreOptions{Aside: backup + ".replaced", Now: tw.now.now()})
		require.NoError(t, err)
		tw.open()
		tw.requireEnded(ended)
		require.Equal(t, tw.refusal(msg{"invite": ended.secret}), tw.refusal(msg{"token": token}))
		tw.wait(time.Second)
		tw.as("ann", 0).reportsLat(52.5001)
		tw.anonymous().follows(active, 52.5001)
	})
}

func TestLink_MovesToPostgreSQL(t *testing.T) {
	t.Parallel()
	tw, address := newTown(t), pgtest.URL(t)
	tw.befriend("ann")
	tw.as("ann", 0).reportsLat(52.5)
	l := tw.as("ann", 0).createLink(msg{"name": "Taxi"})
	token := tw.anonymous().follows(l, 52.5).hello["token"]
	tw.close()
	from, err := sqlite.Open(t.Context(), filepath.Join(tw.cfg.Node.Data, "kith.db"), sqlite.Options{})
	require.NoError(t, err)
	defer from.Close()
	to, err := postgres.Open(t.Context(), address, postgres.Options{Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	_, err = to.Load(t.Context(), from, func(string, int) {})
	require.NoError(t, err)
	require.NoError(t, to.Close())

	tw = newTown(t, func(c *config.Config) { c.Store.URL = address })
	tw.anonymous().watch(msg{"token": token})
	require.Equal(t, "Taxi", tw.as("ann", 0).links()[0].Name)
	v := tw.anonymous().follows(l, 52.5)
	tw.user("ann").fix(1, 52.5001, 13.4)
	v.seesPeer("ann", 52.5001)
	tw.holder(nodetest.Key, 0).ok(http.MethodPut, "/v1/users/ann/suspension", nil)
	v.event("closed")
}

func TestLink_Limits(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann")
		ann := tw.as("ann", 0)
		for body, field := range map[string]string{`{"for_s":0}`: "for_s", `{"for_s":604801}`: "for_s", `{"name":"` + strings.Repeat("x", 65) + `"}`: "name"} {
			require.Contains(t, ann.expect(http.StatusBadRequest, "POST /v1/me/links", body), `"field":"`+field+`"`)
		}
		ann.expect(http.StatusNotFound, "DELETE /v1/me/links/%00", nil)
		key := decodeAs[struct{ Key string }](t, ann.ok(http.MethodPost, "/v1/me/devices", msg{"device": "app"})).Key
		tw.holder(key, 0).expect(http.StatusForbidden, "POST /v1/me/links", nil)

		var l followLink
		for range followlink.MaxLinks {
			l = ann.createLink(msg{"for_s": 604_800})
		}
		require.Contains(t, ann.expect(http.StatusConflict, "POST /v1/me/links", nil), "too_many")
		phone := tw.user("ann")
		for range model.MaxRooms {
			phone.do("create", nil)
		}
		phone.fix(1, 52.5, 13.4)

		var last *rawClient
		for range followlink.MaxViewers {
			last = tw.anonymous().follows(l, 52.5)
			tw.wait(100 * time.Millisecond)
		}
		require.Contains(t, tw.refusal(msg{"invite": l.secret})[0], "too_many")
		last.hangUp()
		tw.wait(time.Minute)
		tw.anonymous().follows(l, 52.5)
	})
}

func TestLink_IsNoOrdinaryRoom(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("ann")
		phone, ann := tw.user("ann"), tw.as("ann", 0)
		phone.fix(1, 52.5, 13.4)
		l := ann.createLink(nil)
		v := tw.anonymous().follows(l, 52.5)

		_, err := tw.node.Rooms.Guest(t.Context(), l.secret, "", "Sam")
		require.ErrorIs(t, err, ports.ErrInvite)
		_, err = tw.node.Rooms.Guest(t.Context(), "", v.hello["token"].(string), "")
		require.ErrorIs(t, err, ports.ErrInvite)
		phone.refused("bad_field", "invite", msg{"room": followlink.Room(l.ID)})
		ann.expect(http.StatusBadRequest, "POST /v1/rooms/"+string(followlink.Room(l.ID))+"/invites", nil)
	})
}
