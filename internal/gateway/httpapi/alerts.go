package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// AlertChoiceBody chooses the push notifications about one friend.
type AlertChoiceBody struct {
	Near    bool `json:"near" required:"false" doc:"The friend comes into my radius"`
	Places  bool `json:"places" required:"false" doc:"The friend arrives at or leaves one of their places"`
	Silent  bool `json:"silent" required:"false" doc:"The friend has shared nothing with me for an hour"`
	Battery bool `json:"battery" required:"false" doc:"The friend's battery falls to 15%"`
}

// AlertBody is the choice for one friend.
type AlertBody struct {
	User presence.PublicID `json:"user" example:"bob"`
	AlertChoiceBody
}

// AlertsBody lists the caller's choices.
type AlertsBody struct {
	Alerts []AlertBody      `json:"alerts" doc:"Friends with at least one alert, ordered by id"`
	All    *AlertChoiceBody `json:"all,omitempty" doc:"What new friends get; absent until PUT /v1/me/alerts"`
}

type alertInput struct {
	UserPath
	Body AlertChoiceBody
}

func (p *publicAPI) registerAlerts() {
	call := func(id, method, path, summary string) huma.Operation {
		return p.userOperation(id, method, path, summary, p.ports.Choices != nil, "alerts are not available on this server")
	}
	huma.Register(p.api, call("list-alerts", http.MethodGet, "/v1/me/alerts", "List the push notifications that I have chosen"), p.listAlerts)
	op := call("choose-alerts", http.MethodPut, "/v1/me/alerts/{user}", "Choose the push notifications about a friend")
	op.Description = "Replaces the previous choice; an absent field is false. An SOS is always sent. 404: the user is not my friend."
	huma.Register(p.api, op, p.chooseAlerts)
	op = call("choose-all-alerts", http.MethodPut, "/v1/me/alerts", "Choose the push notifications about all friends")
	op.Description = "Replaces the choice for each friend, and is the choice for later friends. After a failure, repeat the request."
	huma.Register(p.api, op, func(ctx context.Context, in *struct{ Body AlertChoiceBody }) (*struct{}, error) {
		return p.noContent(p.ports.Choices.ChooseForAll(ctx, callerOf(ctx).id, in.Body.choice("")), "no such user")
	})
}

func (b AlertChoiceBody) choice(friend presence.PublicID) model.AlertChoice {
	return model.AlertChoice{Friend: friend, Near: b.Near, Places: b.Places, Silent: b.Silent, Battery: b.Battery}
}

func choiceBody(c model.AlertChoice) AlertChoiceBody {
	return AlertChoiceBody{Near: c.Near, Places: c.Places, Silent: c.Silent, Battery: c.Battery}
}

func (p *publicAPI) listAlerts(ctx context.Context, _ *struct{}) (*struct{ Body AlertsBody }, error) {
	all, err := p.ports.Choices.Choices(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	body := AlertsBody{Alerts: make([]AlertBody, len(all))}
	for i, c := range all {
		body.Alerts[i] = AlertBody{c.Friend, choiceBody(c)}
	}
	if c, err := p.ports.Choices.DefaultChoice(ctx, callerOf(ctx).id); err == nil {
		body.All = new(choiceBody(c))
	} else if !errors.Is(err, ports.ErrNotFound) {
		return nil, p.fail(err)
	}
	return &struct{ Body AlertsBody }{body}, nil
}

func (p *publicAPI) chooseAlerts(ctx context.Context, in *alertInput) (*struct{}, error) {
	friend, err := parseUser("user", in.User)
	if err != nil {
		return nil, err
	}
	who, b := callerOf(ctx), in.Body
	err = ports.ErrNotFound
	if friend != who.public {
		err = p.ports.Choices.Choose(ctx, who.id, b.choice(friend))
	}
	return p.noContent(err, "no such friend; GET /v1/me lists them")
}
