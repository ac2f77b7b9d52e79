package main

import "fmt"

func roomOp(name, op, fields string) step {
	return message(name, `"type":"room","op":"`+op+`","room":"{room}"`+fields)
}

// newRoom creates {room}, with the hub as its owner and only peer.
var newRoom = action("", func(c *call) {
	c.shared["room"] = c.expand("{id}")
	roomOp("", "create", `,"open":true,"keep":true,"capacity":1000`).run(c)
})

var (
	allJoin = action("ws roomJoin", func(c *call) {
		join := c.expand(`"type":"room","op":"join","room":"{room}"`)
		inParallel(len(c.crowd), func(i int) {
			state := c.crowd[i].expect(`"event":"state"`)
			c.crowd[i].ask(c.ctx, join)
			state.frame(c.ctx)
		})
	})
	// full makes sure that the crowd is in {room}. It stays there for the following rows.
	full = action("", func(c *call) {
		if c.shared["room"] == "" {
			newRoom.run(c)
			allJoin.run(c)
		}
	})
	forget = action("", func(c *call) { delete(c.shared, "room") })

	allMove = action("ws fix", func(c *call) {
		last := c.online(c.expand("{me}")).expect(`"event":"positions"`, fmt.Sprintf(`"user":%q`, resident(len(c.crowd)-1)))
		inParallel(len(c.crowd), func(i int) { c.crowd[i].send(c.ctx, `"type":"fix",`+c.nextFix(resident(i))) })
		last.frame(c.ctx)
	})

	joins    = roomOp("roomJoin", "join", `,"invite":"{invite}"`).by("{other}").reachesAll(`"event":"peer"`, `"{other}"`)
	leaves   = roomOp("roomLeave", "leave", "").by("{other}").reachesAll(`"event":"left"`, `"{other}"`)
	kick     = roomOp("roomKick", "kick", `,"user":"{other}"`).reachesAll(`"event":"left"`, `"{other}"`)
	admit    = roomOp("roomInvite", "invite", `,"role":"member","uses":1`).saves("invite", field("invite"))
	say      = roomOp("roomSend", "send", `,"text":"{id}"`).reachesAll(`"text":"{id}"`)
	pin      = roomOp("roomPin", "pin", `,"key":"{id}","lat":{lat},"lng":{lng}`).reachesAll(`"event":"pins"`, "{id}")
	unpin    = roomOp("roomUnpin", "pin", `,"key":"{id}"`).reachesAll(`"event":"pins"`)
	roomInfo = user("GET /v1/rooms/{room}")
)

var roomRows = group{needs: []*part{rooms}, oneHub: true, rows: []row{
	flat(timed(message("roomCreate", `"type":"room","op":"create","room":"{id}"`).reaches("{me}", `"event":"state"`)), user("DELETE /v1/rooms/{id}")),
	flat(timed(user("PUT /v1/rooms/{id}", `{}`).has("{id}")), user("DELETE /v1/rooms/{id}")).named("create"),
	growing(timed(backend("GET /v1/rooms").pages("next").lists(`"room":`, size.rooms))).named("all pages"),
	growing(timed(kith("room list", "--json").lists(`"room":`, size.rooms))),
	square(newRoom, timed(allJoin)).times(1).named("everybody"),
	square(full, timed(allMove)).times(2).named("everybody in a room"),
	growing(full, timed(move.reachesAll(`"event":"positions"`, aboutMe))).named("in a room"),
	growing(full, admit, connects("{other}"), timed(joins), leaves),
	growing(full, admit, joins, timed(leaves)),
	growing(full, admit, timed(visit("connectGuest", `"invite":"{invite}","name":"Sam"`, `"event":"state"`).lists(aUser, size.crowd))).times(3),
	growing(full, timed(roomOp("roomPosition", "position", `,"on":false`).reachesAll(aboutMe, `"hidden":true`)),
		roomOp("", "position", `,"on":true`).reachesAll(aboutMe, `"lat"`)),
	growing(full, timed(say)),
	flat(full, timed(roomOp("roomSignal", "signal", `,"to":"{friend}","data":"{id}"`).reaches("{friend}", `"event":"signal"`, "{id}"))),
	flat(full, timed(admit)),
	growing(full, timed(pin), unpin),
	growing(full, pin, timed(unpin), roomInfo.lacks(`"key":"{id}"`)),
	flat(full, timed(roomInfo.has("{room}"))),
	flat(full, timed(user("GET /v1/rooms").has("{room}"))).named("mine"),
	flat(full, timed(kith("room show", "{room}").has("{room}"))),
	growing(full, timed(user("PUT /v1/rooms/{room}", `{"name":"name of {id}"}`).reachesAll("name of {id}"))).times(2).named("rename"),
	flat(full, timed(user("POST /v1/rooms/{room}/invites", `{"uses":1}`).has(`"invite"`))),
	flat(full, timed(user("GET /v1/rooms/{room}/peers/{friend}/invitees").has(`"invitees"`))),
	flat(full, timed(roomOp("roomRevoke", "revoke", "")), roomInfo.has(`"open":false`)),
	growing(full, admit, joins, timed(kick)),
	growing(full, admit, joins, say.by("{other}"), timed(kick)).times(2).named("an author"),
	growing(full, timed(roomOp("roomClose", "close", "").reachesAll(`"event":"closed"`)), forget).times(1),
	growing(full, timed(user("DELETE /v1/rooms/{room}").reachesAll(`"event":"closed"`)), forget).times(1),
}}
