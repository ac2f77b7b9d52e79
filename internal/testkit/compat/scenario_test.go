package compat

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
)

// credentials are those that the release has issued.
type credentials struct {
	browser, app, invite, disconnected, ownInvite, memberInvite, link, pooled, attendee string
	endings
}

var users = []presence.PublicID{"alice", "bob", "carol", "dave", "erin", "frank", "hugo"}

var attendees = []presence.PublicID{"nora", "otto", "pia", "rosa", "sven", "tara"}

func jsonf(format string, args ...any) []byte { return fmt.Appendf(nil, format, args...) }

// ago returns a time in Unix milliseconds.
func ago(d time.Duration) int64 { return time.Now().Add(-d).UnixMilli() }

// report is a call that sends one fix, with all optional fields.
func report(user presence.PublicID, device string, ts int64, lat float64) call {
	return call{User: user, Path: "/v1/fixes", Post: jsonf(`{"device":%q,"fixes":[{"seq":%d,"ts":%[2]d,"lat":%.4f,"lng":9.52,
		"acc":7.5,"alt":455,"speed":1.5,"heading":90,"battery":0.5,"mock":true}]}`, device, ts, lat)}
}

// stop is a call that sends a position set by hand, which arrives at a place at once.
func stop(user presence.PublicID, lat float64) call {
	return call{User: user, Path: "/v1/fixes", Post: jsonf(`{"device":"phone","fixes":[{"seq":%d,"ts":%[1]d,"lat":%.4f,"lng":9.52,"mock":true}]}`, ago(0), lat)}
}

// sighting is a call that sends a measured fix from one of Mia's devices.
func sighting(device string, ts int64, lat, speed float64) call {
	return call{User: "mia", Path: "/v1/fixes", Post: jsonf(`{"device":%q,"fixes":[{"seq":%d,"ts":%[2]d,"lat":%v,"lng":8.5,"acc":10,"speed":%v}]}`, device, ts, lat, speed)}
}

func ownTracks(key string, lat float64) call {
	return call{Key: key, Path: "/owntracks", Post: jsonf(`{"_type":"location","lat":%v,"lon":9.52,"tst":%d}`, lat, time.Now().Unix())}
}

// prepare writes what must precede the start of the node that populate uses.
func (s *site) prepare() {
	if s.archive == nil { // SQLite packs rows once it has 262,144
		var track strings.Builder
		for i, first := 0, ago(100*time.Hour); i < 263_000; i++ {
			fmt.Fprintf(&track, "%d,47.1,9.5\n", first+1000*int64(i))
		}
		s.run("ts,lat,lng\n"+track.String(), "import", "history", "erin", "-")
	}
	s.run("nora,zeno\n", "import", "friends", "-") // the program's actors name these users
	defer s.serve()()
	s.populateActors()
}

// populate has the release write one of everything. Bob arrives at a place and calls for help,
// Alice's browser and the webhook have not been told yet, and Carol is offline.
func (s *site) populate() (keys credentials) {
	t := s.t
	s.busy = true
	s.browser.Answer(slices.Repeat([]pushtest.Answer{{Hang: true}}, 10)...)
	s.prepare()
	defer s.serve()()
	send := func(user presence.PublicID, method, path, body string, args ...any) map[string]any {
		response, _ := s.do(t, call{User: user, Method: method, Path: path, Post: jsonf(body, args...)}).(map[string]any)
		return response
	}
	command := func(user presence.PublicID, fields string, args ...any) {
		s.do(t, call{User: user, Path: "/v1/ws", Post: jsonf(`{"id":"1",`+fields+`}`, args...), Frame: "ok"})
	}
	// secret makes a call that returns a URL, and returns the value in its fragment.
	secret := func(c call) string {
		_, value, _ := strings.Cut(s.do(t, c).(map[string]any)["url"].(string), "=")
		return value
	}
	invite := func(user string) string {
		return secret(call{Path: "/v1/users/" + user + "/invites", Post: jsonf("{}")})
	}

	for _, user := range append(users, "gina") {
		send("", "PUT", fmt.Sprint("/v1/users/", user), `{"name":"%s Ä.","color":"#3b62c4"}`, user)
	}
	for _, pair := range []string{"alice/friends/bob", "alice/friends/carol", "alice/friends/dave", "bob/friends/hugo", "bob/friends/gina"} {
		send("", "PUT", "/v1/users/"+pair, "")
	}
	command("alice", `"type":"share","user":"dave","mode":"area","until":%d,"then":"exact"`, ago(-24*time.Hour))
	command("alice", `"type":"friend","op":"block","user":"erin"`)
	command("frank", `"type":"friend","op":"request","user":"alice"`)
	send("alice", "PUT", "/v1/rooms/walk", `{"name":"Walk","capacity":9,"open":true}`)
	command("bob", `"type":"room","op":"join","room":"walk"`)
	command("alice", `"type":"room","op":"pin","room":"walk","key":"meet","lat":47.15,"lng":9.53,"name":"Bridge"`)
	keys.browser = send("", "POST", "/v1/signin/redeem", `{"invite":%q,"device":"browser"}`, invite("alice"))["key"].(string)
	keys.app = send("", "POST", "/v1/users/hugo/devices", `{"device":"pixel"}`)["key"].(string)
	keys.invite, keys.disconnected = invite("carol"), s.token(t, "frank")
	keys.ownInvite = secret(call{Key: keys.browser, Path: "/v1/me/invites", Post: jsonf("{}")})
	keys.memberInvite = secret(call{Key: keys.browser, Path: "/v1/me/invites", Post: jsonf(`{"name":"Kim Ä.","introduce":["bob"]}`)})
	keys.link = secret(call{User: "ivy", Path: "/v1/me/links", Post: jsonf(`{"for_s":86400,"name":"Hike Ä."}`)})
	send("ivy", "PUT", "/v1/me/push", `{"ntfy":%q,"token":"tk_ivy"}`, s.topic)
	send("bob", "PUT", "/v1/me", `{"share_arrivals":true}`)
	s.do(t, call{Key: keys.browser, Path: "/v1/me/introductions", Post: jsonf(`{"a":"bob","b":"carol"}`)})
	s.do(t, call{Key: keys.browser, Path: "/v1/me/introductions", Post: jsonf(`{"a":"carol","b":"dave"}`)})
	send("carol", "DELETE", "/v1/me/introductions/dave", "")                                          // the refusal is stored
	send("hugo", "PUT", "/v1/me/places/work", `{"name":"Work","lat":47.3,"lng":9.52,"radius_m":100}`) // his app gets it once, as a region

	// Each tier of history gets rows. One archived day has a late fix and a pending deletion.
	const day = 24 * time.Hour
	deleted := ago(9 * day)
	for _, user := range []presence.PublicID{"alice", "bob", "gina"} {
		for i, ts := range []int64{ago(10 * day), ago(10*day) + 1000, deleted, deleted + 1000, ago(day)} {
			s.do(t, report(user, "phone", ts, 47.1+float64(i)/1000))
		}
	}
	s.do(t, report("frank", "fast clock", ago(-time.Hour), 47.3))
	send("", "DELETE", "/v1/users/gina", "")
	if s.archive != nil {
		s.run("", "history", "compact")
	}
	s.do(t, report("alice", "phone", deleted+2000, 47.11))
	send("bob", "DELETE", fmt.Sprintf("/v1/history?from=%d&to=%d", deleted, deleted+1), "")

	b := s.browser.Subscription
	s.do(t, call{Key: keys.browser, Method: "PUT", Path: "/v1/me/push", Post: jsonf(`{"endpoint":%q,"keys":{"p256dh":%q,"auth":%q}}`, b.Endpoint, b.P256DH, b.Auth)})
	send("alice", "PUT", "/v1/me/alerts/bob", `{"places":true,"battery":true}`)
	send("alice", "PUT", "/v1/me/alerts/carol", `{"near":true,"silent":true}`)
	send("bob", "PUT", "/v1/me/places/home", `{"name":"Home Ä.","lat":47.14,"lng":9.52,"radius_m":150}`)
	send("bob", "PUT", "/v1/me/places/school", `{"name":"School","lat":47.16,"lng":9.52,"radius_m":200.5}`)
	send("bob", "PUT", "/v1/me/places/school/offers/alice", "")
	send("carol", "PUT", "/v1/me/alerts", `{"near":true,"places":true}`)
	s.do(t, call{User: "carol", Path: "/v1/ws", Post: jsonf(`{"type":"fix","seq":1,"lat":46.5,"lng":9.1,"acc":12}`), Frame: "ack"})
	s.do(t, report("alice", "phone", ago(0), 47.13))
	s.do(t, report("bob", "phone", ago(0), 47.15))
	s.await(call{User: "alice", Path: "/v1/nearby"}, "bob")
	s.do(t, ownTracks(keys.app, 147)) // is dropped
	s.await(ownTracks(keys.app, 47.12), "bob")
	s.do(t, stop("bob", 47.14))
	s.await(call{User: "alice", Path: "/v1/visits"}, "home")
	s.await(call{User: "alice", Path: "/v1/me/arrivals?user=bob"}, "home")
	send("bob", "POST", "/v1/me/sos", `{"on":true}`)
	s.await(call{User: "alice", Path: "/v1/ws", Frame: "sos"}, "lat")
	send("alice", "PUT", "/v1/me/sos/seen/bob", "")
	command("dave", `"type":"share","mode":"none"`)
	s.populateDevices()
	keys.pooled = s.populateGatherings(command)
	admission := secret(call{Path: "/v1/users/nora/invites", Post: jsonf(`{"pools":["expo","club"]}`)})
	keys.attendee = send("", "POST", "/v1/signin/redeem", `{"invite":%q,"device":"browser"}`, admission)["key"].(string)
	s.populateGreetings()
	s.populateInviters(command)
	s.awaitNoticedErasures()
	s.populateWaitingSOS()
	keys.endings = s.populateEndings(command)
	send("", "PUT", "/v1/users/dave/suspension", "")
	send("", "POST", "/v1/users/frank/disconnect", "")
	return keys
}

// populateDevices has Mia leave her tablet at home.
func (s *site) populateDevices() {
	s.do(s.t, sighting("tablet", ago(30*time.Second), 45, 0))
	s.do(s.t, sighting("phone", ago(25*time.Second), 45, 0))
	s.do(s.t, sighting("phone", ago(0), 45.01, 40))
	s.await(call{User: "mia", Path: "/v1/ws", Frame: "self"}, "45.01")
}

// populateActors removes one of the program's scooters, and erases Zeno, whom another scooter
// and the actor of a room then fail to remove.
func (s *site) populateActors() {
	s.await(call{Path: "/v1/actors/list", Post: jsonf("{}")}, "s-17", "s-18", "s-19")
	s.do(s.t, call{Path: "/v1/actors/remove", Post: jsonf(`{"kind":"scooter","key":"s-18"}`)})
	s.do(s.t, call{Method: "PUT", Path: "/v1/users/nora", Post: jsonf(`{"name":"Nora Ä."}`)})
	s.do(s.t, call{Method: "PUT", Path: "/v1/rooms/taxi", Post: jsonf(`{"owner":"nora","kind":"meter","keep":true,"open":true}`)})
	s.do(s.t, call{User: "zeno", Path: "/v1/ws", Post: jsonf(`{"type":"room","op":"join","room":"taxi"}`), Frame: "room"})
	s.awaitRow("room_actor WHERE state IS NOT NULL")
	s.do(s.t, call{Method: "DELETE", Path: "/v1/users/zeno"})
}

// awaitNoticedErasures waits until a node has found that Zeno's erasure is pending.
func (s *site) awaitNoticedErasures() {
	s.awaitRow("durable_user WHERE noticed <> 0")
	s.awaitRow("room_erased WHERE noticed <> 0")
}

// populateInviters adds a private room with Uma's last position. She has invited Vic and Xena,
// Vic has invited Wes, and she has then blocked Vic.
func (s *site) populateInviters(command func(user presence.PublicID, fields string, args ...any)) {
	command("uma", `"type":"room","op":"create","room":"tour","open":false,"keep":true`)
	for _, pair := range [][2]presence.PublicID{{"uma", "vic"}, {"uma", "xena"}, {"vic", "wes"}} {
		created := s.do(s.t, call{User: pair[0], Path: "/v1/rooms/tour/invites", Post: jsonf(`{"role":"member"}`)})
		command(pair[1], `"type":"room","op":"join","room":"tour","invite":%q`, created.(map[string]any)["invite"])
	}
	s.do(s.t, call{User: "uma", Path: "/v1/ws", Post: jsonf(`{"type":"fix","seq":1,"lat":43.3,"lng":9.3,"acc":12}`), Frame: "ack"})
	command("uma", `"type":"friend","op":"block","user":"vic"`)
}

// populateWaitingSOS has Yves call Zoe for help. His latest fix is rough, and waits behind a precise one.
func (s *site) populateWaitingSOS() {
	fix := func(lat float64, accuracy int) call {
		return call{User: "yves", Path: "/v1/fixes", Post: jsonf(`{"device":"phone","fixes":[{"seq":%d,"ts":%[1]d,"lat":%v,"lng":9.5,"acc":%d}]}`, ago(0), lat, accuracy)}
	}
	s.do(s.t, call{User: "yves", Path: "/v1/me"})
	s.do(s.t, call{User: "zoe", Path: "/v1/me"})
	s.do(s.t, call{Method: "PUT", Path: "/v1/users/yves/friends/zoe"})
	s.do(s.t, fix(42.5, 10))
	s.do(s.t, call{User: "yves", Path: "/v1/me/sos", Post: jsonf(`{"on":true}`)})
	s.await(call{User: "zoe", Path: "/v1/ws", Frame: "sos"}, "42.5")
	// An SOS stores a move after a delay, and with it the fix that waits by then.
	s.do(s.t, fix(42.5001, 10))
	s.await(call{User: "zoe", Path: "/v1/ws", Frame: "sos"}, "42.5001")
	s.do(s.t, fix(42.5002, 10))
	s.do(s.t, fix(42.505, 900))
	s.awaitRow("sos WHERE fix LIKE '%Waiting%'")
}

// populateGatherings adds a kept room with a message and Ivy's last position, and her opt-in to a pool.
// Jack has opted out of that pool; the result is his token for it.
func (s *site) populateGatherings(command func(user presence.PublicID, fields string, args ...any)) (pooled string) {
	command("ivy", `"type":"room","op":"create","room":"hike","keep":true,"open":true`)
	command("jack", `"type":"room","op":"join","room":"hike"`)
	s.do(s.t, call{User: "ivy", Path: "/v1/ws", Post: jsonf(`{"type":"room","op":"join","room":"hike"}`), Frame: "room"})
	command("ivy", `"type":"room","op":"send","room":"hike","text":"See you at 9 Ä.","data":{"n":1}`)
	auth, err := node.NewAuth(&s.cfg)
	require.NoError(s.t, err)
	token, err := edge.IssueWithPools(auth, "ivy", time.Hour, time.Now(), []string{"fair"})
	require.NoError(s.t, err)
	s.do(s.t, call{Key: token, Method: "PUT", Path: "/v1/me/strangers", Post: jsonf(`{"for_s":86400,"pool":"fair","linger":true,"name":"Ivy","card":{"a":1}}`)})
	s.do(s.t, call{User: "ivy", Path: "/v1/ws", Post: jsonf(`{"type":"fix","seq":1,"lat":46.2,"lng":9.3,"acc":12}`), Frame: "ack"})

	pooled, err = edge.IssueWithPools(auth, "jack", time.Hour, time.Now(), []string{"fair"})
	require.NoError(s.t, err)
	s.do(s.t, call{Key: pooled, Method: "PUT", Path: "/v1/me/strangers", Post: jsonf(`{"for_s":3600,"pool":"fair","name":"Jack","card":{"b":2}}`)})
	s.do(s.t, call{Key: pooled, Method: "DELETE", Path: "/v1/me/strangers"})
	return pooled
}

// populateGreetings adds the people of a pool. Nora has a conversation with Otto and a match with Pia,
// has declined Rosa's greeting, and has reported Sven twice. Tara has opted out after greeting her.
func (s *site) populateGreetings() {
	auth, err := node.NewAuth(&s.cfg)
	require.NoError(s.t, err)
	for _, user := range attendees {
		token, err := edge.IssueWithPools(auth, user, time.Hour, time.Now(), []string{"expo"})
		require.NoError(s.t, err)
		s.do(s.t, report(user, "phone", ago(0), 44.5))
		// Only a second opt-in has a number other than 0.
		s.do(s.t, call{Key: token, Method: "PUT", Path: "/v1/me/strangers", Post: jsonf(`{"for_s":3600,"pool":"expo"}`)})
		s.do(s.t, call{Key: token, Method: "DELETE", Path: "/v1/me/strangers"})
		s.do(s.t, call{Key: token, Method: "PUT", Path: "/v1/me/strangers", Post: jsonf(`{"for_s":86400,"pool":"expo","name":"Alias %s","card":{"of":%[1]q}}`, user)})
	}
	// find returns the id under which a list of the user has another attendee.
	find := func(user presence.PublicID, path, list string, other presence.PublicID) (id any) {
		alias := fmt.Sprint("Alias ", other)
		for _, entry := range s.await(call{User: user, Path: path}, alias).(map[string]any)[list].([]any) {
			if entry := entry.(map[string]any); entry["name"] == alias {
				id = entry["id"]
			}
		}
		return id
	}
	listed := find("nora", "/v1/strangers", "near", "sven") // only a report under another id is merged
	received := map[presence.PublicID]any{}
	for _, user := range attendees[1:] {
		path := fmt.Sprint("/v1/strangers/", find(user, "/v1/strangers", "near", "nora"), "/greet")
		s.do(s.t, call{User: user, Path: path, Post: jsonf(`{"text":"Hello from %s Ä."}`, user)})
		received[user] = find("nora", "/v1/me/greetings", "greetings", user)
	}
	s.do(s.t, call{User: "nora", Path: fmt.Sprint("/v1/me/greetings/", received["otto"], "/reply"), Post: jsonf(`{"text":"Hall B","key":"k1"}`)})
	s.do(s.t, call{User: "nora", Path: fmt.Sprint("/v1/strangers/", received["pia"], "/greet"), Post: jsonf(`{"text":"Gladly"}`)})
	s.do(s.t, call{User: "nora", Method: "DELETE", Path: fmt.Sprint("/v1/me/greetings/", received["rosa"])})
	s.do(s.t, call{User: "nora", Path: fmt.Sprint("/v1/strangers/", received["sven"], "/report"), Post: jsonf(`{"reason":"Spam Ä."}`)})
	s.do(s.t, call{User: "nora", Path: fmt.Sprint("/v1/strangers/", listed, "/report"), Post: jsonf(`{"reason":"Rude too"}`)})
	s.closeReport(find("rosa", "/v1/strangers", "near", "otto"))
	s.do(s.t, call{User: "tara", Method: "DELETE", Path: "/v1/me/strangers"})
}

// interview returns the release's responses on the restored data.
func (s *site) interview(keys credentials) (calls []call) {
	defer s.serve()()
	// ask waits for the texts in the response, and records it without the fields in live.
	ask := func(c call, live string, texts ...string) {
		if c.Poll = len(texts) > 0; c.Poll {
			c.Body = s.await(c, texts...)
		} else {
			c.Body = s.do(s.t, c)
		}
		omit(c.Body, strings.Fields(live)...)
		calls = append(calls, c)
	}
	const live = "state connected last_seen peers message"
	for _, user := range users {
		for _, path := range []string{"", "/friends", "/history?limit=20", "/devices"} {
			ask(call{Path: fmt.Sprint("/v1/users/", user, path)}, live)
		}
	}
	ask(call{Path: "/v1/users"}, live)
	ask(call{Path: "/v1/users/gina", Status: http.StatusNotFound}, live)
	ask(call{User: "dave", Path: "/v1/me", Status: http.StatusForbidden}, live)
	ask(call{Key: keys.disconnected, Path: "/v1/me", Status: http.StatusUnauthorized}, live)
	for _, invite := range []string{keys.invite, keys.ownInvite, keys.memberInvite} {
		ask(call{Path: "/v1/signin/preview", Post: jsonf(`{"invite":%q}`, invite)}, "")
	}
	ask(call{Key: keys.browser, Path: "/v1/me"}, live+" devices")
	for _, user := range users[:3] {
		for _, path := range []string{"/v1/rooms", "/v1/me/places", "/v1/me/alerts", "/v1/me/introductions"} {
			ask(call{User: user, Path: path}, live)
		}
	}
	ask(call{User: "alice", Path: "/v1/visits"}, "", "home")
	ask(call{User: "alice", Path: "/v1/ws", Frame: "sos"}, "", "lat")
	ask(call{User: "alice", Path: "/v1/ws", Post: jsonf(`{"type":"far","on":true}`), Frame: "far"}, "", "offline")
	ask(call{Path: "inbox"}, "", "push place bob home arrived", "push sos bob true", "webhook place.arrived bob home", "webhook user.sos bob true",
		"webhook friend.near alice bob", "webhook friend.near bob alice", "webhook friend.near bob hugo", "webhook friend.near hugo bob",
		"webhook user.sos yves true", "webhook user.sos finn true")
	ask(call{User: "jack", Path: "/v1/ws", Post: jsonf(`{"type":"room","op":"join","room":"hike"}`), Frame: "room"}, "v peers", "See you", "46.2")
	ask(call{User: "ivy", Path: "/v1/strangers"}, "v next status", "fair")
	ask(call{User: "alice", Path: "/v1/me/arrivals?user=bob"}, "", "home")
	ask(call{User: "ivy", Path: "/v1/me/links"}, "")
	ask(call{User: "ivy", Path: "/v1/me/push"}, "host id key")
	ask(call{Invite: keys.link, Path: "/v1/ws", Frame: "room"}, "v state", "46.2")
	for _, user := range attendees {
		ask(call{User: user, Path: "/v1/me/greetings"}, "")
		ask(call{Path: fmt.Sprint("/v1/users/", user, "/friends")}, "state connected last_seen")
	}
	ask(call{Key: keys.attendee, Path: "/v1/me"}, live+" devices")
	ask(call{User: "nora", Path: "/v1/me/strangers/blocks"}, "")
	ask(call{Path: "/v1/reports"}, "", "Spam", "Rude too")
	ask(call{Path: "/v1/actors/list", Post: jsonf("{}")}, "")
	// PostgreSQL's own clock decides which deadlines are overdue, so this omits the scooters.
	ask(call{Path: "/v1/actors/list", Post: jsonf(`{"kind":"meter","overdue":true}`)}, "")
	ask(call{Path: "/v1/actors/show", Post: jsonf(`{"kind":"scooter","key":"s-17 Ä.","state":true}`)}, "")
	ask(call{User: "xena", Path: "/v1/ws", Post: jsonf(`{"type":"room","op":"join","room":"tour"}`), Frame: "room"}, "v peers", "43.3")
	ask(call{User: "wes", Path: "/v1/ws", Post: jsonf(`{"type":"room","op":"join","room":"tour"}`), Frame: "room"}, "v peers", "uma")
	ask(call{User: "zoe", Path: "/v1/ws", Frame: "sos"}, "", "42.505") // a restart ends the wait

	// The stored state also decides what happens next.
	s.askAboutEndings(keys.endings, ask)
	conversations := s.do(s.t, call{User: "otto", Path: "/v1/me/greetings"}).(map[string]any)["greetings"].([]any)
	ask(call{User: "otto", Path: fmt.Sprint("/v1/me/greetings/", conversations[0].(map[string]any)["id"], "/reply"), Post: jsonf(`{"text":"On my way"}`)}, "")
	ask(call{User: "nora", Path: "/v1/me/greetings"}, "ts expires", "On my way")
	ask(call{User: "pia", Method: "DELETE", Path: "/v1/me/strangers"}, "")
	ask(call{Path: "/v1/users/pia/friends"}, live+" then", "none") // the share of her match has ended with the opt-in
	ask(call{Key: keys.pooled, Method: "PUT", Path: "/v1/me/strangers", Post: jsonf(`{"for_s":3600}`)}, "until")
	ask(call{Key: keys.pooled, Path: "/v1/strangers"}, "v next status until", "fair")
	ask(call{User: "ivy", Method: "POST", Path: "/v1/me/push/test"}, "")
	ask(call{User: "hugo", Path: "/v1/nearby"}, live, "bob")
	ask(ownTracks(keys.app, 47.12), "")
	ask(sighting("tablet", ago(0), 45, 0), "")
	ask(call{User: "mia", Path: "/v1/ws", Frame: "self"}, live, "phone", "45.01")
	ask(stop("bob", 47.16), "")
	ask(call{User: "bob", Path: "/v1/me/sos", Post: jsonf(`{"on":false}`)}, "")
	ask(call{Path: "inbox"}, "id ts timestamp n", "push place bob home left", "push place bob school arrived", "push sos bob false",
		"webhook place.left bob home", "webhook place.arrived bob school", "webhook user.sos bob false", "tk_ivy")
	return calls
}
