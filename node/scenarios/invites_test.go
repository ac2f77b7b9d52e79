package scenarios

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func memberInvites(c *config.Config) { c.Auth.MemberInvites = true }

// browserOf signs a browser in with an invite from the operator.
func (tw *town) browserOf(user string) *caller {
	answer := tw.holder(nodetest.Key, anyNode).expect(201, "POST /v1/users/"+user+"/invites", "{}")
	return tw.redeem(decodeAs[httpapi.OwnInviteBody](tw.t, answer), 201)
}

func (c *caller) invite(body string) httpapi.OwnInviteBody {
	c.tw.t.Helper()
	return decodeAs[httpapi.OwnInviteBody](c.tw.t, c.expect(201, "POST /v1/me/invites", body))
}

// redeem uses an invite, and returns the browser that it has signed in, if any.
func (tw *town) redeem(invite httpapi.OwnInviteBody, status int) *caller {
	tw.t.Helper()
	_, secret, _ := strings.Cut(invite.URL, "/#signin=")
	answer := tw.holder("", anyNode).expect(status, "POST /v1/signin/redeem", msg{"invite": secret, "device": "tablet"})
	return tw.holder(decodeAs[struct{ Key string }](tw.t, answer).Key, anyNode)
}

func (tw *town) exists(invite httpapi.OwnInviteBody) bool {
	status, _ := tw.operator(http.MethodGet, "/v1/users/"+string(invite.User), nil)
	return status == http.StatusOK
}

// sweepInvites waits until the accounts of ended invites are erased.
func (tw *town) sweepInvites() { tw.wait(2*time.Minute + time.Second) }

func TestInvites_AnotherBrowserSignsInOnceAndTheOthersAreTold(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, base *town) {
		tw := newPushTown(base)
		phone := tw.browserOf("ann")
		socket := phone.connect("phone")
		tw.as("ann", anyNode).expect(403, "POST /v1/me/invites", "")
		tw.holder(tw.appKey("ann"), anyNode).expect(403, "POST /v1/me/invites", "")
		require.Contains(t, phone.expect(403, "POST /v1/me/invites", `{"name":"Clara"}`), "auth.member_invites")

		invite := phone.invite("")
		require.InDelta(t, tw.now.now().Add(10*time.Minute).UnixMilli(), int64(invite.Expires), float64(patience.Milliseconds()))
		require.Empty(t, invite.User)
		require.Contains(t, invite.QR, "data:image/png;base64,")
		require.Contains(t, tw.redeem(invite, 201).expect(200, "GET /v1/me", ""), `"user":"ann"`)
		tw.redeem(invite, 401)
		socket.await("me", func(m msg) bool { return m["signed_in"] == true })
		require.Regexp(t, `"type":"sign_in","user":"ann".*"name":"tablet 2"`, tw.browser.Next().Payload, "the operator's invite notifies nobody")
	})
}

func TestInvites_ForAnotherBrowserLastTenMinutes(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		phone := tw.start().browserOf("ann")
		first, second := phone.invite("{}"), tw.browserOf("bob").invite(`{"base_url":"https://example.org/kith/"}`)
		require.Contains(t, second.URL, "https://example.org/kith/#signin=ki_")
		tw.restart()
		tw.later(9 * time.Minute)
		tw.redeem(first, 201)
		tw.later(time.Minute)
		tw.redeem(second, 401)
	})
}

func TestInvites_ANewUserIsTheCallersFriend(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(memberInvites).befriend("ann", "clara")
		ann := tw.browserOf("ann")
		for _, bad := range []string{`{"name":""}`, `{"name":" "}`, `{"name":"a\nb"}`, `{"name":"` + strings.Repeat("x", 65) + `"}`} {
			ann.expect(400, "POST /v1/me/invites", bad)
		}
		socket := ann.connect("phone").at(0)
		invite := ann.invite(`{"name":"Clara","user":"clara"}`)
		require.Regexp(t, `^clara-\w{6}$`, invite.User, "the existing clara is another person")
		require.InDelta(t, tw.now.now().Add(7*24*time.Hour).UnixMilli(), int64(invite.Expires), float64(patience.Milliseconds()))
		require.Regexp(t, `^user-\w{6}$`, ann.invite(`{"name":"奶奶"}`).User)

		clara := tw.redeem(invite, 201)
		tw.redeem(invite, 401)
		me := decodeAs[struct {
			User, Name string
			Friends    []struct{ User string }
		}](t, clara.expect(200, "GET /v1/me", ""))
		require.Equal(t, []any{string(invite.User), "Clara", []struct{ User string }{{"ann"}}}, []any{me.User, me.Name, me.Friends})
		clara.connect("phone").at(100)
		socket.sees(me.User, 100)
	})
}

func TestInvites_AnUnusedAccountExpiresAndFreesItsPlace(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		ann := tw.start(memberInvites).browserOf("ann")
		var all []httpapi.OwnInviteBody
		for range 10 {
			all = append(all, ann.invite(`{"name":"Ben"}`))
		}
		ann.expect(409, "POST /v1/me/invites", `{"name":"Ben"}`)
		ann.invite("")
		tw.redeem(all[0], 201).expect(204, "POST /v1/signin/end", "")
		all = append(all, ann.invite(`{"name":"Ben"}`))
		tw.pixelKey(0, string(all[1].User))

		tw.later(6 * 24 * time.Hour)
		tw.sweepInvites()
		require.True(t, tw.exists(all[10]))
		tw.holder(nodetest.Key, 0).expect(201, "POST /v1/users/"+string(all[2].User)+"/invites", "")
		tw.cfg.Auth.MemberInvites = false
		tw.restart()
		tw.later(24 * time.Hour)
		tw.redeem(all[3], 401)
		tw.sweepInvites()
		me := ann.expect(200, "GET /v1/me", "")
		for i, invite := range all {
			require.Equal(t, i < 3, tw.exists(invite), "invite %d", i)
			require.Equal(t, i < 3, strings.Contains(me, string(invite.User)), "invite %d", i)
		}
	})
}

func TestInvites_EndWithTheAccessOfTheirCreator(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		operator := tw.start(memberInvites).holder(nodetest.Key, 0)
		for _, c := range []struct {
			user, call string
			own        int // the status of redeeming the invite for another browser
		}{
			{"revoked", "DELETE /v1/users/revoked/devices/tablet", 401},
			{"all", "DELETE /v1/users/all/devices?all=true", 401},
			{"disconnected", "POST /v1/users/disconnected/disconnect", 401},
			{"suspended", "PUT /v1/users/suspended/suspension", 403},
			{"erased", "DELETE /v1/users/erased", 401},
			{"unfriended", "DELETE /v1/users/unfriended/friends/NEW", 201},
		} {
			browser := tw.browserOf(c.user)
			own, unused, used := browser.invite(""), browser.invite(`{"name":"Ben"}`), browser.invite(`{"name":"Clara"}`)
			clara := tw.redeem(used, 201)
			method, path, _ := strings.Cut(strings.Replace(c.call, "NEW", string(unused.User), 1), " ")
			operator.ok(method, path, nil)
			tw.redeem(own, c.own)
			tw.redeem(unused, 401)
			tw.sweepInvites()
			require.False(t, tw.exists(unused), c.user)
			clara.expect(200, "GET /v1/me", "")
		}

		browser := tw.browserOf("ann")
		own, member := browser.delayed("/v1/me/invites", "{}"), browser.delayed("/v1/me/invites", `{"name":"Ben"}`)
		browser.expect(204, "POST /v1/signin/end", "")
		require.Equal(t, []int{401, 401}, []int{own(), member()}, "the bodies arrived after the revocation")
	})
}

func TestKeys_OneCallLocksOutALostPhone(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start(memberInvites)
		lost, laptop, bob := tw.browserOf("ann"), tw.browserOf("ann"), tw.browserOf("bob")
		app, socket := tw.holder(tw.pixelKey(anyNode, "ann"), anyNode), lost.connect("phone")
		finders := tw.redeem(lost.invite(""), 201)
		unused, kept := finders.invite(""), laptop.invite(`{"name":"Ben"}`)
		link := lost.createLink(msg{})
		viewer := tw.anonymous().dial(msg{"invite": link.secret})
		viewer.await("room", nil)
		app.expect(403, "DELETE /v1/me/devices?all=true", "")
		laptop.expect(400, "DELETE /v1/me/devices", "")
		laptop.expect(400, "DELETE /v1/me/devices?all=false", "")

		require.JSONEq(t, `{"revoked":["pixel","tablet","tablet 3"]}`, laptop.expect(200, "DELETE /v1/me/devices?all=true", ""))
		require.EqualValues(t, 4001, socket.closed())
		for _, revoked := range []*caller{lost, app, finders} {
			revoked.expect(401, "GET /v1/nearby", "")
		}
		viewer.await("room", func(m msg) bool { return m["event"] == "closed" })
		tw.requireEnded(link)
		tw.redeem(unused, 401)
		tw.redeem(kept, 201)
		bob.expect(200, "GET /v1/me", "")
		require.JSONEq(t, `{"revoked":[]}`, laptop.expect(200, "DELETE /v1/me/devices?all=true", ""))
	})
}
