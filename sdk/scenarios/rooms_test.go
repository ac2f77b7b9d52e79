package scenarios

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// roomState is a room as a client has it.
type roomState struct {
	Keep   bool                 `json:"keep"`
	Peers  []string             `json:"peers"`
	Absent map[string]storedFix `json:"absent"` // zero without a position
}

// createRoom creates a room that is named after the user.
func (r *run) createRoom(c client, keep bool) {
	r.await(c, func(s state) bool {
		_, created := s.Rooms[r.user]
		if !created && s.Open && settled(s) {
			c(command{Call: message{"type": "room", "op": "create", "room": r.user, "keep": keep, "open": true}})
		}
		return created
	})
}

// roomMate connects another user, who joins that room.
func (r *run) roomMate() *witness {
	r.operator(http.MethodPut, "/v1/users/"+r.user+"-mate")
	w := r.witness(r.user + "-mate")
	w.ask(message{"type": "room", "op": "join", "room": r.user})
	return w
}

// formerGuest follows a link to that room, disconnects, and returns what an app would have saved.
func (r *run) formerGuest() (saved struct{ User, Token string }) {
	var link struct{ Invite string }
	require.NoError(r.t, json.Unmarshal([]byte(r.request(r.issue(r.user, 0, time.Hour), http.MethodPost, "/v1/rooms/"+r.user+"/invites", "{}")), &link))
	ctx, cancel := context.WithTimeout(r.t.Context(), patience)
	defer cancel()
	ws, _, err := websocket.Dial(ctx, r.url+"/v1/ws", nil)
	require.NoError(r.t, err)
	defer ws.CloseNow()
	require.NoError(r.t, wsjson.Write(ctx, ws, message{"type": "connect", "invite": link.Invite, "name": "Sam"}))
	require.NoError(r.t, wsjson.Read(ctx, ws, &saved))
	require.NotEmpty(r.t, saved.Token)
	for m := (message{}); m["event"] != "state"; {
		require.NoError(r.t, wsjson.Read(ctx, ws, &m))
	}
	return saved
}

func (r *run) send(text string) message {
	return message{"type": "room", "op": "send", "room": r.user, "text": text}
}

// heard waits for the event of a message, and returns the texts of all so far.
func (r *run) heard(c client, text string) []string {
	return r.await(c, func(s state) bool { return slices.Contains(s.Heard, text) }).Heard
}

var roomScenarios = map[string]func(*run){
	"R1 a new process finds a room that the user is absent from": func(r *run) {
		r.request(r.issue(r.user, 0, time.Hour), http.MethodPut, "/v1/rooms/"+r.user, "{}")
		r.await(r.start(perfect), func(s state) bool { return slices.Contains(s.Rooms[r.user].Peers, r.user) })
	},
	"R2 R3 absent people are listed and return as themselves": func(r *run) {
		r.ownServer(0, func(c *config.Config) { c.Presence.OfflineGrace = time.Second })
		walker := r.start(perfect)
		r.createRoom(walker, true)
		walker(command{Fixes: 1, Lat: 52.5})
		sam := r.formerGuest()
		listed := func(c client, peers int, absent ...string) roomState {
			return r.await(c, func(s state) bool {
				room := s.Rooms[r.user]
				return s.Pending == 0 && len(room.Peers) == peers && slices.Equal(slices.Collect(maps.Keys(room.Absent)), absent)
			}).Rooms[r.user]
		}
		require.True(r.t, listed(walker, 1, sam.User).Keep)

		again := *r
		again.token = func(bool) string { return sam.Token }
		guest := again.start(perfect)
		require.Contains(r.t, listed(walker, 2).Peers, sam.User)
		listed(guest, 2)
		walker(command{SignOut: true})
		last := r.await(guest, func(s state) bool { return s.Rooms[r.user].Absent[r.user].Lat == 52.5 }).Rooms[r.user].Absent[r.user]
		require.WithinDuration(r.t, time.Now(), time.UnixMilli(last.TS), time.Hour)
		listed(r.start(perfect), 2)
		listed(guest, 2)
	},
	"an absent member's position is withdrawn": func(r *run) {
		r.ownServer(0, func(c *config.Config) { c.Presence.OfflineGrace = time.Second })
		c := r.start(perfect)
		r.createRoom(c, true)
		mate, token := r.user+"-mate", r.issue(r.user+"-mate", 0, time.Hour)
		w := r.roomMate()
		w.ask(message{"type": "fix", "seq": 1, "lat": 52.5, "lng": 13.4})
		r.await(c, func(state) bool { return r.stored("SELECT count(*) FROM room_position") > 0 }) // a busy node may need longer than the grace
		require.NoError(r.t, w.ws.CloseNow())
		absentAt := func(lat float64) {
			r.await(c, func(s state) bool {
				at, listed := s.Rooms[r.user].Absent[mate]
				return listed && at.Lat == lat
			})
		}
		absentAt(52.5)
		r.request(token, http.MethodPost, "/v1/me/choices", `{"device":"watch","choice":{"type":"share","mode":"none","key":"hide"}}`)
		absentAt(0)
	},
	"a signal reaches the room's actor": func(r *run) {
		r.request(nodetest.Key, http.MethodPut, "/v1/rooms/"+r.user, `{"kind":"echo","owner":"`+r.user+`"}`)
		c := r.start(perfect)
		r.await(c, func(s state) bool { return len(s.Rooms[r.user].Peers) == 1 })
		r.succeeds(c, message{"type": "room", "op": "signal", "room": r.user, "to": "#echo", "data": "vote"})
		r.heard(c, "vote")
	},
	"R4 the messages of an outage are events": func(r *run) {
		r.fast, r.pingS = true, 1
		air := newRadio(online)
		c := r.start(air.network)
		r.createRoom(c, true)
		mate := r.roomMate()
		say := func(text string) {
			m := r.send(text)
			m["key"] = text // the witness repeats it if the node is busy
			mate.ask(m)
		}
		say("before")
		r.heard(c, "before")
		air.set(offline)
		r.await(c, func(s state) bool { return !s.Open })
		say("one")
		say("two")
		air.set(online)
		r.await(c, func(s state) bool { return s.Open })
		say("after")
		require.Equal(r.t, []string{"before", "one", "two", "after"}, r.heard(c, "after"))
	},
	"R4 a message whose answer is lost is stored once": func(r *run) {
		air := newRadio(online)
		c := r.start(air.network)
		r.createRoom(c, true)
		mate := r.roomMate()
		// A busy node may refuse a message, or delay the next connection for too long.
		for attempt := range 5 {
			r.await(c, func(s state) bool { return idle(s) && len(s.Rooms[r.user].Peers) == 2 })
			text, before := fmt.Sprint("hello ", attempt), mate.messages.Load()
			air.set(deaf)
			c(command{Call: r.send(text)})
			r.await(c, func(s state) bool { return mate.messages.Load() > before || settled(s) })
			air.set(online)
			c(command{Fixes: 1, Lat: 52.5}) // ends the damaged connection
			if results := r.await(c, settled).Results; results[len(results)-1] == "ok" {
				mate.ask(r.send("end"))
				heard := slices.DeleteFunc(r.heard(c, "end"), func(other string) bool { return other != text })
				require.Len(r.t, heard, 1)
				return
			}
		}
		require.Fail(r.t, "no message was confirmed")
	},
}
