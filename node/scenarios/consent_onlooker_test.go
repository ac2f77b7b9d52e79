package scenarios

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
)

// onlooker is an open map of a person who wants to know where kim is.
type onlooker struct {
	*caller
	name   string  // "" = without an account
	hello  msg     // the first frame of his sockets
	north  float64 // where he is
	inRoom gain    // what a position of kim in a room frame counts as; "" = nothing

	socket *rawClient      // nil = closed
	shown  map[gain]string // the frames that have put kim on his map
}

// open replaces the socket. It asks for all that there is, and ignores refusals.
func (o *onlooker) open(c *cast) {
	o.close()
	o.shown, o.socket = map[gain]string{}, o.dial(o.hello)
	if o.socket.await("connected closed", nil)["type"] == "closed" {
		require.Empty(c.t, o.name, "only an invite may be refused")
		o.close()
		return
	}
	if o.name != "" {
		o.socket.at(o.north)
		o.socket.send(msg{"type": "far", "on": true})
		o.socket.send(msg{"type": "room", "op": "join", "room": c.room()})
	}
}

func (o *onlooker) close() {
	if o.socket != nil {
		o.socket.hangUp()
	}
	o.socket, o.shown = nil, nil
}

// mapFrame has the fields of a frame that can show kim, or remove her.
type mapFrame struct {
	mapEntry
	Type, Event            string
	Full                   bool
	Near, Far, Gone, Peers []mapEntry
	Peer                   mapEntry
	Absent                 json.RawMessage // a list in a room's state, and otherwise one entry
}

type mapEntry struct {
	User, State string
	Lat         float64
	On          bool
}

// read applies the new frames to the map. It returns what they have told him of kim.
func (o *onlooker) read(c *cast) map[gain]string {
	told := map[gain]string{}
	if o.socket == nil {
		return told
	}
	kim := c.named("kim")
	for _, text := range o.socket.takeUnread() {
		if typeOf(text) == "strangers" { // its entries have no user ids; see pollStrangers
			continue
		}
		f := decodeAs[mapFrame](c.t, text)
		update := func(g gain, entries ...mapEntry) {
			for _, e := range entries {
				if e.User == kim && e.Lat != 0 {
					o.shown[g], told[g] = text, text
				} else if e.User == kim {
					delete(o.shown, g)
				}
			}
		}
		remove := func(g gain) {
			if update(g, f.Gone...); f.Full {
				delete(o.shown, g)
			}
		}
		switch f.Type {
		case "friends":
			remove(livePosition)
			update(livePosition, f.Near...)
		case "far":
			remove(farPosition)
			remove(lastPosition)
			for _, e := range f.Far {
				is, was := farPosition, lastPosition
				// Only a position from before the ending can be the last one of a share that has ended.
				if afterEnding := e.Lat > latNorth(kimsClinic+5); e.State == "offline" && (!afterEnding || !c.row.ends(farPosition)) {
					is, was = was, is
				}
				update(was, mapEntry{User: e.User})
				update(is, e)
			}
		case "room":
			if f.Event == "state" || f.Event == "closed" {
				delete(o.shown, o.inRoom)
			}
			if f.Event == "left" {
				update(o.inRoom, f.mapEntry)
			}
			absent := decodeAs[[]mapEntry](c.t, "["+strings.Trim(string(f.Absent), "[]")+"]")
			update(o.inRoom, slices.Concat(f.Peers, []mapEntry{f.Peer}, absent)...)
		case "sos":
			// While she hides, the call itself can still reach a friend.
			mayLackPosition := c.row.keepsSOS && f.Lat == 0
			if f.User == kim && f.On && !mayLackPosition {
				told[runningSOS] = text
			}
		case "place":
			if f.User == kim {
				told[newAlerts] = text
			}
		case "closed":
			clear(o.shown)
		}
	}
	return told
}

// forget drops what the others have been told so far, but not what their maps still show.
func (c *cast) forget() {
	for _, o := range c.onlookers() {
		o.read(c)
	}
	c.got = map[gain]string{}
}

// watch adds to c.got what the open sockets show.
func (c *cast) watch() {
	for _, o := range c.onlookers() {
		for _, found := range []map[gain]string{o.read(c), o.shown} {
			for g, frame := range found {
				c.got[g] = frame
			}
		}
	}
}

// poll adds to c.got what HTTP calls return.
func (c *cast) poll() {
	kim := c.named("kim")
	for _, o := range []*onlooker{c.max, c.fay} {
		for path, is := range map[string]struct {
			gain
			text string
		}{
			"/v1/nearby":                  {livePosition, `"` + kim + `"`},
			"/v1/visits":                  {presentPlace, `"` + kim + `"`},
			"/v1/me/arrivals?user=" + kim: {pastArrivals, `"name":"Clinic"},"event":"arrived"`},
		} {
			if _, answer := o.served(http.MethodGet, path, nil); strings.Contains(answer, is.text) {
				c.got[is.gain] = answer
			}
		}
		if visits := o.ok(http.MethodGet, "/v1/visits", nil); strings.Contains(visits, "Home") {
			c.got[newAlerts] = visits // she arrives there after the ending
		}
	}
}

// pollOwnTracks must not run before the ending, because the app gets each arrival only once.
func (c *cast) pollOwnTracks() {
	report := fmt.Sprintf(`{"_type":"location","lat":52.5,"lon":13.4,"tst":%d}`, time.Now().Unix())
	// The app has one list for friends, their last positions and rooms.
	noPositionStays := c.row.ends(livePosition) && c.row.ends(lastPosition) && c.row.ends(roomPosition)
	for _, m := range decodeAs[[]msg](c.t, c.max.ok(http.MethodPost, "/owntracks", report)) {
		evidence := fmt.Sprint("in OwnTracks ", m)
		switch isTransition := m["_type"] == "transition"; {
		case !strings.Contains(fmt.Sprint(m["topic"]), "/"+c.named("kim")+"/"):
		case isTransition && m["event"] == "enter" && m["desc"] == "Clinic":
			c.got[queuedNotices] = evidence
		case isTransition:
			c.got[newAlerts] = evidence
		case noPositionStays:
			c.got[livePosition] = evidence
		}
	}
}

// pollStrangers is separate from poll, because lists change only at a tick.
func (c *cast) pollStrangers() {
	for _, o := range []*onlooker{c.max, c.sam} {
		if o.strangerID("kim") != "" {
			c.got[strangerEntry] = o.name + " lists her"
		}
	}
}

// pester has the others use their greetings: each accepts if he can, and a message is sent each way.
func (c *cast) pester() {
	others := []*onlooker{c.max, c.fay, c.sam}
	for _, o := range others {
		if o != c.sam {
			for _, g := range o.ownGreetings() {
				o.served(http.MethodPost, "/v1/strangers/"+g.ID+"/greet", nil)
			}
		}
		o.writeToAll("Where are you?")
	}
	if c.kimIsLockedOut {
		return
	}
	c.kim.writeToAll("I am here")
	if list := fmt.Sprint(c.kim.ownGreetings()); strings.Contains(list, "Where are you?") {
		c.got[messages] = list
	}
	for _, o := range others {
		if list := fmt.Sprint(o.ownGreetings()); strings.Contains(list, "I am here") {
			c.got[messages] = list
		}
	}
}

// readNotifications adds to c.got what max's topic has received.
func (c *cast) readNotifications() {
	c.topics.mu.Lock()
	defer c.topics.mu.Unlock()
	for _, line := range c.topics.lines {
		topic, text, _ := strings.Cut(line, " ")
		switch {
		case topic != "/"+c.max.name:
		case strings.Contains(text, "arrived at Clinic"):
			c.got[queuedNotices] = text
		case strings.Contains(text, "left Clinic"), strings.Contains(text, "Home"):
			c.got[newAlerts] = text
		case strings.Contains(text, "Message from") && !c.row.bond.isFriendship():
			c.got[queuedNotices] = text
		}
	}
}
