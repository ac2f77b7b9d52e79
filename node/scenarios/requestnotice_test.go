package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pushtest"
)

func TestFriendRequest_NotifiesOnce(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, base *town) {
		tw := newPushTown(base, memberInvites)
		invite := tw.browserOf("bob").invite(`{"name":"Gran","introduce":["ann"]}`)
		tw.holder("", anyNode).expect(201, "POST /v1/signin/redeem", msg{"invite": secretOf(invite), "device": "phone", "introduce": []string{"ann"}})
		require.Regexp(t, `^{"type":"friend_request","user":"`+string(invite.User)+`","user_name":"Gran","ts":\d+}$`, tw.browser.Next().Payload)

		for _, method := range []string{http.MethodPut, http.MethodDelete, http.MethodPut} {
			tw.ask(string(invite.User), method, "/v1/me/friends/ann", nil)
		}
		tw.befriend("ann", "cem")
		tw.befriend("bob", "dora")
		tw.ask("dora", http.MethodPut, "/v1/me/friends/ann", nil)
		require.Contains(t, tw.browser.Next().Payload, `"type":"friend_request","user":"dora"`, "the queue is ordered")
	})
}

func TestFriendRequest_IsRetriedOnlyWhileItIsOpen(t *testing.T) {
	for name, end := range map[string]func(*town){
		"open":      func(tw *town) { tw.restart() },
		"withdrawn": func(tw *town) { tw.ask("cem", http.MethodDelete, "/v1/me/friends/ann", nil) },
		"accepted":  func(tw *town) { tw.ask("ann", http.MethodPut, "/v1/me/friends/cem", nil) },
		"blocked":   func(tw *town) { tw.user("ann").request(msg{"type": "friend", "op": "block", "user": "cem"}) },
		"suspended": func(tw *town) { tw.operator(http.MethodPut, "/v1/users/cem/suspension", nil) },
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, base *town) {
				tw := newPushTown(base)
				tw.befriend("bob", "cem")
				tw.browser.Answer(pushtest.Answer{Status: http.StatusForbidden})
				tw.ask("cem", http.MethodPut, "/v1/me/friends/ann", nil)
				tw.browser.Next()
				end(base)
				tw.wait(time.Minute)
				require.Equal(t, name == "open", tw.browser.Unread() > 0)
			})
		})
	}
}
