package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"
)

// optIn lists users as strangers, each under the alias "A USER".
func (n *node) optIn(users ...string) {
	n.t.Helper()
	for _, user := range users {
		n.report(user, fix{Lat: homeLat, Lng: homeLng, Seq: 1})
		n.as(user, http.MethodPut, "/v1/me/strangers", map[string]any{"name": "A " + user, "linger": true})
	}
}

// strangerID waits until a viewer's list has a user of optIn.
func (n *node) strangerID(viewer, user string) string {
	n.t.Helper()
	return n.idOfAlias(viewer, "A "+user)
}

func (n *node) idOfAlias(viewer, alias string) (id string) {
	n.t.Helper()
	require.Eventually(n.t, func() bool {
		var list struct{ Near []struct{ ID, Name string } }
		require.NoError(n.t, json.Unmarshal(n.as(viewer, http.MethodGet, "/v1/strangers", nil), &list))
		for _, s := range list.Near {
			if s.Name == alias {
				id = s.ID
			}
		}
		return id != ""
	}, patience, 10*poll)
	return id
}

// awaitShare waits for the stored share of a user with a friend. An end is given as ", ends with the opt-in", ", ends earlier" or ", ends later".
func (n *node) awaitShare(user, friend, want string) {
	n.t.Helper()
	var got string
	for began := time.Now(); got != want; <-time.After(10 * poll) {
		require.Less(n.t, time.Since(began), patience, "the share is %q, not %q", got, want)
		var optIn struct{ Until int64 }
		var me struct {
			Friends []struct {
				User  string
				Share struct {
					Mode, Then string
					Until      int64
				}
			}
		}
		require.NoError(n.t, json.Unmarshal(n.as(user, http.MethodGet, "/v1/strangers", nil), &optIn))
		require.NoError(n.t, json.Unmarshal(n.as(user, http.MethodGet, "/v1/me", nil), &me))
		for _, f := range me.Friends {
			if f.User != friend {
				continue
			}
			switch got = f.Share.Mode; {
			case f.Share.Until == 0:
			case f.Share.Then != "none":
				got += ", then " + f.Share.Then
			case f.Share.Until == optIn.Until:
				got += ", ends with the opt-in"
			case f.Share.Until < optIn.Until:
				got += ", ends earlier"
			default:
				got += ", ends later"
			}
		}
	}
}

// shareAs taps a mode in the open row of a friend, and waits until the page shows it.
func (tb *tab) shareAs(mode string) {
	tb.t.Helper()
	tb.click(`.row.open .sharing input[value="` + mode + `"]`)
	tb.has(".row.open .match", map[string]string{"exact": "your exact location", "area": "your area", "none": "no location"}[mode])
}

func TestMatch_ASharePickedDuringDiscoverEndsWithIt(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2", "presence.far=true", "presence.last_known=24h")
	n.optIn("kim", "lee", "max")
	for _, user := range []string{"lee", "max"} {
		n.as(user, http.MethodPost, "/v1/strangers/"+n.strangerID(user, "kim")+"/greet", nil)
		n.as("kim", http.MethodPost, "/v1/strangers/"+n.strangerID("kim", user)+"/greet", nil)
	}
	first, second := openBrowser(t, n.url).signIn(n.url, "kim", phone), openBrowser(t, n.url).signIn(n.url, "kim", phone)
	renew := func(hours int) {
		before := eval[string](second, `document.querySelector("#strangers-on").textContent`)
		n.as("kim", http.MethodPut, "/v1/me/strangers", map[string]any{"for_s": hours * 3600})
		second.until("has the renewal", `document.querySelector("#strangers-on").textContent !== `+quote(before))
	}
	for _, tb := range []*tab{first, second} {
		tb.expand(".row[data-user]", "lee")
		tb.has(".match", "or until you stop Discover")
	}

	renew(4)
	second.until("has the moved end", `document.querySelector("#strangers-on").textContent.includes(document.querySelector(".how-long option").textContent.slice(6))`)
	second.shareAs("exact")
	n.awaitShare("kim", "lee", "exact, ends with the opt-in")
	first.has(".match", "your exact location until")
	first.has(".match", "or until you stop Discover")
	first.review("match-exact")

	renew(8)
	n.awaitShare("kim", "lee", "exact, ends earlier")
	second.shareAs("area")
	n.awaitShare("kim", "lee", "area, ends earlier")
	second.has(".match", "or until you stop Discover")

	// A share that begins again takes its end from the opt-in.
	second.shareAs("none")
	second.choose(".row.open .how-long", "0")
	n.awaitShare("kim", "lee", "none")
	first.has(".row.open .how-long option", "Until I change it")
	first.shareAs("exact")
	n.awaitShare("kim", "lee", "exact, ends with the opt-in")

	// Eight hours from now is a little later than the end of the opt-in.
	first.choose(".row.open .how-long", "900000")
	n.awaitShare("kim", "lee", "exact, ends earlier")
	first.choose(".row.open .how-long", "28800000")
	n.awaitShare("kim", "lee", "exact, ends with the opt-in")

	first.expand(".row[data-user]", "max")
	first.button("Keep sharing")
	first.has(".match", "even if you stop Discover")
	n.awaitShare("kim", "max", "area")

	// The device that stops asks about the lasting share, and the other one tells of it.
	first.click("#strangers-on button")
	first.has("dialog[open]", "You also share your location with max.")
	first.click("#leave-keep")
	n.awaitShare("kim", "lee", "none")
	second.has("#matches-on", "you still share your location with max.")
	n.awaitShare("kim", "max", "area")
	second.review("match-lasting")
	second.tabTo("#matches-end")
	second.press(kb.Enter, 1)
	n.awaitShare("kim", "max", "none")
	first.lacks("#matches-on")
	second.lacks("#matches-on")
}

func TestMatch_StopEndsTheShareOfADeletedConversation(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2")
	n.optIn("kim", "lee")
	n.as("lee", http.MethodPost, "/v1/strangers/"+n.strangerID("lee", "kim")+"/greet", nil)
	var list struct{ Greetings []struct{ ID string } }
	require.NoError(t, json.Unmarshal(n.as("kim", http.MethodGet, "/v1/me/greetings", nil), &list))
	n.as("kim", http.MethodPut, "/v1/me/friends/"+list.Greetings[0].ID, nil)
	n.as("kim", http.MethodDelete, "/v1/me/greetings/"+list.Greetings[0].ID, nil)

	tb := openBrowser(t, n.url).signIn(n.url, "kim", phone)
	tb.expand(".row[data-user]", "lee")
	tb.button("Keep sharing")
	tb.has(".match", "even if you stop Discover")
	tb.click("#strangers-on button")
	tb.has("dialog[open]", "You also share your location with lee.")
	tb.click("dialog .danger")
	n.awaitShare("kim", "lee", "none")
}

func TestMatch_AGreetingOfAnEarlierOptInPromisesNoArea(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2")
	n.optIn("kim", "lee")
	n.as("lee", http.MethodPost, "/v1/strangers/"+n.strangerID("lee", "kim")+"/greet", nil)
	tb := openBrowser(t, n.url).discover(token("kim", time.Hour))
	terms := func(words string) {
		tb.talkTo(".greeting", "A lee")
		tb.has("#conversation", words)
	}
	terms("until you stop Discover")
	tb.back()
	tb.click("#strangers-on button")
	terms("while Discover is off")
	tb.back()
	tb.submit("#strangers-name", "Owl")
	terms("from an earlier use of Discover")
	tb.click("#conversation .accept")
	tb.has(".match", "You share no location")
	tb.review("match-earlier")
	tb.button("Share my area")
	n.awaitShare("kim", "lee", "area, ends with the opt-in")
}

// farView returns the friends, near, far and last known, that a new device of a user is shown.
func (n *node) farView(user string) (frames string) {
	n.t.Helper()
	// Last known positions are read from the database, and may follow the first list.
	n.exchange(user, `{"type":"far","on":true}`, `"type":"far"`, time.Second, func(frame string) {
		if strings.Contains(frame, `"type":"far"`) || strings.Contains(frame, `"type":"friends"`) {
			frames += frame
		}
	})
	return frames
}

// exchange sends a frame on a new socket of a user. It passes on what arrives, until a time after the first frame that contains answer.
func (n *node) exchange(user, frame, answer string, linger time.Duration, received func(frame string)) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), patience)
	defer cancel()
	socket, _, err := websocket.Dial(ctx, n.url+"/v1/ws", nil)
	require.NoError(n.t, err)
	defer socket.CloseNow()
	socket.SetReadLimit(1 << 20) // the state of a full room
	require.NoError(n.t, socket.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"type":"connect","token":%q,"device":"test"}`, token(user, time.Hour))))
	for answered := false; ; {
		_, data, err := socket.Read(ctx)
		if answered && ctx.Err() != nil {
			return
		}
		require.NoError(n.t, err)
		received(string(data))
		if strings.Contains(string(data), `"type":"connected"`) {
			require.NoError(n.t, socket.Write(ctx, websocket.MessageText, []byte(frame)))
		} else if !answered && strings.Contains(string(data), answer) {
			answered = true
			time.AfterFunc(linger, cancel)
		}
	}
}

// The demo keeps no last known positions by default, so the test turns them on.
func TestDev_StopEndsAnExactShareWithTheStranger(t *testing.T) {
	t.Parallel()
	const stranger, alice = "noor", `"user":"alice"`
	n := &node{t: t, url: dev(t, "--set", "auth.hs256_secret="+secret, "--set", "auth.api_keys="+apiKey, "--people", "20",
		"--set", "strangers.tick=1s", "--set", "strangers.min_people=2", "--set", "presence.last_known=24h", "--set", "presence.offline_grace=1s")}
	nearby := func() string { return string(n.as(stranger, http.MethodGet, "/v1/nearby", nil)) }
	n.befriend("alice", "witness")
	n.report("witness", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	tb := openBrowser(t, n.url).open(n.url+"/#user=alice", phone)
	tb.is("Alice")
	tb.click("#tab-discover")
	tb.submit("#strangers-name", "Heron")
	tb.talkTo(".greeting", "Curious Magpie")
	tb.click("#conversation .accept")
	tb.has(".match", "or until you stop Discover")
	tb.click("#tab-people")
	tb.expand(".row[data-user]", "Noor")
	tb.shareAs("exact")
	require.Eventually(t, func() bool {
		return strings.Contains(nearby(), alice) && strings.Contains(nearby(), `"precision":"exact"`)
	}, patience, 10*poll, "the stranger sees her exactly")

	tb.click("#strangers-on button")
	tb.lacks("#strangers-on")
	require.Eventually(t, func() bool { return !strings.Contains(nearby(), alice) }, 30*time.Second, 10*poll, "the stranger still sees her")
	require.NotContains(t, n.farView(stranger), alice)
	tb.has(".match", "You share no location")

	require.NoError(t, chromedp.Cancel(tb.ctx))
	n.call(http.MethodPost, "/v1/users/alice/disconnect", apiKey, nil) // the sample track has opened a session over HTTP
	require.Eventually(t, func() bool {
		return strings.Contains(string(n.call(http.MethodPost, "/v1/presence", apiKey, map[string]any{"users": []string{"alice"}})), `"offline"`)
	}, patience, 10*poll)
	for began := time.Now(); !strings.Contains(n.farView("witness"), alice); {
		require.Less(t, time.Since(began), patience, "an ordinary friend keeps her last position")
	}
	require.NotContains(t, n.farView(stranger), alice)
	require.NotContains(t, nearby(), alice)
}
