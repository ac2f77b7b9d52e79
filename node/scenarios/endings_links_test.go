package scenarios

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestEndings_ANewSignInLinkEndsTheUnusedOnes(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		operator := tw.start(memberInvites).holder(nodetest.Key, anyNode)
		invite := func(user, body string) (httpapi.OwnInviteBody, string) {
			answer := operator.expect(201, "POST /v1/users/"+user+"/invites", body)
			return decodeAs[httpapi.OwnInviteBody](t, answer), answer
		}
		bobs, _ := invite("bob", "{}")
		misdirected, answer := invite("ann", "{}")
		assert.NotContains(t, answer, `"replaced"`)
		second, answer := invite("ann", "{}")
		assert.Contains(t, answer, `"replaced":1`)
		tw.redeem(misdirected, 401)
		browser := tw.redeem(second, 201)

		forBen, own := browser.invite(`{"name":"Ben"}`), browser.invite("")
		tw.redeem(browser.invite(""), 201)
		tw.redeem(own, 401)
		tw.redeem(forBen, 201)

		repeated, answer := invite("bob", `{"bulk":true}`)
		assert.NotContains(t, answer, `"replaced"`)
		tw.redeem(bobs, 201)
		tw.redeem(repeated, 201)
	})
}
