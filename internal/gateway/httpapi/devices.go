package httpapi

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// NewDeviceBody asks for an app key.
type NewDeviceBody struct {
	Device  string `json:"device" example:"pixel" doc:"1 to 64 characters, without slashes; the key's fixes are stored under this name"`
	BaseURL string `json:"base_url,omitempty" maxLength:"500" doc:"How the device reaches the node; ignored if node.public_url is set"`
}

// DeviceKeyBody is a new app key.
type DeviceKeyBody struct {
	Device model.DeviceID  `json:"device" example:"pixel"`
	Key    string          `json:"key" doc:"Returned only once; valid until revoked"`
	URLs   apps.DeviceURLs `json:"urls"`
	Apps   []apps.AppSetup `json:"apps"`
}

// DevicesBody lists a user's keys.
type DevicesBody struct {
	Devices []DeviceBody `json:"devices" doc:"Oldest first"`
}

// DeviceBody describes a key.
type DeviceBody struct {
	Device   model.DeviceID  `json:"device" example:"pixel"`
	Kind     string          `json:"kind" enum:"app,browser"`
	Created  presence.Millis `json:"created" doc:"Unix milliseconds"`
	LastSeen presence.Millis `json:"last_seen,omitempty" doc:"Time of the last request or connection in Unix milliseconds, accurate to a minute; absent if never used"`
	Current  bool            `json:"current,omitempty" doc:"This request was made with this key"`
	Dropped  *DroppedBody    `json:"dropped,omitempty"`
}

// DevicePath names a device in a path.
type DevicePath struct {
	Device string `path:"device" example:"pixel" doc:"Percent-encoded"`
}

type (
	addDeviceInput struct {
		UserPath
		Body NewDeviceBody
	}
	revokeDeviceInput struct {
		UserPath
		DevicePath
	}
	deviceKeyOutput struct{ Body DeviceKeyBody }
	devicesOutput   struct{ Body DevicesBody }
)

func (p *publicAPI) registerDevices() {
	mine := func(id, method, path, summary string) huma.Operation {
		return p.keyCall(huma.Operation{
			OperationID: id, Method: method, Path: "/v1/me/devices" + path, Summary: summary, Tags: []string{"user"},
			Security: needsUser, Middlewares: huma.Middlewares{p.asReader}, // revoking must work while the home is down
		})
	}
	huma.Register(p.api, withJSON(mine("add-my-device", http.MethodPost, "", "Create a key for a tracking app"), http.StatusCreated), p.addOwnDevice)
	huma.Register(p.api, mine("my-devices", http.MethodGet, "", "List my app keys and signed-in browsers"),
		func(ctx context.Context, _ *struct{}) (*devicesOutput, error) {
			return p.listDevices(ctx, new(ownPath(ctx)))
		})
	huma.Register(p.api, mine("revoke-my-device", http.MethodDelete, "/{device}", "Revoke an app key or a browser"),
		func(ctx context.Context, in *DevicePath) (*struct{}, error) {
			return p.revokeDevice(ctx, &revokeDeviceInput{ownPath(ctx), *in})
		})

	theirs := func(id, method, path, summary string) huma.Operation {
		return p.keyCall(p.operatorCall(id, method, "/v1/users/{user}/devices"+path, summary))
	}
	huma.Register(p.api, withJSON(theirs("add-device", http.MethodPost, "", "Create a key for a user's tracking app"), http.StatusCreated), p.addDevice)
	huma.Register(p.api, theirs("devices", http.MethodGet, "", "List a user's app keys and signed-in browsers"), p.listDevices)
	huma.Register(p.api, theirs("revoke-device", http.MethodDelete, "/{device}", "Revoke a user's app key or browser"), p.revokeDevice)
}

func ownPath(ctx context.Context) UserPath { return UserPath{string(callerOf(ctx).public)} }

// keyCall makes op answer 404 in a program that embeds the handler without keys.
func (p *publicAPI) keyCall(op huma.Operation) huma.Operation {
	if p.ports.Keys == nil || p.ports.SignIns == nil {
		op.Middlewares = append(op.Middlewares, func(ctx huma.Context, _ func(huma.Context)) {
			p.refuse(ctx, edge.NewProblem(http.StatusNotFound, wire.NotFound, "this server does not support device keys or invites"))
		})
	}
	return op
}

// withJSON gives op a small JSON body and its status on success.
func withJSON(op huma.Operation, status int) huma.Operation {
	op.Middlewares = append(op.Middlewares, jsonBody)
	op.DefaultStatus, op.MaxBodyBytes, op.BodyReadTimeout = status, 16<<10, bodyWithin
	return op
}

func parseKeyName(s string) (model.DeviceID, error) {
	device, err := model.ParseKeyName(s)
	if err != nil {
		return "", edge.BadField("device", "%v", err)
	}
	return device, nil
}

// failKeys is fail with the sentences that apply to keys.
func (p *publicAPI) failKeys(err error) *edge.Problem {
	switch {
	case errors.Is(err, ports.ErrNotFound):
		return edge.NewProblem(http.StatusNotFound, wire.NotFound, "no such user; look up the id with kith user list")
	case errors.Is(err, ports.ErrConflict):
		return edge.NewProblem(http.StatusConflict, wire.Conflict, "a device with this name already exists; choose another name or revoke that device")
	case errors.Is(err, ports.ErrTooMany):
		return edge.NewProblem(http.StatusConflict, wire.TooMany, "a user can have at most %d devices and browsers; revoke one first", model.MaxDeviceKeys)
	}
	return p.fail(err)
}

func (p *publicAPI) addOwnDevice(ctx context.Context, in *struct{ Body NewDeviceBody }) (*deviceKeyOutput, error) {
	return p.addDevice(ctx, &addDeviceInput{ownPath(ctx), in.Body})
}

func (p *publicAPI) addDevice(ctx context.Context, in *addDeviceInput) (*deviceKeyOutput, error) {
	user, err := parseUser("user", in.User)
	if err != nil {
		return nil, err
	}
	device, err := parseKeyName(in.Body.Device)
	if err != nil {
		return nil, err
	}
	base, err := p.baseURL(in.Body.BaseURL)
	if err != nil {
		return nil, err
	}
	body := DeviceKeyBody{Device: device}
	if body.Key, err = p.ports.Keys.Add(ctx, user, device); err != nil {
		return nil, p.failKeys(err)
	}
	body.URLs, body.Apps = apps.Setup(base, body.Key)
	return &deviceKeyOutput{body}, nil
}

// baseURL returns the beginning of links. The client's suggestion counts only without node.public_url.
func (p *publicAPI) baseURL(asked string) (string, error) {
	if asked == "" || !p.cfg.BaseURLGuessed {
		return p.cfg.BaseURL, nil
	}
	u, err := url.Parse(asked)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || strings.ContainsAny(asked, "?#") {
		return "", edge.BadField("base_url", "base_url must be http(s)://HOST with an optional path")
	}
	return strings.TrimRight(asked, "/"), nil
}

func (p *publicAPI) listDevices(ctx context.Context, in *UserPath) (*devicesOutput, error) {
	user, err := parseUser("user", in.User)
	if err != nil {
		return nil, err
	}
	keys, err := p.ports.Keys.List(ctx, user)
	if err != nil {
		return nil, p.failKeys(err)
	}
	var drops []model.Drop
	if len(keys) > 0 {
		if drops, err = p.drops(ctx, keys[0].User); err != nil {
			return nil, p.fail(err)
		}
	}
	who, _ := ctx.Value(callerKey{}).(*caller) // nil for an operator
	devices := make([]DeviceBody, len(keys))
	for i, k := range keys {
		devices[i] = DeviceBody{Device: k.Device, Kind: "app", Created: k.Created, LastSeen: k.LastSeen, Dropped: droppedOf(drops, k.Device)}
		if k.Browser {
			devices[i].Kind, devices[i].Current = "browser", who != nil && who.key != nil && who.key.Device == k.Device
		}
	}
	return &devicesOutput{DevicesBody{devices}}, nil
}

func (p *publicAPI) revokeDevice(ctx context.Context, in *revokeDeviceInput) (*struct{}, error) {
	user, err := parseUser("user", in.User)
	if err != nil {
		return nil, err
	}
	device, err := parseKeyName(in.Device)
	if err != nil {
		return nil, err
	}
	switch err := p.ports.Keys.Revoke(ctx, user, device); {
	case errors.Is(err, ports.ErrNotFound):
		return nil, edge.NewProblem(http.StatusNotFound, wire.NotFound, "no such user or device; list the user's devices to see their names")
	case err != nil:
		return nil, p.fail(err)
	}
	return nil, nil
}
