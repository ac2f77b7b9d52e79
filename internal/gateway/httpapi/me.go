package httpapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// MeBody is what a user may know of their own settings and people.
type MeBody struct {
	User presence.PublicID `json:"user" example:"ann"`
	CardBody
	Share    ShareBody      `json:"share" doc:"How I share with everyone"`
	Friends  []MyFriendBody `json:"friends" doc:"At most 200, ordered by id, regardless of distance and presence"`
	Next     string         `json:"next,omitempty" doc:"The cursor of the next page of friends; absent on the last"`
	Requests []PersonBody   `json:"requests" doc:"Pending friend requests to me, oldest first"`
	Asked    []PersonBody   `json:"asked" doc:"Pending friend requests from me, oldest first. Only a request that follows an introduction has a name and colour"`
	Blocked  []PersonBody   `json:"blocked" doc:"Users I have blocked. Only those who were my friends until then have a name and colour"`
	Devices  []MyDeviceBody `json:"devices" doc:"My current and recent devices"`
	Partial  []string       `json:"partial,omitempty" doc:"Nodes that did not answer; friends there may appear offline"`
	Pools    []string       `json:"pools,omitempty" doc:"The pools of strangers that this token or browser may join"`
	History  bool           `json:"history" doc:"Whether the server keeps my fixes. Say so wherever the app asks for a position"`

	ShareArrivals  *bool `json:"share_arrivals,omitempty" doc:"Whether friends see my recent arrivals; absent if the server keeps none"`
	ArrivalsChosen bool  `json:"arrivals_chosen,omitempty" doc:"I have set share_arrivals, so an app need not ask"`
}

// MeChangeBody changes the caller's own settings.
type MeChangeBody struct {
	CardChangeBody
	ShareArrivals *bool `json:"share_arrivals,omitempty" doc:"Whether friends with an exact share see my arrivals and departures from now on; false at first"`

	Share *ShareBody `json:"share,omitempty" hidden:"true"` // see checkOwnShare
}

// MyFriendBody is a friend as a user may know them.
type MyFriendBody struct {
	User presence.PublicID `json:"user" example:"bob"`
	CardBody
	State    string          `json:"state" enum:"live,idle,stale,offline" doc:"Also offline if either of us does not share with the other"`
	LastSeen presence.Millis `json:"last_seen,omitempty" doc:"Unix milliseconds of the last report while they shared with me, in steps of five minutes; absent = never, or I hide from them"`
	Share    ShareBody       `json:"share" doc:"How I share with them. My setting for everyone also applies, and the stricter one wins"`
	Match    bool            `json:"match,omitempty" doc:"The friendship has followed a greeting, at most 30 days after its acceptance or last message"`
}

// PersonBody names somebody.
type PersonBody struct {
	User presence.PublicID `json:"user" example:"carol" doc:"For a request that is a greeting, the greeting's id"`
	CardBody
	Stranger bool   `json:"stranger,omitempty" doc:"I know them only by a greeting, so name is their alias"`
	Text     string `json:"text,omitempty" doc:"The text of the greeting; only in requests"`

	Via presence.PublicID `json:"via,omitempty" example:"ann" doc:"My friend who has introduced us; only in requests and introductions"`
}

// MyDeviceBody is a device of the caller.
type MyDeviceBody struct {
	Device    model.DeviceID  `json:"device" example:"phone"`
	Connected bool            `json:"connected"`
	LastSeen  presence.Millis `json:"last_seen,omitempty" doc:"Unix milliseconds of its newest fix; absent = none"`
	Dropped   *DroppedBody    `json:"dropped,omitempty"`
}

func (p *publicAPI) registerMe() {
	huma.Register(p.api, huma.Operation{
		OperationID: "me", Method: http.MethodGet, Path: "/v1/me", Tags: []string{"user"},
		Summary: "Read my settings, friends and requests",
		Description: "Returns friends in pages, pending requests and blocked users. The WebSocket's me message reports changes. " +
			"Read this once after connecting, then reapply the me messages that arrived during the request.",
		Security: needsUser, Middlewares: huma.Middlewares{p.asUser},
	}, p.me)
	op := huma.Operation{
		OperationID: "change-me", Method: http.MethodPut, Path: "/v1/me", Tags: []string{"user"},
		Summary:     "Change my name, my colour, and whether friends see my arrivals",
		Description: "Friends and users whom I have sent a request see the change immediately. Absent fields are unchanged; an empty string removes the value. Name and colour are limited to one change every 6 seconds, with a burst of 10.",
		Security:    needsUser, Middlewares: huma.Middlewares{p.asUser, jsonBody},
		DefaultStatus: http.StatusNoContent, MaxBodyBytes: cardBytes, BodyReadTimeout: bodyWithin,
	}
	huma.Register(p.api, op, p.changeMe)
}

// renames is how often a user may change name or colour.
var renames = edge.Quota{PerS: 1. / 6, Burst: 10}

func (p *publicAPI) changeMe(ctx context.Context, in *struct{ Body MeChangeBody }) (*struct{}, error) {
	change, err := in.Body.change()
	if err != nil {
		return nil, err
	}
	if err := p.checkOwnShare(ctx, in.Body.Share); err != nil {
		return nil, err
	}
	if on := in.Body.ShareArrivals; on != nil { // first, because the limit on renames must not delay turning it off
		if err := p.shareArrivals(ctx, *on); err != nil || change == (model.CardChange{}) {
			return nil, err
		}
	}
	who := callerOf(ctx)
	if wait := who.most.Renames.Take(p.ports.Hub.At(p.cfg.Now()), renames, 1); wait > 0 {
		return nil, tooMany(wait)
	}
	return nil, p.failIf(p.ports.Accounts.SetCard(ctx, who.id, change))
}

type meInput struct {
	Cursor string `query:"cursor" doc:"The value of next on the previous page"`
}

func (p *publicAPI) me(ctx context.Context, in *meInput) (*struct{ Body MeBody }, error) {
	who := callerOf(ctx)
	me, err := p.ports.Accounts.Me(ctx, who.id, in.Cursor)
	if err != nil {
		return nil, p.fail(err)
	}
	body := MeBody{
		User: who.public, CardBody: CardBody(me.Card), Share: shareBody(me.Share), Next: me.Next, Partial: me.Partial,
		Friends:  make([]MyFriendBody, len(me.Friends)),
		Requests: persons(me.Requests), Asked: persons(me.Asked), Blocked: persons(me.Blocked),
		Devices: make([]MyDeviceBody, len(me.Devices)),
		History: !p.cfg.NoHistory,
	}
	if pools := who.claims.Pools; pools != "" {
		body.Pools = strings.Split(string(pools), "\n")
	}
	for i, f := range me.Friends {
		body.Friends[i] = MyFriendBody{User: f.User, CardBody: CardBody(f.Card), State: f.State.String(), LastSeen: f.LastSeen, Share: shareBody(f.Share), Match: f.Match}
	}
	for i, d := range me.Devices {
		body.Devices[i] = MyDeviceBody{Device: d.Device, Connected: d.Conn != 0, LastSeen: d.Last}
	}
	if body.Devices, err = p.withDrops(ctx, who.id, body.Devices); err != nil {
		return nil, p.fail(err)
	}
	if p.ports.Places != nil {
		if body.ShareArrivals, body.ArrivalsChosen, err = p.ports.Places.SharesArrivals(ctx, who.id); err != nil {
			return nil, p.fail(err)
		}
	}
	return &struct{ Body MeBody }{body}, nil
}

func persons(all []model.Person) []PersonBody {
	out := make([]PersonBody, len(all))
	for i, p := range all {
		out[i] = PersonBody{User: p.User, CardBody: CardBody(p.Card), Via: p.Via}
		if p.Greeting != nil {
			out[i].Stranger, out[i].Text = true, p.Greeting.Text
		}
	}
	return out
}
