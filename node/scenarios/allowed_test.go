package scenarios

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/sqlmeter"
	"github.com/kith-nearby/kith/node/nodetest"
)

// allowance is an entry of an `allowed` frame.
type allowance struct {
	User, Room, Link string
	Mode, Then       string
	Until            int64
	Match            bool
}

type allowedFrame struct {
	More                     bool
	Friends                  allowance
	Exceptions, Rooms, Links []allowance
	Position                 struct {
		State, Device string
		ThisDevice    bool `json:"this_device"`
	}
}

// allowedClient is a connection that has asked for `allowed` frames.
type allowedClient struct {
	*rawClient
	tw     *town
	newest allowedFrame
	frames int // without those that have `more`
}

func (tw *town) watchAllowed(user, device string) *allowedClient {
	return tw.watchAllowedWith(msg{"token": tw.token(user), "device": device})
}

func (tw *town) watchAllowedWith(connect msg) *allowedClient {
	connect["allowed"] = true
	return &allowedClient{rawClient: tw.anonymous().connectWith(connect), tw: tw}
}

// settled lets every node apply the change log, and returns the newest frame. No two frames in a row may be equal.
func (c *allowedClient) settled() allowedFrame {
	c.t.Helper()
	c.tw.syncChanges()
	c.tw.wait(100 * time.Millisecond)
	c.request(msg{"type": "view", "on": true}) // moves the frames before its answer to seen
	var earlier []allowance
	for _, m := range c.seen {
		require.NotEqual(c.t, "self", m["type"])
		if m["type"] != "allowed" {
			continue
		}
		frame := decodeAs[allowedFrame](c.t, encodedFrame(c.t, m))
		if earlier = append(earlier, frame.Exceptions...); frame.More {
			continue
		}
		frame.Exceptions, earlier = earlier, nil
		require.NotEqual(c.t, c.newest, frame, "the same frame twice")
		c.newest = frame
		c.frames++
	}
	c.seen = nil
	return c.newest
}

func encodedFrame(t *testing.T, m msg) string {
	text, err := json.Marshal(m)
	require.NoError(t, err)
	return string(text)
}

func (c *allowedClient) state() string { return c.settled().Position.State }

func (c *allowedClient) share(fields msg) {
	c.t.Helper()
	fields["type"] = "share"
	require.Equal(c.t, "ok", c.request(fields)["type"])
}

func inMinutes(n int) int64 { return time.Now().Add(time.Duration(n) * time.Minute).UnixMilli() }

func TestAllowed_CombinesSharesAndFollowsTheirEnds(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob", "cat")
		ann := tw.watchAllowed("ann", "phone")
		ann.await("allowed", nil)
		require.JSONEq(t, `{"type":"allowed","friends":{"mode":"exact"},"exceptions":[],"rooms":[],"links":[],"position":{"state":"none"}}`, ann.last)

		laptop := &allowedClient{rawClient: tw.as("ann", anyNode).connect("laptop"), tw: tw}
		first, second := inMinutes(1), inMinutes(2)
		laptop.share(msg{"mode": "exact", "until": second, "then": "area"})
		laptop.share(msg{"user": "bob", "mode": "none", "until": first, "then": "exact"})
		laptop.share(msg{"user": "cat", "mode": "area"})
		got := ann.settled()
		require.Equal(t, allowance{Mode: "exact", Until: second, Then: "area"}, got.Friends)
		require.Equal(t, []allowance{{User: "bob", Mode: "none", Until: first, Then: "exact"}, {User: "cat", Mode: "area"}}, got.Exceptions)

		tw.wait(time.Until(time.UnixMilli(first)))
		require.Equal(t, []allowance{{User: "cat", Mode: "area"}}, ann.settled().Exceptions)
		tw.wait(time.Until(time.UnixMilli(second)))
		got = ann.settled()
		require.Equal(t, allowance{Mode: "area"}, got.Friends)
		require.Empty(t, got.Exceptions)

		laptop.share(msg{"user": "cat", "mode": "none"})
		require.Len(t, ann.settled().Exceptions, 1)
		tw.holder(nodetest.Key, anyNode).ok(http.MethodDelete, "/v1/users/ann/friends/cat", nil)
		require.Empty(t, ann.settled().Exceptions)
		laptop.share(msg{"user": "bob", "mode": "none"})
		require.Len(t, ann.settled().Exceptions, 1)
		tw.holder(nodetest.Key, anyNode).ok(http.MethodDelete, "/v1/users/bob", nil)
		require.Empty(t, ann.settled().Exceptions)

		laptop.settled()
		require.Zero(t, laptop.frames, "it has not asked")
	})
}

func TestAllowed_ListsRoomsAndLinks(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		ann, bob, end := tw.watchAllowed("ann", "phone"), tw.user("bob"), inMinutes(3)
		bob.do("create", msg{"room": "ride", "open": true, "until": end})
		ann.do("join", msg{"room": "ride"})
		require.Equal(t, []allowance{{Room: "ride", Mode: "exact", Until: end, Then: "none"}}, ann.settled().Rooms)

		end = inMinutes(2)
		tw.as("bob", anyNode).ok(http.MethodPut, "/v1/rooms/ride", msg{"until": end})
		require.Equal(t, end, ann.settled().Rooms[0].Until)

		guest := tw.watchAllowedWith(msg{"invite": bob.do("invite", msg{"room": "ride"})["invite"], "name": "Gus"})
		guest.at(0)
		got := guest.settled()
		require.Equal(t, allowance{Mode: "none"}, got.Friends)
		require.Equal(t, []allowance{{Room: "ride", Mode: "exact", Until: end, Then: "none"}}, got.Rooms)
		require.Equal(t, "current", got.Position.State)
		guest.do("position", msg{"room": "ride", "on": false})
		require.Equal(t, []allowance{{Room: "ride", Mode: "none"}}, guest.settled().Rooms)
		guest.at(10)
		tw.wait(2 * time.Second)
		guest.do("position", msg{"room": "ride", "on": true})
		require.Equal(t, "withheld", guest.state())

		link := tw.as("ann", anyNode).createLink(msg{"for_s": 600})
		ann.share(msg{"mode": "area"})
		ann.do("position", msg{"room": "ride", "on": false})
		got = ann.settled()
		require.Equal(t, []allowance{{Room: "ride", Mode: "none"}}, got.Rooms)
		require.Equal(t, []allowance{{Link: link.ID, Mode: "area", Until: link.Until, Then: "none"}}, got.Links)

		viewer := tw.watchAllowedWith(msg{"invite": link.secret})
		viewer.settled()
		require.Zero(t, viewer.frames)
		tw.as("ann", anyNode).ok(http.MethodDelete, "/v1/me/links/"+link.ID, nil)
		require.Empty(t, ann.settled().Links)

		tw.wait(time.Until(time.UnixMilli(end)))
		require.Empty(t, ann.settled().Rooms)

		for _, ending := range []func(){
			func() { bob.do("kick", msg{"room": "walk", "user": "ann"}) },
			func() { ann.do("leave", msg{"room": "walk"}) },
			func() { bob.do("close", msg{"room": "walk"}) },
		} {
			tw.as("bob", anyNode).ok(http.MethodPut, "/v1/rooms/walk", msg{})
			ann.do("join", msg{"invite": bob.do("invite", msg{"room": "walk"})["invite"]})
			require.Len(t, ann.settled().Rooms, 1)
			ending()
			require.Empty(t, ann.settled().Rooms)
		}
		tw.holder(nodetest.Key, anyNode).ok(http.MethodPut, "/v1/rooms/hers", msg{"owner": "ann"})
		require.Len(t, ann.settled().Rooms, 1)
	})
}

func TestAllowed_SaysWhetherThePositionArrives(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		ann := tw.watchAllowed("ann", "phone")
		ann.send(msg{"type": "fix", "seq": 1, "lat": 52.5, "lng": 13.4, "acc": 5000})
		require.Equal(t, "current", ann.state(), "friends get an approximate location too")
		ann.at(0)
		got := ann.settled().Position
		require.Equal(t, "current phone true", fmt.Sprint(got.State, " ", got.Device, " ", got.ThisDevice))
		require.False(t, tw.watchAllowed("ann", "laptop").settled().Position.ThisDevice)

		ann.share(msg{"user": "bob", "mode": "none"})
		tw.wait(2 * time.Second)
		ann.at(10)
		require.Equal(t, "current", ann.state())
		frames := ann.frames
		ann.share(msg{"user": "bob", "mode": "exact"})
		require.Equal(t, "withheld", ann.state(), "although bob is offline")
		require.Equal(t, frames+1, ann.frames, "no frame may say current in between")
		tw.wait(2 * time.Second)
		ann.at(20)
		require.Equal(t, "current", ann.state())

		tw.wait(tw.cfg.Presence.StaleAfter)
		require.Equal(t, "stale", ann.state())
		ann.send(msg{"type": "still"})
		require.Equal(t, "current", ann.state())

		ann.share(msg{"mode": "area"})
		tw.wait(tw.cfg.Presence.StaleAfter + 2*areaTick)
		ann.at(30)
		require.Equal(t, "withheld", ann.state(), "the area changes only at a tick")
		tw.wait(areaTick)
		require.Equal(t, "current", ann.state())
	})
}

func TestAllowed_AnAreaFromAnEarlierAreaShareReturnsAfterAShortHide(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		ann := tw.watchAllowed("ann", "phone")
		tw.user("bob").at(50)
		share := func(choice msg) {
			ann.share(choice)
			tw.wait(3 * time.Second)
		}
		share(msg{"mode": "area"})
		ann.at(0)
		tw.wait(areaTick + time.Minute)
		share(msg{"user": "bob", "mode": "area"})
		share(msg{"mode": "exact"})
		ann.at(10)
		tw.wait(3 * time.Second)
		share(msg{"mode": "none"})
		share(msg{"mode": "exact"})
		require.Equal(t, "current", ann.state())
		require.Equal(t, "area", tw.as("bob", anyNode).near()["ann"].Precision)
	})
}

func TestAllowed_SplitsManyExceptions(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		ann := tw.watchAllowed("ann", "phone")
		const friends = 201
		for i := range friends {
			friend := fmt.Sprint("friend", i)
			tw.befriend("ann", friend)
			ann.share(msg{"user": friend, "mode": "area"})
			tw.wait(time.Second)
		}
		require.Len(t, ann.settled().Exceptions, friends)
		laptop := tw.watchAllowed("ann", "laptop")
		tw.wait(time.Second)
		require.Len(t, laptop.all("allowed"), 3)
		require.Equal(t, ann.newest, laptop.settled())
	})
}

func TestAllowed_ListsMatchesWhileTheyGetAnything(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "kim max cy")
		kim := tw.watchAllowed("kim", "tablet")
		q.matchKimAndMax()
		require.Equal(t, []allowance{{User: "max", Mode: "area", Until: q.kimsShare().Until, Then: "none", Match: true}}, kim.settled().Exceptions)
		kim.share(msg{"user": "max", "mode": "exact"})
		require.Equal(t, []allowance{{User: "max", Mode: "exact", Match: true}}, kim.settled().Exceptions)
		kim.share(msg{"mode": "none"})
		require.Empty(t, kim.settled().Exceptions)
	})
}

func TestAllowed_IsWithheldWhileAHideCannotBeStored(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		ann := tw.watchAllowed("ann", "phone")
		ann.at(0)
		require.Equal(t, "current", ann.state())
		free := tw.refuseChoices()
		require.Equal(t, "error", ann.request(msg{"type": "share", "mode": "none"})["type"])
		ann.at(10)
		got := ann.settled()
		require.Equal(t, "exact withheld", got.Friends.Mode+" "+got.Position.State)
		free()
		tw.wait(10 * time.Second)
		require.Equal(t, "none", ann.settled().Friends.Mode)
	})
}

func TestAllowed_CostsOneStatementPerChange(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		db := sqlmeter.Watch(t, filepath.Join(tw.cfg.Node.Data, "kith.db"))
		tw.start().befriend("ann", "bob", "cat")
		// The lowest of three counts leaves out periodic work.
		statements := func(do func(round int)) int64 {
			var counts [3]int64
			for round := range counts {
				tw.wait(2 * time.Second)
				before := db.Statements.Load()
				do(round)
				tw.wait(time.Second)
				counts[round] = db.Statements.Load() - before
			}
			return slices.Min(counts[:])
		}
		ann, bob := tw.watchAllowed("ann", "phone"), tw.user("bob")
		tw.user("cat")
		require.Zero(t, statements(func(round int) { tw.as("cat", anyNode).connect(fmt.Sprint("plain", round)) }))
		require.EqualValues(t, 1, statements(func(round int) { tw.watchAllowed("cat", fmt.Sprint("asking", round)) }))

		share := func(s *rawClient) func(int) {
			return func(round int) { s.request(msg{"type": "share", "mode": "exact", "until": inMinutes(60 + round)}) }
		}
		require.Equal(t, statements(share(bob))+1, statements(share(ann.rawClient)))

		ann.at(0).do("create", msg{"room": "hers"})
		bob.at(0).do("create", msg{"room": "his"})
		ann.settled()
		frames := ann.frames
		fix := func(s *rawClient) func(int) { return func(round int) { s.at(float64(round)) } }
		require.Equal(t, statements(fix(bob)), statements(fix(ann.rawClient)))
		pin := func(s *rawClient, room string) func(int) {
			return func(int) { s.do("pin", msg{"room": room, "key": "door", "lat": 52.5, "lng": 13.4}) }
		}
		require.Equal(t, statements(pin(bob, "his")), statements(pin(ann.rawClient, "hers")))
		ann.settled()
		require.Equal(t, frames, ann.frames)
	})
}
