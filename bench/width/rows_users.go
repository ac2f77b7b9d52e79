package main

import (
	"fmt"
	"strings"
)

// Texts in frames, and steps that several rows share.
const (
	aboutMe  = `"user":"{me}"`
	moved    = `"near":[{`
	gone     = `"gone":[{`
	aUser    = `"user":`
	place    = `{"name":"Gym","lat":47.2,"lng":9.6,"radius_m":100}`
	homeSpot = `{"name":"Home","lat":47.1413,"lng":{lng},"radius_m":500}`
)

var (
	move     = report("fix", `"type":"fix",{fix}`)
	hide     = message("share", `"type":"share","mode":"none"`).reachesAll(gone, aboutMe)
	show     = message("share", `"type":"share","mode":"exact"`).reachesAll(moved, aboutMe)
	startSOS = message("sos", `"type":"sos","on":true`).reachesAll(`"type":"sos"`, aboutMe, `"on":true`)
	endSOS   = message("sos", `"type":"sos","on":false`).reachesAll(`"type":"sos"`, aboutMe, `"on":false`)
	farOn    = message("far", `"type":"far","on":true`).reaches("{me}", `"type":"far"`)
	viewOff  = message("view", `"type":"view","on":false`)

	befriend   = backend("PUT /v1/users/{me}/friends/{other}")
	unfriend   = backend("DELETE /v1/users/{me}/friends/{other}")
	itsFriends = backend("GET /v1/users/{other}/friends")
	areFriends = itsFriends.has(aboutMe)
	notFriends = itsFriends.lacks(aboutMe)
)

// movesOf is move for another user than the hub.
func movesOf(who string) step {
	return action("ws fix", func(c *call) { report("fix", `"type":"fix",`+c.nextFix(c.expand(who))).by(who).run(c) })
}

func friendOp(op, user string) step {
	return message("friend", `"type":"friend","op":"`+op+`","user":"`+user+`"`)
}

var socketRows = group{needs: []*part{places}, rows: []row{
	growing(timed(connects("{me}").reachesAll(moved, aboutMe))).with(hubOffline).spendingHub().named("login"),
	growing(timed(visit("connect", `"token":"{token}","device":"tablet"`, `{"type":"friends"`).has(moved))).named("second device"),
	flat(timed(connects("{other}"))).named("one friend"),
	growing(timed(move.reachesAll(moved, aboutMe))),
	flat(connects("{other}"), timed(movesOf("{other}"))).named("one friend"),
	growing(timed(report("fixes", `"type":"fixes","fixes":[{backlog}]`).reachesAll(moved, aboutMe))),
	growing(timed(user("POST /v1/fixes", `{"device":"phone","fixes":[{{fix}}]}`).has(`"accepted":1`).reachesAll(moved, aboutMe))),
	// The first still after a fix tells the friends that the user has stopped.
	growing(timed(action("ws still", func(c *call) {
		report("still", fmt.Sprintf(`"type":"still","seq":%d`, c.nextSeq(c.expand("{me}"), 8))).run(c)
	}))),
	growing(message("radius", `"type":"radius","radius_m":5000`), timed(message("radius", `"type":"radius","radius_m":8000`).reaches("{me}", `"type":"friends"`))),
	growing(timed(hide), show).named("hide"),
	growing(hide, timed(show)).named("show"),
	growing(timed(message("share", `"type":"share","mode":"area"`).reachesAll(aboutMe, `"precision":"area"`)), show).named("area"),
	flat(timed(message("share", `"type":"share","user":"{friend}","mode":"none"`).reaches("{friend}", gone, aboutMe)),
		message("share", `"type":"share","user":"{friend}","mode":"exact"`).reaches("{friend}", moved, aboutMe)).named("one friend"),
	growing(timed(user("POST /v1/me/choices", `{"choice":{"type":"share","mode":"none","key":"{id}#1","age_ms":0}}`).reachesAll(gone, aboutMe)), show),
	growing(timed(farOn), message("far", `"type":"far","on":false`)),
	growing(viewOff, timed(message("view", `"type":"view","on":true`).reaches("{me}", `"type":"friends"`, `"full":true`))),
	flat(timed(message("lead", `"type":"lead"`))),
	flat(timed(message("token", `"type":"token","token":"{token}"`))),
	growing(timed(user("GET /v1/nearby").lists(aUser, size.crowd))),
}}

var friendRows = group{rows: []row{
	growing(timed(user("GET /v1/me").pages("next").lists(aUser, size.friends))).named("all pages"),
	growing(timed(user("PUT /v1/me", `{"name":"{id}"}`).reachesAll(`"name":"{id}"`))),
	flat(timed(user("PUT /v1/me/friends/{other}")), user("GET /v1/me").by("{other}").has(aboutMe)).named("request"),
	flat(user("PUT /v1/me/friends/{me}").by("{other}"), timed(user("PUT /v1/me/friends/{other}")), areFriends, unfriend).named("accept"),
	flat(befriend, timed(user("DELETE /v1/me/friends/{other}")), notFriends),
	flat(user("PUT /v1/me/friends/{me}").by("{other}"), timed(friendOp("accept", "{other}")), areFriends, unfriend).named("accept"),
	flat(befriend, timed(friendOp("block", "{other}")), notFriends).named("block"),
	flat(timed(befriend), areFriends, unfriend),
	flat(befriend, timed(unfriend), notFriends),
	growing(timed(backend("GET /v1/users/{me}/friends").lists(aUser, size.friends))),
	growing(timed(backend("PUT /v1/users/{me}/friends", `{"friends":[{friends},"{other}"]}`).has(`"added":1`)), unfriend).named("one more"),
	growing(timed(backend("PUT /v1/users/{me}/friends", `{"friends":[]}`)), user("GET /v1/nearby").by("{friend}").lacks(aboutMe)).spendingHub().named("remove all"),
	growing(backend("PUT /v1/users/{id}", `{}`), timed(backend("PUT /v1/users/{id}/friends", `{"friends":[{friends}]}`)),
		backend("GET /v1/users/{id}/friends").lists(aUser, size.friends)).times(1).named("all new"),
	flat(befriend, timed(introduce), user("GET /v1/me/introductions").by("{other}").has(`"user":"{friend}"`), unfriend),
	flat(befriend, introduceToMe, timed(user("GET /v1/me/introductions").has(`"user":"{third}"`)), unfriend),
	flat(befriend, introduceToMe, timed(user("DELETE /v1/me/introductions/{third}")), user("GET /v1/me/introductions").lacks(`"user":"{third}"`), unfriend),
}}

var (
	introduce     = user("POST /v1/me/introductions", `{"a":"{other}","b":"{friend}"}`)
	introduceToMe = action("", func(c *call) {
		backend("PUT /v1/users/{other}/friends/{third}").run(c)
		user("POST /v1/me/introductions", `{"a":"{me}","b":"{third}"}`).by("{other}").run(c)
	})

	addDevice  = backend("POST /v1/users/{me}/devices", `{"device":"{id}"}`).saves("key", field("key"))
	devices    = backend("GET /v1/users/{me}/devices")
	dropDevice = backend("DELETE /v1/users/{me}/devices/{id}")

	invite  = backend("POST /v1/users/{me}/invites", `{}`).saves("invite", `[#&]\w+=([^"&]+)`)
	preview = holder("", "POST /v1/signin/preview", `{"invite":"{invite}"}`).has(aboutMe)
	redeem  = holder("", "POST /v1/signin/redeem", `{"invite":"{invite}","device":"{id}"}`).saves("key", field("key")).saves("device", field("device"))
	signOut = holder("{key}", "POST /v1/signin/end")

	addLink  = user("POST /v1/me/links", `{"for_s":600}`).saves("link", field("id")).saves("invite", `(kl_[^"&]+)`)
	dropLink = user("DELETE /v1/me/links/{link}")
)

// refused is a step that must fail with this HTTP status.
func refused(s step, status string) step {
	return action(s.operation, func(c *call) {
		err := attempt(func() { s.do(c, s) })
		require(err != nil && strings.Contains(err.Error(), ": "+status), "%s was not refused with %s: %v", s.operation, status, err)
	})
}

var deviceRows = group{rows: []row{
	flat(timed(user("POST /v1/me/devices", `{"device":"{id}"}`).has(`"key":"kd_`)), dropDevice),
	flat(addDevice, timed(user("GET /v1/me/devices").has("{id}")), dropDevice),
	flat(addDevice, timed(user("DELETE /v1/me/devices/{id}")), devices.lacks("{id}")),
	flat(timed(addDevice), dropDevice),
	flat(addDevice, timed(devices.has("{id}")), dropDevice),
	flat(addDevice, timed(dropDevice), devices.lacks("{id}")),
	flat(timed(kith("device add", "{me} --name={id}").has("kd_")), dropDevice),
	flat(addDevice, timed(kith("device list", "{me}").has("{id}")), dropDevice),
	flat(addDevice, timed(kith("device revoke", "{me} --name={id}")), devices.lacks("{id}")),
	flat(timed(invite), preview),
	flat(timed(backend("POST /v1/users/{id}/invites", `{"friends":["{other}"]}`)), itsFriends.has("{id}")).named("new user"),
	flat(timed(kith("invite", "{id} --friends={other}")), itsFriends.has("{id}")),
	flat(invite, timed(backend("DELETE /v1/users/{me}/invites")), refused(preview, "4")),
	flat(invite, timed(preview)),
	flat(invite, timed(redeem), signOut),
	flat(invite, redeem, timed(holder("{key}", "POST /v1/signin/resume").has(aboutMe)), signOut),
	flat(invite, redeem, timed(signOut), devices.lacks(`"{device}"`)),
	flat(invite, redeem, timed(holder("{key}", "POST /v1/me/invites", `{"name":"{id}"}`).saves("invitee", field("user"))),
		backend("DELETE /v1/users/{invitee}"), signOut),
	flat(timed(addLink), dropLink),
	flat(addLink, timed(user("GET /v1/me/links").has("{link}")), dropLink),
	flat(addLink, timed(message("link", `"type":"link","op":"end","link":"{link}"`)), user("GET /v1/me/links").lacks("{link}")),
	flat(addLink, timed(dropLink), user("GET /v1/me/links").lacks("{link}")),
	flat(addLink, timed(visit("connectGuest", `"invite":"{invite}"`, `"event":"state"`)), dropLink).named("follow link"),
}}

// lockoutRows end the hub's sessions, which all its friends see.
var lockoutRows = group{rows: []row{
	flat(addDevice, timed(user("DELETE /v1/me/devices?all=true").has("{id}"))).spendingHub().with(hubOffline),
	growing(addDevice, timed(backend("DELETE /v1/users/{me}/devices?all=true").has("{id}")), signedOut).spendingHub(),
	growing(timed(backend("POST /v1/users/{me}/disconnect")), signedOut).spendingHub(),
	growing(timed(kith("user disconnect", "{me}")), signedOut).spendingHub(),
	growing(timed(suspend), resume).spendingHub(),
	growing(timed(kith("user suspend", "{me}").reachesAll(gone, aboutMe)), resume).spendingHub(),
	// Each friend gets the user's last known position back.
	growing(backend("PUT /v1/users/{me}/suspension"), timed(resume), profile.lacks(`"suspended":true`)).spendingHub(),
	growing(backend("PUT /v1/users/{me}/suspension"), timed(kith("user resume", "{me}")), profile.lacks(`"suspended":true`)).spendingHub(),
}}

var (
	profile = backend("GET /v1/users/{me}")
	suspend = backend("PUT /v1/users/{me}/suspension").reachesAll(gone, aboutMe)
	resume  = backend("DELETE /v1/users/{me}/suspension")

	signedOut = action("", func(c *call) {
		select {
		case <-c.sockets[c.expand("{me}")].closed:
		case <-c.ctx.Done():
			require(false, "the user's socket is still open")
		}
	})
)

var erasureRows = group{needs: allParts, rows: []row{
	growing(timed(user("DELETE /v1/me").reachesAll(gone, aboutMe)), refused(profile, "404")).spendingHub(),
	growing(timed(backend("DELETE /v1/users/{me}").reachesAll(gone, aboutMe)), refused(profile, "404")).spendingHub(),
	growing(timed(kith("user remove", "{me} --yes").reachesAll(gone, aboutMe)), refused(profile, "404")).spendingHub(),
	flat(timed(backend("DELETE /v1/users/{other}")), refused(backend("GET /v1/users/{other}"), "404")).named("one friend"),
}}
