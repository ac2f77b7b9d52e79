package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// LinkPostBody creates a follow link.
type LinkPostBody struct {
	ForS *float64 `json:"for_s,omitempty" example:"3600" doc:"Seconds until the link ends, from 1 to 604,800; absent = 3,600"`
	Name string   `json:"name,omitempty" example:"Taxi home" doc:"At most 64 characters, for my own list; viewers never see it"`
}

// NewLinkBody is a follow link that was just created.
type NewLinkBody struct {
	ID    string          `json:"id"`
	URL   string          `json:"url" doc:"Returned only once. The parameter invite in its fragment is the secret"`
	Until presence.Millis `json:"until" doc:"Unix milliseconds"`
}

// LinkBody is an active follow link.
type LinkBody struct {
	ID       string          `json:"id"`
	Name     string          `json:"name" example:"Taxi home"`
	Until    presence.Millis `json:"until" doc:"Unix milliseconds"`
	Watching int             `json:"watching" doc:"Viewers who are connected, or were within presence.offline_grace"`
}

// LinksBody lists the caller's follow links.
type LinksBody struct {
	Links []LinkBody `json:"links" doc:"Oldest first"`
}

type linkPath struct {
	ID string `path:"id"`
}

func (p *publicAPI) registerLinks() {
	call := p.userOperations(p.ports.Links != nil, "follow links are not available on this server")
	op := call("create-link", http.MethodPost, "/v1/me/links", "Create a follow link",
		"Anybody with the URL sees my name and latest position, as precisely as I share with everyone. "+
			"A user can have ten links; another one gets 409 with the code too_many. A link can have 100 viewers.")
	op.DefaultStatus = http.StatusCreated
	huma.Register(p.api, op, p.createLink)
	huma.Register(p.api, call("list-links", http.MethodGet, "/v1/me/links", "List my active follow links", ""), p.listLinks)
	huma.Register(p.api, call("end-link", http.MethodDelete, "/v1/me/links/{id}", "End a follow link", "Its viewers are disconnected within a second."),
		func(ctx context.Context, in *linkPath) (*struct{}, error) {
			return p.noContent(p.ports.Links.End(ctx, callerOf(ctx).id, in.ID), "no such link, or it has ended; GET /v1/me/links lists the active ones")
		})
}

func (p *publicAPI) createLink(ctx context.Context, in *struct{ Body *LinkPostBody }) (*struct{ Body NewLinkBody }, error) {
	body := cmp.Or(in.Body, &LinkPostBody{})
	name, err := model.ParseName(body.Name)
	if err != nil {
		return nil, edge.BadField("name", "name: %v", err)
	}
	lifetime := followlink.DefaultLifetime
	if s, most := body.ForS, followlink.MaxLifetime.Seconds(); s != nil {
		if *s < 1 || *s > most {
			return nil, edge.BadField("for_s", "for_s must be from 1 to %.0f seconds (seven days)", most)
		}
		lifetime = time.Duration(*s * float64(time.Second))
	}
	link, url, err := p.ports.Links.Create(ctx, callerOf(ctx).id, name, lifetime)
	switch {
	case errors.Is(err, ports.ErrTooMany):
		return nil, edge.NewProblem(http.StatusConflict, wire.TooMany, "you already have %d active links; end one first", followlink.MaxLinks)
	case err != nil:
		return nil, p.fail(err)
	}
	return &struct{ Body NewLinkBody }{NewLinkBody{ID: link.ID, URL: url, Until: link.Until}}, nil
}

func (p *publicAPI) listLinks(ctx context.Context, _ *struct{}) (*struct{ Body LinksBody }, error) {
	all, err := p.ports.Links.List(ctx, callerOf(ctx).id)
	if err != nil {
		return nil, p.fail(err)
	}
	body := LinksBody{Links: make([]LinkBody, len(all))}
	for i, link := range all {
		body.Links[i] = LinkBody(link)
	}
	return &struct{ Body LinksBody }{body}, nil
}
