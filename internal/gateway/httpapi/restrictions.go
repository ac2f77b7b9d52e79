package httpapi

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/internal/gateway/edge"
)

// Unknown fields are ignored. But a caller who sends a restriction relies on it, so a call that
// grants access refuses the restrictions that other calls or responses have and that it cannot apply.

// unapplied is such a field.
type unapplied struct{ field, advice string }

// ends returns the fields, all of which would limit how long something lasts.
func ends(advice string, fields ...string) (all []unapplied) {
	for _, field := range fields {
		all = append(all, unapplied{field, advice})
	}
	return all
}

const useChoices = "send a share to POST " + choicesPath

var (
	ofFriendships = append(ends("a friendship lasts until it is ended", "until", "for_s"),
		unapplied{"share", "only the user sets the share with one friend; PUT /v1/users/{user} sets the one with everyone"})
	ofRequests = append(ends("first "+useChoices, "until", "for_s"), unapplied{"share", "first " + useChoices})
	ofInvites  = ends("an invite has a fixed lifetime", "expires", "until", "for_s")
	ofKeys     = ends("a key lasts until it is revoked", "expires", "until", "for_s")
)

// unappliedFields lists them by operation.
var unappliedFields = map[string][]unapplied{
	"make-friends":    ofFriendships,
	"replace-friends": ofFriendships,
	"ask-friend":      ofRequests,
	"add-device":      ofKeys,
	"add-my-device":   ofKeys,
	"add-my-invite":   append(slices.Clip(ofInvites), unapplied{"share", "the invited user sets it"}),
	"invite-user":     append(slices.Clip(ofInvites), unapplied{"suspended", "use PUT /v1/users/{user}/suspension"}),
	"create-link":     append(ends("send for_s", "expires", "until"), unapplied{"share", "a link follows the share with everyone"}),
	"meetStrangers":   append(ends("send for_s", "until"), unapplied{"on", "opt out with DELETE"}),
	"leaveStrangers":  {{"end_matches", "add ?end_matches=true to the URL"}},
	"put-room":        ends("send until", "expires", "for_s"),
	"invite-to-room":  ends("send until", "expires", "for_s"),
}

// restricts reports whether the field's value asks for less access than its absence does.
func (u unapplied) restricts(value jsontext.Value) bool {
	if value == nil || value.Kind() == 'n' {
		return false
	}
	switch u.field {
	case "share":
		var share ShareBody
		return json.Unmarshal(value, &share) != nil || share.restricts()
	case "on":
		return value.Kind() != 't'
	}
	return value.Kind() != 'f' && string(value) != "0"
}

// refuseUnapplied adds the check to an operation, after the middlewares that admit the caller.
func (p *publicAPI) refuseUnapplied(_ *huma.OpenAPI, op *huma.Operation) {
	fields := unappliedFields[op.OperationID]
	if fields == nil {
		return
	}
	limit := max(op.MaxBodyBytes, smallBody)
	op.Middlewares = append(slices.Clip(op.Middlewares), func(ctx huma.Context, next func(huma.Context)) {
		r, _ := humago.Unwrap(ctx)
		if r.ContentLength == 0 {
			next(ctx)
			return
		}
		_ = ctx.SetReadDeadline(time.Now().Add(bodyWithin))
		// huma reports a body that is cut off or malformed, if the call takes one.
		body, _ := peekBody(r, limit)
		var members map[string]jsontext.Value
		_ = json.Unmarshal(body, &members)
		for _, u := range fields {
			if u.restricts(members[u.field]) {
				p.refuse(ctx, edge.BadField(u.field, "this call cannot apply %s; %s", u.field, u.advice))
				return
			}
		}
		next(ctx)
	})
}

// checkOwnShare refuses a restriction in PUT /v1/me, unless it only repeats the answer of GET.
func (p *publicAPI) checkOwnShare(ctx context.Context, sent *ShareBody) error {
	if !sent.restricts() {
		return nil
	}
	me, err := p.ports.Operator.GetUser(ctx, callerOf(ctx).public)
	switch {
	case err != nil:
		return p.fail(err)
	case *sent != shareBody(me.Share.From(p.millis())):
		return edge.BadField("share", "this call cannot change share; "+useChoices)
	}
	return nil
}
