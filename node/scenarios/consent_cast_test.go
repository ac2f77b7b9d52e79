package scenarios

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node/nodetest"
)

const otherPool = "another event"

// Kim's way, and where her far friend is, in metres north.
const (
	kimsStart  = 100
	kimsClinic = 400
	kimsHome   = 700
	faysTown   = 50_000
)

// cast is the people of one row of the table. Max and fay are the other person, once near and once far,
// and kim does the same to both. Sam is a stranger at her event, and owns the room that all are in.
type cast struct {
	*consentRun
	row    *endingRow
	number int

	kim            *caller    // her browser
	phone          *rawClient // nil = she is offline
	kimHasLeft     bool       // the room
	kimIsLockedOut bool
	link           followLink

	max, fay, sam *onlooker
	guest, viewer *onlooker // max's guest in the room, and max signed out with her link

	got map[gain]string // the evidence for each gain
}

func (c *cast) named(role string) string { return fmt.Sprint(role, c.number) }
func (c *cast) pool() string             { return c.named("event") }
func (c *cast) room() string             { return c.named("room") }
func (c *cast) account() string          { return "/v1/users/" + c.named("kim") }
func (c *cast) operator() *caller        { return c.holder(nodetest.Key, anyNode) }

func (c *cast) onlookers() []*onlooker { return []*onlooker{c.max, c.fay, c.sam, c.guest, c.viewer} }

// arrive signs everybody in at the event. Kim is on the first node, and the others are not.
func (c *cast) arrive() {
	invite := c.operator().ok(http.MethodPost, c.account()+"/invites", msg{"pools": []string{c.pool(), otherPool}})
	c.kim = c.holder(c.redeem(decodeAs[httpapi.OwnInviteBody](c.t, invite), http.StatusCreated).token, 0)
	c.optIn(c.kim, "kim", c.pool())
	attendee := func(role string, slot int) *onlooker {
		caller := c.holder(c.inPools(c.named(role), c.pool()).token, slot%len(c.slots))
		c.optIn(caller, role, c.pool())
		return &onlooker{caller: caller, name: c.named(role), hello: msg{"token": caller.token}, inRoom: roomPosition}
	}
	c.max, c.fay, c.sam = attendee("max", 1), attendee("fay", 1), attendee("sam", 2)
	c.sam.inRoom = "" // he is not the person whom most endings concern

	c.sam.ok(http.MethodPut, "/v1/rooms/"+c.room(), msg{"keep": true, "open": true})
	c.link = c.kim.createLink(msg{})
	c.viewer = &onlooker{caller: c.max.caller, hello: msg{"invite": c.link.secret}, inRoom: linkPosition}
	for _, o := range []*onlooker{c.max, c.fay, c.sam} {
		o.open(c)
	}
	invited := c.max.socket.do("invite", msg{"room": c.room()})["invite"]
	guest := c.max.guest(invited, "Guest")
	guest.hangUp()
	c.guest = &onlooker{caller: c.max.caller, hello: msg{"token": guest.hello["token"]}, inRoom: guestPosition}
	c.guest.open(c)
	c.viewer.open(c)

	c.kim.ok(http.MethodPut, "/v1/me", msg{"share_arrivals": true})
	for name, north := range map[string]float64{"Clinic": kimsClinic, "Home": kimsHome} {
		c.kim.ok(http.MethodPut, "/v1/me/places/"+name, msg{"name": name, "lat": latNorth(north), "lng": 13.4, "radius_m": 50})
	}
	c.moveKim(kimsStart)
}

func (c *cast) optIn(user *caller, alias, pool string) {
	lasts := time.Hour
	if runsOut := c.row.expires && alias == "kim" && pool == c.pool(); runsOut {
		lasts = time.Until(c.endsAt)
	}
	user.ok(http.MethodPut, "/v1/me/strangers", msg{"name": alias, "pool": pool, "for_s": int(lasts.Seconds())})
}

// greet begins the conversations. An ordinary friend has none with kim, so sam takes his part.
func (c *cast) greet() {
	others := []*onlooker{c.max, c.fay}
	if c.row.bond == friendForAWhile {
		others = []*onlooker{c.sam}
	}
	for _, other := range others {
		sender, recipient, alias := c.kim, other.caller, strings.TrimRight(other.name, "0123456789")
		if c.row.bond == greeterOfKim {
			sender, recipient, alias = other.caller, c.kim, "kim"
		}
		id := sender.strangerID(alias)
		require.NotEmpty(c.t, id, "%s: %s is not listed", c.row.name, alias)
		sender.ok(http.MethodPost, "/v1/strangers/"+id+"/greet", msg{"text": "Hello"})
		recipient.ok(http.MethodPost, greetingList+"/"+recipient.ownGreetings()[0].ID+"/reply", msg{"text": "Hello"})
	}
}

// befriendKim makes the row's friendships, and sets what kim shares in them.
func (c *cast) befriendKim() {
	if !c.row.bond.isFriendship() {
		return
	}
	for _, friend := range []*onlooker{c.max, c.fay} {
		share := msg{"type": "share", "user": friend.name, "mode": "exact"}
		if c.row.bond == friendForAWhile {
			c.operator().ok(http.MethodPut, c.account()+"/friends/"+friend.name, nil)
			share["until"] = c.endsAt.UnixMilli()
		} else {
			friend.ok(http.MethodPost, "/v1/strangers/"+friend.ownGreetings()[0].ID+"/greet", nil)
		}
		if c.row.bond == matchForTheEvent { // as the page does
			share["until"] = decodeAs[struct{ Until int64 }](c.t, c.kim.ok(http.MethodGet, "/v1/strangers", nil)).Until
		}
		require.Equal(c.t, "ok", c.phone.request(share)["type"])
		require.Equal(c.t, "ok", friend.socket.request(msg{"type": "share", "user": c.named("kim"), "mode": "exact"})["type"])
		friend.ok(http.MethodPut, "/v1/me/alerts/"+c.named("kim"), msg{"places": true})
	}
	c.fay.north = faysTown
	c.fay.socket.at(faysTown)
}

// moveKim connects her if necessary, and reports a position.
func (c *cast) moveKim(north float64) {
	if c.kimIsLockedOut {
		return
	}
	if c.phone == nil {
		c.phone = c.kim.connect("phone")
		if !c.kimHasLeft {
			c.phone.do("join", msg{"room": c.room()})
		}
	}
	c.phone.at(north)
}

func (c *cast) disconnectKim() {
	if c.phone != nil {
		c.phone.hangUp()
		c.phone = nil
	}
}

// choose makes a choice of kim over HTTP, which needs no session.
func (c *cast) choose(choice msg) {
	require.NotContains(c.t, c.kim.ok(http.MethodPost, "/v1/me/choices", msg{"choice": choice}), "refused", c.row.name)
}

func (c *cast) chooseAbout(choice msg, others ...*onlooker) {
	for _, other := range others {
		choice := maps.Clone(choice)
		choice["user"] = other.name
		c.choose(choice)
	}
}

func (c *cast) closeGreetings() {
	for _, g := range c.kim.ownGreetings() {
		c.kim.ok(http.MethodDelete, greetingList+"/"+g.ID, nil)
	}
}

// writeToAll adds a text to each conversation of the caller, as far as the server allows.
func (c *caller) writeToAll(text string) {
	for _, g := range c.ownGreetings() {
		c.served(http.MethodPost, greetingList+"/"+g.ID+"/reply", msg{"text": text})
	}
}

func (c *caller) ownGreetings() []listedGreeting {
	return decodeAs[struct{ Greetings []listedGreeting }](c.tw.t, c.ok(http.MethodGet, greetingList, nil)).Greetings
}

// strangerID returns the id under which an alias is in the caller's list, or "".
func (c *caller) strangerID(alias string) string {
	for _, entry := range decodeAs[struct{ Near []one }](c.tw.t, c.ok(http.MethodGet, "/v1/strangers", nil)).Near {
		if entry.Name == alias {
			return entry.ID
		}
	}
	return ""
}

// consentToOthers has kim give each kind of consent anew, but none to max.
func (c *cast) consentToOthers() {
	kim := c.kim
	switch _, user := c.town.operator(http.MethodGet, c.account(), nil); {
	case strings.Contains(user, `"suspended":true`):
		return
	case c.row.locksOut: // her id begins a new account
		kim = c.holder(c.inPools(c.named("kim"), otherPool).token, 0)
		c.kimHasLeft = true
	}
	if c.row.optedOut || c.row.locksOut {
		c.optIn(kim, "kim", otherPool)
	}
	c.befriend(c.named("kim"), c.named("nell"))
	laptop := kim.connect("laptop")
	defer laptop.hangUp()
	require.Equal(c.t, "ok", laptop.request(msg{"type": "share", "user": c.named("nell"), "mode": "exact"})["type"])
	laptop.do("create", msg{"room": c.named("another-room"), "open": false})
	kim.createLink(msg{})
	if c.row.locksOut {
		c.kim, c.phone, c.kimIsLockedOut = kim, nil, false
	}
}
