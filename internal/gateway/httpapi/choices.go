package httpapi

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

const (
	choicesPath = "/v1/me/choices"
	timePath    = "/v1/time"
)

// ChoiceBody carries a protective choice.
type ChoiceBody struct {
	Device string          `json:"device,omitempty" doc:"The device whose fixes an SOS is to follow; absent = the one that leads"`
	Choice json.RawMessage `json:"choice" doc:"A WebSocket message: share (not a lasting exact), friend (remove, block), strangers (off), room (leave, position off), link (end) or sos (on)"`
}

// ChosenBody answers a choice.
type ChosenBody struct {
	Friends   *int           `json:"friends,omitempty" doc:"For an SOS, the number of friends that receive it"`
	Reachable *int           `json:"reachable,omitempty" doc:"How many of them are connected or have a subscription that is not failing"`
	Refused   *RefusedChoice `json:"refused,omitempty" doc:"Present if the choice has not taken effect, and sending it again cannot help"`
}

// RefusedChoice is the error that a WebSocket would get.
type RefusedChoice struct {
	Code    string `json:"code" example:"conflict"`
	Field   string `json:"field,omitempty"`
	Message string `json:"message" doc:"Human-readable reason"`
}

// TimeBody is the server's clock.
type TimeBody struct {
	Now int64 `json:"now" doc:"Unix milliseconds"`
}

func (p *publicAPI) registerChoices() {
	op := p.userOperation("choose", http.MethodPost, choicesPath, "Make a protective choice without a socket", true, "")
	op.Description = "After any status other than 200, send the choice again with the same key, and send no fixes before it is answered."
	huma.Register(p.api, op, p.choose)
	huma.Register(p.api, huma.Operation{
		OperationID: "time", Method: http.MethodGet, Path: timePath, Tags: []string{"health"}, Summary: "Read the server's clock",
		Description: "For clients without a socket, whose own clock may be wrong.",
	}, func(context.Context, *struct{}) (*struct{ Body TimeBody }, error) {
		return &struct{ Body TimeBody }{TimeBody{Now: int64(p.millis())}}, nil
	})
}

func (p *publicAPI) choose(ctx context.Context, in *struct{ Body ChoiceBody }) (*struct{ Body ChosenBody }, error) {
	device, err := optionalDevice(in.Body.Device)
	if err != nil {
		return nil, err
	}
	out, f := new(struct{ Body ChosenBody }), new(wire.Frame)
	bad := wire.Decode(in.Body.Choice, f)
	switch {
	case bad != nil:
	case !edge.Protective(f):
		bad = wire.NewError(wire.BadField, "choice", "choice must be a protective choice; send other commands over a WebSocket.")
	case f.Type == wire.Share:
		bad = edge.CheckUntil(f, p.cfg.Now())
	}
	if bad == nil {
		if err := p.chargeChoice(callerOf(ctx), f); err != nil {
			return nil, err
		}
		ctx, cancel := p.outliveClient(edge.WithChoice(ctx, f, p.cfg.Now()))
		defer cancel()
		if out.Body, err = p.applyChoice(ctx, device, f); err == nil {
			return out, nil
		}
		if bad = edge.PortError(err); bad.Temporary || bad.Code == wire.Internal {
			return nil, p.fail(err)
		}
	}
	out.Body = ChosenBody{Refused: &RefusedChoice{Code: bad.Code.String(), Field: bad.Field, Message: bad.Message}}
	return out, nil
}

// chargeChoice applies the limits that the same message has on a socket.
func (p *publicAPI) chargeChoice(who *caller, f *wire.Frame) error {
	used, quota := &who.most.SOS, edge.SOSStarts
	if f.Type == wire.Friend {
		used, quota = &who.most.Friends, edge.Befriending
	} else if f.Type != wire.SOS {
		return nil
	}
	if wait := used.Take(p.ports.Hub.At(p.cfg.Now()), quota, 1); wait > 0 {
		return tooMany(wait)
	}
	return nil
}

// applyChoice carries out a frame for which edge.Protective is true.
func (p *publicAPI) applyChoice(ctx context.Context, device model.DeviceID, f *wire.Frame) (out ChosenBody, err error) {
	user, op := callerOf(ctx).id, ports.FriendOp(f.Op)
	switch {
	case f.Type == wire.Share:
		err = p.ports.Accounts.Share(ctx, user, f.User, f.Mode, f.Until, f.Then)
	case f.Type == wire.Friend && f.User != "":
		err = p.ports.Accounts.Friend(ctx, user, op, f.User)
	case f.Type == wire.SOS && p.ports.SOS == nil:
		err = ports.ErrUnavailable
	case f.Type == wire.SOS:
		var friends, reachable int
		friends, reachable, err = p.ports.SOS.PressSOS(ctx, user, device)
		out.Friends, out.Reachable = &friends, &reachable
	case f.Type == wire.Link && p.ports.Links == nil:
		err = ports.ErrNoLink
	case f.Type == wire.Link:
		err = p.ports.Links.End(ctx, user, f.Link)
	case f.Type == wire.Room && p.ports.Rooms == nil:
		err = ports.ErrNoRooms
	case f.Type == wire.Room:
		_, err = p.ports.Rooms.Call(ctx, user, 0, &ports.RoomCall{RoomCall: f.Call, Op: f.Op})
	case p.ports.Strangers == nil:
		err = ports.ErrNoStrangers
	case f.Type == wire.Friend:
		err = p.ports.Strangers.CallStranger(ctx, user, edge.StrangerCall(f))
	default:
		var begin func()
		if begin, err = p.ports.Strangers.OptIn(ctx, user, model.MeetingChange{EndMatches: f.EndMatches}, ""); err == nil {
			begin()
		}
	}
	return out, err
}

// isSOSChoice reports whether body is a ChoiceBody with an SOS.
func isSOSChoice(body []byte) bool {
	var in ChoiceBody
	f := new(wire.Frame)
	return json.Unmarshal(body, &in) == nil && wire.Decode(in.Choice, f) == nil && f.Type == wire.SOS
}
