package httpapi

import (
	"encoding/json"
	"net/http"
	"reflect"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
)

// APIVersion is the version of the HTTP API that this package serves.
const APIVersion = "1.0.0"

const openAPIPath = "/docs/openapi.json"

// The ways to prove who one is, as the document names them.
var (
	needsUser      = []map[string][]string{{"user": {}}}
	needsUserOrApp = []map[string][]string{{"user": {}}, {"app": {}}}
	needsKey       = []map[string][]string{{"operator": {}}}
	needsTracker   = []map[string][]string{{"tracker": {}}}
	needsNobody    = []map[string][]string{}
)

func openAPIConfig() huma.Config {
	registry := huma.NewMapRegistry("#/components/schemas/", huma.DefaultSchemaNamer)
	config := huma.Config{
		OpenAPI: &huma.OpenAPI{
			OpenAPI: "3.1.0",
			Info: &huma.Info{
				Title:   "Kith",
				Version: APIVersion,
				Description: "Live positions among friends. Times are unix milliseconds, distances and accuracies metres, " +
					"speeds m/s, angles degrees, positions WGS84 decimal degrees. Every error is application/problem+json with a code. " +
					"The WebSocket at GET /v1/ws is described in asyncapi.yaml.",
				License: &huma.License{Name: "Apache-2.0", Identifier: "Apache-2.0"},
			},
			Components: &huma.Components{
				Schemas: registry,
				SecuritySchemes: map[string]*huma.SecurityScheme{
					"user":     {Type: "http", Scheme: "bearer", BearerFormat: "JWT", Description: "A user token: a JWT with sub = the user's id and exp, or a browser key (kb_…)."},
					"app":      {Type: "http", Scheme: "bearer", Description: "An app key (kd_…); also accepted as the Basic password."},
					"operator": {Type: "http", Scheme: "bearer", Description: "An API key from auth.api_keys, or one from auth.scoped_keys that has all scopes that the operation lists."},
					"tracker":  {Type: "http", Scheme: "basic", Description: "Any user name; an app key or a user token as password."},
				},
			},
			Servers: []*huma.Server{{URL: "/", Description: "The node that serves this document."}},
			Tags: []*huma.Tag{
				{Name: "health", Description: "For load balancers."},
				{Name: "user", Description: "Calls made with a user token."},
				{Name: "operator", Description: "Calls made by your backend, with an API key."},
				{Name: "owntracks", Description: "For the OwnTracks apps."},
				{Name: "apps", Description: "For tracking apps, with an app key in the path."},
				{Name: "signin", Description: "Signs a browser in with an invite."},
			},
		},
		Formats:       map[string]huma.Format{"application/json": jsonFormat, "json": jsonFormat}, // the second for problem+json
		DefaultFormat: "application/json",
	}
	config.AllowAdditionalPropertiesByDefault = true // what is not known is ignored, on both sides
	return config
}

// completeDocument removes the response 422, which huma adds and no call returns: invalid
// parameters get 400, in the default response.
func (p *publicAPI) completeDocument() {
	for _, item := range p.api.OpenAPI().Paths {
		for _, op := range []*huma.Operation{item.Get, item.Put, item.Post, item.Delete} {
			if op == nil {
				continue
			}
			delete(op.Responses, "422")
			if op.Security == nil {
				op.Security = needsNobody
			}
			describeScopes(op)
			op.Responses["4XX"] = answer("The call failed; see code", edge.ProblemType, schemaFor[edge.Problem](p.api))
		}
	}
}

// registerDocument serves the document. It is encoded at the first request, because that takes
// longer than the rest of a node's start. Huma's own handler does the same without a lock.
func (p *publicAPI) registerDocument(mux *http.ServeMux) {
	p.completeDocument()
	document := sync.OnceValues(func() ([]byte, error) {
		doc, err := json.MarshalIndent(p.api.OpenAPI(), "", "  ")
		return append(doc, '\n'), err
	})
	mux.HandleFunc("GET "+openAPIPath, func(w http.ResponseWriter, _ *http.Request) {
		doc, err := document()
		if err != nil {
			edge.Internal().Write(w)
			return
		}
		w.Header().Set("Content-Type", "application/openapi+json")
		_, _ = w.Write(doc)
	})
}

// schemaFor is the schema of T, for bodies that huma itself does not see.
func schemaFor[T any](api huma.API) *huma.Schema {
	return api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[T](), true, "")
}

func answer(description, contentType string, schema *huma.Schema) *huma.Response {
	return &huma.Response{Description: description, Content: map[string]*huma.MediaType{contentType: {Schema: schema}}}
}

// errorsOf documents the error of every call.
func (p *publicAPI) errorsOf() *huma.Response {
	return answer("An error; see its code", edge.ProblemType, schemaFor[edge.Problem](p.api))
}
