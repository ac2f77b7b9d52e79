package httpapi

import (
	"encoding/json"
	"flag"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/wire"
)

var rewrite = flag.Bool("rewrite", false, "write what the tests found as what they expect")

const openAPIFile = "../../../docs/openapi.json"

// TestOpenAPIDocument: go test ./gateway -run OpenAPIDocument -rewrite
func TestHT8_OpenAPIDocument(t *testing.T) {
	b := newBench(t, nil)
	w := b.call("", "GET", openAPIPath, "")
	require.Equal(t, 200, w.Code)
	require.Equal(t, "application/openapi+json", w.Header().Get("Content-Type"))
	if *rewrite {
		require.NoError(t, os.WriteFile(openAPIFile, w.Body.Bytes(), 0o644))
	}
	want, err := os.ReadFile(openAPIFile)
	require.NoError(t, err)
	require.Equal(t, string(want), w.Body.String(), "docs/openapi.json is not what the server says; see the comment of this test")
}

type openAPI struct {
	OpenAPI string
	Paths   map[string]map[string]struct {
		OperationID string
		Summary     string
		Security    []map[string][]string
		Responses   map[string]struct{ Content map[string]any }
		Parameters  []struct{ Name, In string }
	}
	Components struct {
		Schemas         map[string]any
		SecuritySchemes map[string]any
	}
}

func TestHT8_OpenAPIIsComplete(t *testing.T) {
	raw, err := os.ReadFile(openAPIFile)
	require.NoError(t, err)
	var doc openAPI
	require.NoError(t, json.Unmarshal(raw, &doc))
	require.Equal(t, "3.1.0", doc.OpenAPI)

	var described []string
	ids := map[string]bool{}
	for path, methods := range doc.Paths {
		for method, op := range methods {
			described = append(described, strings.ToUpper(method)+" "+path)
			require.NotEmpty(t, op.Summary)
			require.False(t, ids[op.OperationID], op.OperationID)
			ids[op.OperationID] = true
			require.NotContains(t, op.Responses, "422", "faults of parameters are 400")
			for _, need := range op.Security {
				for scheme := range need {
					require.Contains(t, doc.Components.SecuritySchemes, scheme)
				}
			}
			require.Equal(t, path == healthPath || path == readyPath || path == timePath || path == intakePath || strings.HasPrefix(path, signInPath), len(op.Security) == 0, path)
			var inPath []string
			for _, p := range op.Parameters {
				if p.In == "path" {
					inPath = append(inPath, "{"+p.Name+"}")
				}
			}
			require.ElementsMatch(t, regexp.MustCompile(`\{\w+\}`).FindAllString(path, -1), inPath)
		}
	}
	require.ElementsMatch(t, []string{ // the routes of the protocol
		"DELETE /v1/me", "DELETE /v1/rooms/{room}", "DELETE /v1/users/{a}/friends/{b}", "DELETE /v1/users/{user}",
		"GET /healthz", "GET /readyz", "GET /v1/histories", "GET /v1/history", "GET /v1/me", "GET /v1/nearby", "GET /v1/rooms", "GET /v1/rooms/{room}", "GET /v1/strangers", "PUT /v1/me/strangers", "DELETE /v1/me/strangers", "GET /v1/users/{a}/friends", "GET /v1/users/{user}", "GET /v1/users/{user}/history",
		"POST /owntracks", "POST /v1/fixes", "POST /v1/presence", "POST /v1/rooms/{room}/invites", "POST /v1/webhooks/resync", "PUT /v1/me", "PUT /v1/rooms/{room}", "PUT /v1/users/{a}/friends/{b}", "PUT /v1/users/{user}",
		"GET /v1/rooms/{room}/peers/{user}/invitees",
		"POST /v1/actors/list", "POST /v1/actors/show", "POST /v1/actors/remove",
		"POST /v1/me/links", "GET /v1/me/links", "DELETE /v1/me/links/{id}",
		"PUT /v1/users/{a}/friends", "DELETE /v1/history", "DELETE /v1/users/{user}/history",
		"POST /v1/strangers/{id}/greet", "GET /v1/me/greetings", "POST /v1/me/greetings/{id}/reply", "DELETE /v1/me/greetings/{id}",
		"GET /v1/reports", "DELETE /v1/reports", "DELETE /v1/reports/{id}", "POST /v1/strangers/{id}/block", "POST /v1/strangers/{id}/report", "GET /v1/me/strangers/blocks", "DELETE /v1/me/strangers/blocks/{id}",
		"GET /in/{key}", "POST /in/{key}", "GET /v1/me/devices", "POST /v1/me/devices", "DELETE /v1/me/devices/{device}",
		"GET /v1/users/{user}/devices", "POST /v1/users/{user}/devices", "DELETE /v1/users/{user}/devices/{device}",
		"POST /v1/users/{user}/invites", "DELETE /v1/users/{user}/invites", "POST /v1/me/invites", "DELETE /v1/me/devices", "DELETE /v1/users/{user}/devices",
		"GET /v1/users", "POST /v1/users/{user}/disconnect", "PUT /v1/users/{user}/suspension", "DELETE /v1/users/{user}/suspension",
		"PUT /v1/me/places/{id}", "GET /v1/me/places", "DELETE /v1/me/places/{id}", "GET /v1/visits", "GET /v1/me/arrivals", "POST /v1/me/sos",
		"GET /v1/me/alerts", "PUT /v1/me/alerts/{user}", "GET /v1/me/push", "PUT /v1/me/push", "DELETE /v1/me/push/{id}",
		"PUT /v1/me/places/{id}/offers/{user}", "DELETE /v1/me/places/{id}/offers/{user}", "POST /v1/me/offers/{id}/accept", "DELETE /v1/me/offers/{id}",
		"PUT /v1/me/sos/seen/{user}", "PUT /v1/me/alerts", "POST /v1/me/push/test", "POST /v1/me/choices", "GET /v1/time",
		"POST /v1/signin/preview", "POST /v1/signin/redeem", "POST /v1/signin/resume", "POST /v1/signin/end",
		"PUT /v1/me/friends/{user}", "DELETE /v1/me/friends/{user}", "POST /v1/me/introductions", "GET /v1/me/introductions", "DELETE /v1/me/introductions/{user}",
		"GET /v1/users/{user}/places", "PUT /v1/users/{user}/places/{id}", "DELETE /v1/users/{user}/places/{id}",
	}, described)
	for _, ref := range regexp.MustCompile(`"#/components/schemas/(\w+)"`).FindAllSubmatch(raw, -1) {
		require.Contains(t, doc.Components.Schemas, string(ref[1]))
	}
}

// Linters refuse a keyword that is not in JSON Schema, such as Huma's patternDescription.
func TestOpenAPI_SchemasHaveOnlyStandardKeywords(t *testing.T) {
	standard := strings.Fields(`$ref additionalProperties allOf anyOf const contentEncoding contentMediaType default deprecated description enum
		examples exclusiveMaximum exclusiveMinimum format items maxItems maxLength maximum minItems minLength minimum oneOf pattern
		properties readOnly required title type uniqueItems writeOnly`)
	var doc any
	require.NoError(t, json.Unmarshal(newBench(t, nil).call("", "GET", openAPIPath, "").Body.Bytes(), &doc))
	var walk func(v any, parent, key string)
	walk = func(v any, parent, key string) {
		switch v := v.(type) {
		case []any:
			for _, item := range v {
				walk(item, key, "")
			}
		case map[string]any:
			isSchema := key == "schema" || key == "items" || parent == "schemas" || parent == "properties" || strings.HasSuffix(parent, "Of")
			for name, member := range v {
				if isSchema {
					require.Contains(t, standard, name)
				}
				walk(member, key, name)
			}
		}
	}
	walk(doc, "", "")
}

func TestHT3_ProblemCodesAreThoseOfTheWire(t *testing.T) {
	raw, err := os.ReadFile(openAPIFile)
	require.NoError(t, err)
	var doc struct {
		Components struct {
			Schemas struct {
				Problem struct {
					Properties struct{ Code struct{ Enum []string } }
				}
			}
		}
	}
	require.NoError(t, json.Unmarshal(raw, &doc))
	var want []string
	for _, c := range wire.Codes() {
		if c == wire.UnknownType || c == wire.NotConnected { // only a WebSocket has these
			continue
		}
		want = append(want, c.String())
		require.NotZero(t, edge.Statuses[c], c)
		require.NotEmpty(t, http.StatusText(edge.Statuses[c]))
	}
	require.ElementsMatch(t, want, doc.Components.Schemas.Problem.Properties.Code.Enum)
}
