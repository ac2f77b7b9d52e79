package httpapi

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
)

// SOSChangeBody starts or ends an SOS.
type SOSChangeBody struct {
	On     *bool   `json:"on,omitempty" doc:"false ends the SOS; absent = true"`
	Device string  `json:"device,omitempty" doc:"The device whose fixes the SOS is to follow; absent = the one that leads"`
	Key    string  `json:"key,omitempty" maxLength:"64" doc:"A repeat with the same key changes nothing, even after the SOS has ended"`
	AgeMS  float64 `json:"age_ms,omitempty" minimum:"0" maximum:"31536000000" doc:"Milliseconds since the user made this choice"`

	unknown map[string]any // the other fields
}

// UnmarshalJSON keeps the fields that the route does not know.
func (b *SOSChangeBody) UnmarshalJSON(text []byte) error {
	type known SOSChangeBody
	var all struct {
		Known   known          `json:",embed"`
		Unknown map[string]any `json:",embed"`
	}
	err := json.Unmarshal(text, &all)
	*b, b.unknown = SOSChangeBody(all.Known), all.Unknown
	return err
}

// SOSBody is the state of the caller's SOS.
type SOSBody struct {
	On        bool `json:"on"`
	Friends   int  `json:"friends" doc:"The number of friends that receive the SOS"`
	Reachable *int `json:"reachable,omitempty" doc:"How many of them are connected or have a subscription that is not failing; absent when it ends"`
}

const (
	sosPath = "/v1/me/sos"
	noSOS   = "SOS is not available on this server"
)

func (p *publicAPI) registerSOS() {
	op := p.userOperation("sos", http.MethodPost, sosPath, "Start or end my SOS", p.ports.SOS != nil, noSOS)
	op.Description = "Tells friends with an exact or area share, at any distance and at that precision. While I hide from everyone, " +
		"it has no position. If it is on already, " +
		"they are notified again, at most once a minute. " +
		"Starting is limited to once every 6 seconds, with a burst of 10; that limit does not apply to ending."
	huma.Register(p.api, op, p.setSOS)
	op = p.userOperation("sos-seen", http.MethodPut, sosPath+"/seen/{user}", "Tell a friend that I have seen their SOS", p.ports.SOS != nil, noSOS)
	huma.Register(p.api, op, func(ctx context.Context, in *UserPath) (*struct{}, error) {
		sender, err := parseUser("user", in.User)
		if err != nil {
			return nil, err
		}
		return p.noContent(p.ports.SOS.MarkSOSSeen(ctx, callerOf(ctx).id, sender), "this user has no SOS that you receive")
	})
}

func (p *publicAPI) setSOS(ctx context.Context, in *sosInput) (*struct{ Body SOSBody }, error) {
	who, on := callerOf(ctx), in.Body == nil || in.Body.On == nil || *in.Body.On
	change := cmp.Or(in.Body, &SOSChangeBody{})
	if in.ambiguous() {
		return nil, edge.BadField("on", `the request has an unknown switch, but its body has no field on; send {"on":true} to start the SOS, or {"on":false} to end it`)
	}
	device, err := optionalDevice(change.Device)
	if err != nil {
		return nil, err
	}
	ctx = fence.WithChoice(ctx, fence.Choice{Key: change.Key, Age: time.Duration(change.AgeMS) * time.Millisecond})
	if on {
		if wait := who.most.SOS.Take(p.ports.Hub.At(p.cfg.Now()), edge.SOSStarts, 1); wait > 0 {
			return nil, tooMany(wait)
		}
		var cancel context.CancelFunc
		ctx, cancel = p.outliveClient(ctx)
		defer cancel()
	}
	friends, reachable, err := ports.SetSOS(ctx, p.ports.SOS, who.id, device, on)
	if err != nil {
		return nil, p.fail(err)
	}
	body := SOSBody{On: on, Friends: friends}
	if change.Key != "" { // a repeat has changed nothing, and a later choice may have
		body.On = p.sosIsOn(ctx, on)
	}
	if body.On && reachable >= 0 {
		body.Reachable = &reachable
	}
	return &struct{ Body SOSBody }{body}, nil
}

// sosIsOn reports whether the caller's SOS is on. The call has succeeded, so after an error it returns chosen.
func (p *publicAPI) sosIsOn(ctx context.Context, chosen bool) bool {
	who := callerOf(ctx)
	active, err := p.ports.SOS.ActiveSOS(ctx, who.id)
	if err != nil {
		return chosen
	}
	return slices.ContainsFunc(active, func(a model.Alert) bool { return a.User == who.public })
}

func optionalDevice(name string) (model.DeviceID, error) {
	if name == "" {
		return "", nil
	}
	device, err := model.ParseDeviceID(name)
	if err != nil {
		return "", edge.BadField("device", "device: %v", err)
	}
	return device, nil
}

// outliveClient returns the context for work on a protective choice, which continues if the client disconnects.
func (p *publicAPI) outliveClient(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), p.cfg.Within)
}

// sosPatience is the interval of edge.SOSStarts, so an app that sends one request at a time
// is delayed but not refused. Not every app retries an SOS.
const sosPatience = 6 * time.Second

// startAppSOS starts an SOS for a tracking app. Every failure is a 503; see HT9.
func (p *publicAPI) startAppSOS(ctx context.Context, report *apps.Report) error {
	if p.ports.SOS == nil {
		return edge.Unavailable(noSOS)
	}
	who := callerOf(ctx)
	wait, booked := who.most.SOS.Book(p.ports.Hub.At(p.cfg.Now()), edge.SOSStarts, 1, sosPatience)
	if wait = delay(ctx, wait, booked); wait > 0 {
		return sendLater(wait)
	}
	if report.AlarmAt != 0 { // the store ignores a repeated key, even after the SOS has ended
		ctx = fence.WithChoice(ctx, fence.Choice{Key: fmt.Sprintf("alarm %s %d", who.key.Device, report.AlarmAt)})
	}
	if _, _, err := p.ports.SOS.PressSOS(ctx, who.id, who.key.Device, report.Fixes...); err != nil {
		_ = p.fail(err) // logs an unexpected error
		return edge.Unavailable("the SOS could not be started; retry the request")
	}
	return nil
}
