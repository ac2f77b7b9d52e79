package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/ports"
)

const (
	healthPath = "/healthz"
	readyPath  = "/readyz"
)

// InstanceHeader says on /healthz which instance answers, so that a probe is not
// taken in by another at the same address.
const InstanceHeader = "Kith-Instance"

type healthOutput struct {
	Instance string `header:"Kith-Instance" doc:"The responding instance"`
	Body     struct {
		Status string `json:"status" example:"ok"`
	}
}

type readyInput struct {
	Outage string `query:"outage" enum:"ok" doc:"With ok, the node stays ready while the only reason is store_down and no other node reaches the database"`
	Logins string `query:"logins" enum:"all" doc:"With all, a node that has no links or lacks auth.auto_create reports refuses_logins"`
}

type readyOutput struct {
	Status int
	Body   ReadyBody
}

// ReadyBody says whether a node should get new clients.
type ReadyBody struct {
	Ready  bool   `json:"ready"`
	Reason string `json:"reason,omitempty" enum:"starting,draining,fenced,store_down,changes_delayed,paused,history_stalled,privilege_missing,clock_skewed,auth_differs,refuses_logins" doc:"Why the node is not ready"`
}

func (p *publicAPI) registerHealth() {
	huma.Register(p.api, huma.Operation{
		OperationID: "health", Method: http.MethodGet, Path: healthPath, Tags: []string{"health"},
		Summary:     "Check liveness",
		Description: "200 while the process is running, regardless of Redis and the database.",
	}, func(context.Context, *struct{}) (*healthOutput, error) {
		var out healthOutput
		out.Body.Status = "ok"
		if p.cfg.Instance != nil {
			out.Instance = p.cfg.Instance()
		}
		return &out, nil
	})
	ready := schemaFor[ReadyBody](p.api)
	huma.Register(p.api, huma.Operation{
		OperationID: "ready", Method: http.MethodGet, Path: readyPath, Tags: []string{"health"},
		Summary: "Check readiness for new clients",
		Responses: map[string]*huma.Response{
			"200": answer("Ready", "application/json", ready),
			"503": answer("Not ready; see reason", "application/json", ready),
		},
	}, func(_ context.Context, in *readyInput) (*readyOutput, error) {
		notReady := p.ports.Readiness.NotReady
		if in.Outage == "ok" {
			notReady = p.ports.Readiness.NotReadyApartFromOutage
		}
		why := notReady()
		if why == "" && in.Logins == "all" && p.ports.Readiness.RefusesLogins() {
			why = "refuses_logins"
		}
		if why != "" {
			if why == ports.StoreFull {
				why = "store_down"
			}
			return &readyOutput{Status: http.StatusServiceUnavailable, Body: ReadyBody{Reason: why}}, nil
		}
		return &readyOutput{Status: http.StatusOK, Body: ReadyBody{Ready: true}}, nil
	})
}
