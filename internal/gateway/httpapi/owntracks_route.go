package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const ownTracksOperation = "owntracks"

func isOwnTracks(ctx huma.Context) bool { return ctx.Operation().OperationID == ownTracksOperation }

// keepQueue refuses a credential that a person can repair. OwnTracks cannot renew a token, and
// on iOS it would delete each message that gets a 4xx meanwhile.
func keepQueue(detail string) *edge.Problem { return edge.Unavailable(detail).RetryAfter(time.Minute) }

func (p *publicAPI) registerOwnTracks() {
	huma.Register(p.api, huma.Operation{
		OperationID: ownTracksOperation, Method: http.MethodPost, Path: "/owntracks", Tags: []string{"owntracks"},
		Summary: "Report from OwnTracks in HTTP mode",
		Description: "Accepts a location or transition message and returns the locations and cards of nearby friends, or of all friends if presence.far is on, and of the people in the user's rooms. " +
			"Friends' arrivals and departures are added as transition messages, once for each device, except for the Android app. " +
			"A setWaypoints command gives the app the user's own places as regions, and later their changes. " +
			"A resent message is stored once. Other message types get 200 and []. So does an invalid location, which would otherwise block " +
			"the app's queue; it is counted in the device list. A body that is not an OwnTracks message gets 422. " +
			"Temporary failures, an expired token and a user who does not exist get 503, because the apps delete a message after other 4xx statuses.",
		Security: needsTracker, Middlewares: huma.Middlewares{p.asTracker, jsonBody},
		MaxBodyBytes: maxReportBody, BodyReadTimeout: bodyWithin, SkipValidateBody: true,
		Responses: map[string]*huma.Response{
			"200":     answer(`Nearby friends as OwnTracks messages. Overland gets {"result":"ok"} instead`, "application/json", &huma.Schema{Type: huma.TypeArray, Items: &huma.Schema{Type: huma.TypeObject}}),
			"default": p.errorsOf(),
		},
	}, p.ownTracks)
	documentBody(p.api.OpenAPI().Paths["/owntracks"].Post, &huma.Schema{Type: huma.TypeObject}, false)
	p.allowTrailingSlash(http.MethodPost, "/owntracks")
}

type trackerInput struct {
	RawBody []byte `contentType:"application/json"`
	Device  string `header:"X-Limit-D" doc:"Device name; defaults to the one in the message's topic"`
	Agent   string `header:"User-Agent" hidden:"true"`
}

func (p *publicAPI) ownTracks(ctx context.Context, in *trackerInput) (*rawOutput, error) {
	report, err := trackerFix(in.RawBody, in.Agent, p.millis())
	var refused *wire.Error
	switch {
	case errors.Is(err, errNoLocation):
		return noFriends(), nil
	case err != nil && !errors.As(err, &refused):
		return nil, err
	}
	if in.Device != "" {
		report.Device = model.DeviceCalled(in.Device)
	}
	p.namePlace(ctx, report)
	if err := p.recordApp(ctx, &report.Batch, report.said); err != nil {
		return nil, err
	}
	if refused != nil {
		p.drop(ctx, report.Device, "owntracks", refused)
	}
	switch {
	case report.overland || strings.HasPrefix(in.Agent, "Overland"):
		contentType, body := (&apps.Report{Format: apps.Overland}).Response()
		return &rawOutput{ContentType: contentType, Body: body}, nil
	case refused != nil:
		return noFriends(), nil
	}
	return p.trackerFriends(ctx, report, in.RawBody, strings.HasPrefix(in.Agent, "Owntracks-Android"))
}

func noFriends() *rawOutput { return &rawOutput{ContentType: "application/json", Body: []byte("[]")} }

// trackerFriends answers an app. In HTTP mode the one for Android files every transition under
// a contact that does not exist, so it gets none.
func (p *publicAPI) trackerFriends(ctx context.Context, r *trackerReport, report []byte, android bool) (*rawOutput, error) {
	visible := p.ports.Views.Nearby
	if p.ports.Far != nil {
		visible = p.ports.Far.Friends
	}
	near, err := visible(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	near, guests := p.withRoomPeers(ctx, near)
	cards, err := p.trackerCards(ctx, near)
	if err != nil {
		return nil, edge.Unavailable("the position was stored, but the friends could not be loaded; retry the request")
	}
	for _, g := range guests { // guests have no stored tid, but their ids are random
		near = append(near, model.Near{Position: g.Position})
		cards[g.User] = trackerCard{Type: "card", TID: strings.TrimPrefix(string(g.User), presence.GuestPrefix), Name: cmp.Or(g.Name, string(g.User))}
	}
	var transitions []model.PlaceTransition
	if !android {
		transitions = p.takeTransitions(ctx, r.Device)
	}
	answer := trackerAnswer(near, cards, transitions...)
	if command := p.regionCommand(ctx, r, report, android); command != nil {
		answer = append(answer, command)
	}
	return &rawOutput{ContentType: "application/json", Body: mustJSON(answer)}, nil
}

// RoomPeers finds the people that a user sees in rooms.
type RoomPeers interface {
	// Peers returns the people with a position, once for each room.
	Peers(ctx context.Context, user presence.UserID) ([]presence.RoomPeer, error)
}

// withRoomPeers adds the users in the caller's rooms to near, each with the newest position, and
// returns the guests. After a failure the app keeps their markers until its next report.
func (p *publicAPI) withRoomPeers(ctx context.Context, near []model.Near) (_ []model.Near, guests []presence.RoomPeer) {
	if p.ports.RoomPeers == nil {
		return near, nil
	}
	peers, _ := p.ports.RoomPeers.Peers(ctx, callerOf(ctx).id)
	if len(peers) == 0 {
		return near, nil
	}
	near = slices.Clone(near)
	index := make(map[presence.PublicID]int, len(near))
	for i, n := range near {
		index[n.Position.User] = i
	}
	for _, peer := range peers {
		switch i, listed := index[peer.User]; {
		case peer.User.Guest():
			guests = append(guests, peer)
		case !listed:
			index[peer.User], near = len(near), append(near, model.Near{Position: peer.Position})
		case peer.Position.TS > near[i].Position.TS:
			near[i].Position = peer.Position
		}
	}
	return near, guests
}
