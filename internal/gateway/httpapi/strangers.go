package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

// StrangersBody is what a user is shown of strangers. It only documents: wire writes it.
type StrangersBody struct {
	Near      []StrangerBody `json:"near" doc:"At most 100, nearest first; empty while turned off"`
	MinPeople int            `json:"min_people" doc:"People appear when at least this many are in a cell"`
	Next      int64          `json:"next,omitempty" doc:"Time of the next update, in Unix milliseconds; absent while turned off"`
	Until     int64          `json:"until,omitempty" doc:"When it turns off automatically, in Unix milliseconds; absent while turned off"`
	Status    string         `json:"status" enum:"ok,off,no_fix,lingering,rough,hidden,limit,unavailable" doc:"The caller's own state: listed, not opted in, without a position, without a position but still listed in the last cell, with too inaccurate a position, hiding from everyone, or past the daily limit of cells. With unavailable, the server could not complete the list"`
	Cause     string         `json:"cause,omitempty" enum:"database,timeout,settings,unconfirmed" doc:"Why the list is unavailable: a read failed, a cell did not answer in time, or the nodes differ in the size of cells. With no_fix, unconfirmed asks for a second fix, at least 5 s after the first in a new cell"`
	More      string         `json:"more,omitempty" doc:"In a pool, the cursor of the next page; absent on the last"`
	CellM     int            `json:"cell_m,omitempty" doc:"The side of a cell in metres; absent = 1000"`
	Name      string         `json:"name,omitempty" doc:"The caller's own name for strangers"`
	Card      *StrangerCard  `json:"card,omitempty" doc:"The caller's own card"`
	Pool      string         `json:"pool,omitempty" doc:"The caller's pool"`
	Linger    bool           `json:"linger,omitempty" doc:"The caller stays listed while offline"`
}

// StrangerCard is any JSON object of up to 512 bytes. It only documents.
type StrangerCard map[string]any

// OptInBody is an opt-in. During one, absent fields other than for_s keep their values.
type OptInBody struct {
	ForS   *float64        `json:"for_s,omitempty" example:"3600" doc:"Seconds, 1 to 86400; absent = 3600"`
	Name   *string         `json:"name,omitempty" example:"Kim" doc:"What strangers call the caller; at most 64 characters"`
	Card   json.RawMessage `json:"card,omitempty" doc:"A JSON object of up to 512 bytes that strangers see; {} removes it"`
	Linger *bool           `json:"linger,omitempty" doc:"Stay listed at the last cell while offline"`
	Pool   *string         `json:"pool,omitempty" doc:"Only its members see each other; the token's kith_pools must list it. Absent = the last pool, for up to a day after that opt-in ended; without one, a member of pools gets 403 for a new opt-in. An empty string makes the caller public, and drops the name and card unless they are given"`
}

// OptedInBody answers an opt-in.
type OptedInBody struct {
	Until int64 `json:"until" doc:"When it ends, in Unix milliseconds"`
}

// StrangerBody is one stranger.
type StrangerBody struct {
	ID     string        `json:"id" doc:"Valid for about a day, and only for the caller" example:"s~k3VvQ0m1x2Yb7RtA"`
	Name   string        `json:"name,omitempty" doc:"Their chosen name, if any"`
	Card   *StrangerCard `json:"card,omitempty" doc:"Their card, if any. Treat its content as untrusted text"`
	Bucket string        `json:"bucket" enum:"<1,1-2,2-5,<5,5-8" doc:"Kilometres between my cell and theirs; with 4 km cells, <5 or 5-8"`
	Seen   string        `json:"seen" enum:"10m,1h,today" doc:"How recently they reported"`
}

func (p *publicAPI) registerStrangers() {
	huma.Register(p.api, huma.Operation{
		OperationID: "strangers", Method: http.MethodGet, Path: "/v1/strangers", Tags: []string{"user"},
		Summary:     "Strangers near me",
		Description: "The same list as in the WebSocket's strangers messages. Without a position it is empty, and describes only the opt-in.",
		Security:    needsUser, Middlewares: huma.Middlewares{p.asUser},
		Responses: map[string]*huma.Response{
			"200":     answer("The strangers nearby", "application/json", schemaFor[StrangersBody](p.api)),
			"default": p.errorsOf(),
		},
	}, p.strangers)
	const path = "/v1/me/strangers"
	op := p.userOperation("meetStrangers", http.MethodPut, path, "Opt in to strangers, or renew the opt-in", true, "")
	huma.Register(p.api, op, p.optIn)
	op = p.userOperation("leaveStrangers", http.MethodDelete, path, "Opt out of strangers", true, "")
	huma.Register(p.api, op, p.optOut)
}

// lastPage bounds the page that a cursor names.
const lastPage = 1_000_000

func (p *publicAPI) strangers(ctx context.Context, in *struct {
	Cursor string `query:"cursor" doc:"The value of more in the previous page. If the people on the earlier pages have changed, it gets 400; start again without it"`
},
) (*rawOutput, error) {
	if p.ports.Strangers == nil {
		return nil, p.fail(ports.ErrNoStrangers)
	}
	number, digest, checked := strings.Cut(cmp.Or(in.Cursor, "0"), ".") // the first page has no digest
	page, err := strconv.Atoi(number)
	if err != nil || page < 0 || page > lastPage {
		return nil, edge.BadField("cursor", "cursor must be the value of more in the previous page")
	}
	l, err := p.ports.Strangers.Around(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	if checked && (l.Pages == nil || l.Pages.Digest(page) != digest) {
		return nil, edge.BadField("cursor", "the list has changed since the previous page; start again without a cursor")
	}
	return &rawOutput{ContentType: "application/json", Body: wire.AppendLookoutPage(nil, l, page)}, nil
}

func (p *publicAPI) optIn(ctx context.Context, in *struct{ Body OptInBody }) (*struct{ Body OptedInBody }, error) {
	// The decoder of the socket's message checks the fields. Escaped markup would enlarge the card.
	var message bytes.Buffer
	encoder := json.NewEncoder(&message)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(struct {
		Type string `json:"type"`
		On   bool   `json:"on"`
		OptInBody
	}{"strangers", true, in.Body}); err != nil {
		return nil, p.fail(err)
	}
	f := new(wire.Frame)
	var change model.MeetingChange
	bad := wire.Decode(message.Bytes(), f)
	if bad == nil {
		change, bad = f.MeetingChange(p.millis())
	}
	if bad != nil {
		return nil, edge.WireProblem(bad)
	}
	if err := p.changeMeeting(ctx, change); err != nil {
		return nil, err
	}
	return &struct{ Body OptedInBody }{OptedInBody{Until: int64(change.Until)}}, nil
}

type optOutInput struct {
	EndMatches bool `query:"end_matches" doc:"Also set my share with each match to none, including those that would outlast the opt-in"`
}

func (p *publicAPI) optOut(ctx context.Context, in *optOutInput) (*struct{}, error) {
	return nil, p.changeMeeting(ctx, model.MeetingChange{EndMatches: in.EndMatches})
}

func (p *publicAPI) changeMeeting(ctx context.Context, c model.MeetingChange) error {
	if p.ports.Strangers == nil {
		return p.fail(ports.ErrNoStrangers)
	}
	who := callerOf(ctx)
	begin, err := p.ports.Strangers.OptIn(ctx, who.id, c, who.claims.Pools)
	if err != nil {
		return p.fail(err)
	}
	begin()
	return nil
}
