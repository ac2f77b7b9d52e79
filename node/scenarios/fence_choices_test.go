package scenarios

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// stall holds the accounts lock while it runs do, and then lets the waiting calls finish.
func (tw *town) stall(do func()) {
	release := make(chan struct{})
	ctx := fence.New(time.Second, time.Now).Command(tw.t.Context(), 0, func() bool {
		<-release
		return true
	})
	var holder sync.WaitGroup
	defer tw.wait(time.Second)
	defer holder.Wait()
	defer close(release)
	holder.Go(func() { _ = tw.node.Store.RevokeInvites(ctx, "none", 0, 0) })
	tw.wait(time.Millisecond)
	do()
}

// abandon sends a whole POST, and closes the connection after a while.
func (c *caller) abandon(after time.Duration, path, body string) {
	t := c.tw.t
	conn, err := c.tw.dial(t.Context(), "tcp", strings.TrimPrefix(c.url, "http://"))
	require.NoError(t, err)
	defer conn.Close()
	_, err = fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: kith\r\nContent-Length: %d\r\nAuthorization: Bearer %s\r\n\r\n%s", path, len(body), c.token, body)
	require.NoError(t, err)
	if after > 0 {
		c.tw.wait(after)
	}
}

func (c *caller) newAppKey() string {
	return decodeAs[struct{ Key string }](c.tw.t, c.ok(http.MethodPost, "/v1/me/devices", msg{"device": "app"})).Key
}

func (tw *town) hasSOS(user string) bool {
	all, err := tw.node.Store.ActiveSOS(tw.t.Context(), tw.id(user), 1)
	require.NoError(tw.t, err)
	return slices.ContainsFunc(all, func(a model.Alert) bool { return string(a.User) == user })
}

func TestLateSOS_StartsAfterItsClientHasGone(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ana", "ben")
		tw.as("ana", 0).connect("phone")
		ana := tw.as("ana", len(tw.slots)-1)
		for path, body := range map[string]string{
			"/v1/me/sos":             `{"on":true}`,
			"/in/" + ana.newAppKey(): "id=1&lat=60.25&lon=13.4&alarm=sos",
		} {
			ana.abandon(0, path, body)
			eventually(t, func() bool { return tw.hasSOS("ana") }, body)
			eventually(t, func() bool { return tw.metric("kith_http_busy") == 0 })
			ana.expect(200, "POST /v1/me/sos", `{"on":false}`)
		}
	})
}

func TestLateSOS_StartsButDoesNotEndAfterAStall(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ana", "ben")
		for _, body := range []string{`{"on":true}`, `{"on":false}`} {
			tw.stall(func() {
				tw.as("ana", anyNode).abandon(time.Second, "/v1/me/sos", body)
				tw.wait(time.Second)
			})
			require.True(t, tw.hasSOS("ana"), body)
		}
	})
}

func TestLateSOS_StartsAfterAPauseUnlessItWasEnded(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		pause := tw.pausable()
		tw.start(defaultPause).befriend("ana", "ben", "cy")
		ana, app := tw.as("ana", anyNode), "/in/"+tw.as("ben", anyNode).newAppKey()+"?id=1&lat=60.25&lon=13.4"
		cancelled := tw.as("cy", anyNode).delayed("/v1/me/sos", `{"on":true}`)
		tw.wait(time.Second)
		tw.as("cy", anyNode).expect(200, "POST /v1/me/sos", `{"on":false}`)
		ana.expect(200, "POST /v1/me/sos", `{"on":false}`)

		pause(2 * time.Second)
		require.Equal(t, 409, cancelled())
		require.False(t, tw.hasSOS("cy"))
		ana.expect(200, "POST /v1/me/sos", `{"on":true}`)
		ana.expect(503, "POST /v1/me/sos", `{"on":false}`)
		require.True(t, tw.hasSOS("ana"))

		_, answer := tw.call(http.MethodPost, app, "", nil)
		require.Contains(t, answer, "paused")
		_, answer = tw.call(http.MethodPost, app+"&alarm=sos", "", nil)
		require.Contains(t, answer, "the SOS has started, but the position was not stored")
	})
}

func TestLateChoices_SurviveTheirSocket(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ana", "ben")
		ana, ben := tw.user("ana").at(100), tw.user("ben").at(0)
		ben.sees("ana", 100)
		tw.stall(func() {
			ana.send(msg{"type": "share", "mode": "none"})
			tw.wait(time.Millisecond)
			tw.node.Hub.CloseAfterPause()
			tw.wait(2500 * time.Millisecond)
		})
		require.Equal(t, presence.None, tw.shareOf("ana"))
	})
}

func TestLateChoices_AreCarriedOutAfterAPause(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		pause := tw.pausable()
		tw.start(defaultPause, often).befriend("ana", "ben", "cy")
		ana := tw.user("ana")
		ana.do("create", msg{"room": "trip"})
		require.Equal(t, "ok", ana.request(msg{"type": "share", "mode": "exact"})["type"])
		pause(2 * time.Second)
		for _, command := range []msg{
			{"type": "sos", "on": true},
			{"type": "share", "mode": "area"},
			{"type": "share", "mode": "none"},
			{"type": "share", "mode": "none", "user": "ben"},
			{"type": "friend", "op": "remove", "user": "ben"},
			{"type": "friend", "op": "block", "user": "cy"},
			{"type": "strangers", "on": false},
			{"type": "room", "op": "position", "room": "trip", "on": false},
			{"type": "room", "op": "leave", "room": "trip"},
		} {
			require.Equal(t, "ok", ana.request(command)["type"], "%v", command)
		}
		require.Equal(t, "conflict", ana.request(msg{"type": "share", "mode": "area"})["code"])
		require.Equal(t, presence.None, tw.shareOf("ana"))
	})
}

func TestLateChoices_AreReadFromASocketThatIsClosing(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		pause := tw.pausable()
		tw.start(defaultPause).befriend("ana", "ben", "cy")
		unread := func(user string) *rawClient { // and so does not answer the close frame
			c := tw.as(user, anyNode)
			s := &rawClient{t: t, ws: c.openSocket()}
			s.send(msg{"type": "connect", "token": c.token})
			tw.wait(time.Second)
			return s
		}
		ana, ben, cy := unread("ana"), unread("ben"), unread("cy")
		hide := msg{"type": "share", "mode": "none"}

		successor := tw.user("ben")
		tw.wait(time.Millisecond)
		require.Equal(t, "ok", successor.request(msg{"type": "share", "mode": "area"})["type"])
		ben.send(hide)
		tw.wait(time.Second)
		require.Equal(t, presence.Area, tw.shareOf("ben"), "he has chosen again on the socket that replaced it")

		_, err := tw.node.Store.Suspend(t.Context(), tw.id("cy"))
		require.NoError(t, err)
		pause(10 * time.Second)
		cy.send(hide)
		ana.send(hide)
		ana.send(msg{"type": "share", "mode": "exact"})
		tw.wait(3 * time.Second)
		require.Equal(t, presence.None, tw.shareOf("ana"))
		require.Equal(t, presence.Exact, tw.shareOf("cy"), "a suspended user changes nothing")
	})
}

// The node reads a socket's next frame only after the stalled command, and so after the other device's hide.
func TestLateShare_DoesNotUndoAnotherDevicesHideAfterAStall(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ana", "ben")
		tablet, phone := tw.as("ana", anyNode).connect("tablet"), tw.as("ana", anyNode).connect("phone")
		for _, share := range []msg{{"mode": "exact"}, {"mode": "exact", "until": tw.now.now().Add(time.Hour).UnixMilli()}, {"mode": "area"}} {
			share["type"], share["id"] = "share", "earlier"
			tw.stall(func() {
				tablet.send(share)
				tw.wait(100 * time.Millisecond)
				tablet.send(share) // it is read only after the hide
				tw.wait(1500 * time.Millisecond)
				phone.send(msg{"type": "share", "mode": "none", "id": "hide"})
				tw.wait(100 * time.Millisecond)
			})
			require.Equal(t, "ok", phone.await("ok error", func(m msg) bool { return m["id"] == "hide" })["type"])
			require.Equal(t, presence.None, tw.shareOf("ana"), share)
			require.Equal(t, "ok", tablet.request(msg{"type": "share", "mode": "exact"})["type"], "a new choice")
		}
	})
}
