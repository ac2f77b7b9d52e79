package scenarios

import (
	"fmt"
	"net/http"
	"time"

	"github.com/stretchr/testify/require"
)

// keptRoom starts the town with a kept room, "r", whose members have stored positions. The first of
// them are online, and are returned.
func (g *growth) keptRoom(members, online int) (peers []*rawClient) {
	g.populate(members)
	g.ask(crowdUser(0), http.MethodPut, "/v1/rooms/r", msg{"keep": true, "capacity": 1000, "open": true})
	g.seed(`INSERT INTO stay (room, "user", role, here, visit, since) SELECT r.id, u.id, 1, 0, 1, 1 FROM room r, "user" u WHERE u.id <> r.owner`)
	g.seed(`INSERT INTO stay_inviter SELECT r.id, u.id, 1, r.owner, 'owner', 0 FROM room r, "user" u WHERE u.id <> r.owner`)
	g.seed(fmt.Sprintf(`INSERT INTO room_position (room, "user", viewer, rev, taken, fix, cell)
		SELECT room, "user", 0, 1, %d, '{"Lat":' || (525000000 + 100 * "user") || ',"Lng":134000000,"TS":%[1]d}', '' FROM stay`,
		g.now.now().Add(-time.Hour).UnixMilli()))
	for i := range online {
		peers = append(peers, g.openApp(crowdUser(i)))
	}
	g.quiesce()
	peers[0].look("r")
	peers[0].seen = nil
	return peers
}

// openApp connects as the SDKs do, and waits until the state of a room has arrived.
func (tw *town) openApp(user string) *rawClient {
	s := tw.anonymous().dial(msg{"token": tw.token(user), "rooms": true, "absent_events": true})
	s.first("people")
	return s
}

func (s *rawClient) seesEnter(user string) {
	s.await("room", func(m msg) bool { return m["event"] == "peer" && m["peer"].(map[string]any)["user"] == user })
}

// visit has a member open and close the app, while a peer watches.
func (tw *town) visit(watcher *rawClient, user string) {
	app := tw.openApp(user)
	watcher.seesEnter(user)
	app.hangUp()
	watcher.await("room", func(m msg) bool { return m["event"] == "left" && m["user"] == user })
}

// busyRoom has four in a hundred members online.
func busyRoom(g *growth, size int) []operation {
	online := size / 25
	watcher := g.keptRoom(size, online)[0]
	return []operation{
		{name: "a message", recipients: online, do: func(round int) {
			watcher.do("send", msg{"room": "r", "text": fmt.Sprint(round)})
			watcher.event("message")
		}},
		{name: "a fix", recipients: online, do: func(round int) { watcher.at(float64(100 * round)).event("positions") }},
		{name: "a pin", recipients: online, do: func(round int) {
			watcher.do("pin", msg{"room": "r", "key": "meet", "lat": round, "lng": 1})
			watcher.event("pins")
		}},
	}
}

// quietRoom has two members online. The others act one at a time.
func quietRoom(g *growth, size int) []operation {
	watcher := g.keptRoom(size, 2)[0]
	ownTracks := g.trackingApp(crowdUser(40))
	return []operation{
		{name: "an absent member hides", do: func(round int) {
			g.choose(crowdUser(10+round), msg{"type": "share", "mode": "none"})
			watcher.follow(crowdUser(10+round), func(entry msg) bool { return entry["lat"] == nil })
		}},
		{name: "a member opens and closes the app", exempt: clientBytes, do: func(round int) { g.visit(watcher, crowdUser(20+round)) }},
		{name: "a new member joins", exempt: clientBytes, do: func(round int) {
			require.Len(g.t, absent(g.user(fmt.Sprint("new", round)).look("r")), size-2)
		}},
		{name: "an absent member reports over HTTP", do: func(round int) {
			g.as(crowdUser(30+round), anyNode).at(0)
			watcher.seesEnter(crowdUser(30 + round))
		}},
		{name: "a report of OwnTracks", do: func(int) {
			require.Contains(g.t, ownTracks.send(`{"_type":"location","lat":52.5,"lon":13.4,"tst":NOW}`), "Name of "+crowdUser(41))
		}},
	}
}
