package docs

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var rewrite = flag.Bool("rewrite", false, "regenerate api.md and websocket.md from their specifications")

const apiIntro = "# HTTP API\n\n" +
	"This list of routes is generated from [openapi.json](openapi.json), which also specifies their parameters, bodies and responses.\n" +
	"[WebSocket API](websocket.md) lists the messages of `/v1/ws`, and [Metrics](metrics.md#operators-page) describes the admin port.\n\n" +
	"Send a [user token](backend.md#user-tokens), an API key or an [app key](phones.md#keys) as `Authorization: Bearer CREDENTIAL`.\n" +
	"A browser key can replace a user token. A [scoped API key](backend.md#scoped-api-keys) needs all the scopes in parentheses, and cannot call `/v1/actors`.\n" +
	"Errors are `application/problem+json` with a [code](troubleshooting.md#codes).\n"

// apiSections assigns the OpenAPI tags to the sections of the page.
var apiSections = []struct {
	title string
	tags  []string
	// withoutScheme is shown as the credential of an operation that has no security scheme.
	withoutScheme string
}{
	{"Backend", []string{"operator"}, ""},
	{"Users", []string{"user"}, ""},
	{"Rooms", []string{"rooms"}, ""},
	{"Tracking apps", []string{"apps", "owntracks"}, "App key in the path"},
	{"Signing a browser in", []string{"signin"}, "The invite or key itself"},
	{"Health checks and time", []string{"health"}, "None"},
}

var schemeNames = map[string]string{
	"operator": "API key",
	"user":     "User token",
	"app":      "App key",
	"tracker":  "App key or user token as the Basic password",
}

type operation struct {
	Summary  string
	Tags     []string
	Security []map[string][]string // alternatives, each a scheme with its scopes
}

func TestAPIPage_lists_every_route_of_the_OpenAPI_file(t *testing.T) {
	var spec struct {
		Paths map[string]map[string]operation
	}
	require.NoError(t, json.Unmarshal([]byte(readFile(t, "openapi.json")), &spec))
	page := apiPage(t, spec.Paths)
	for path, methods := range spec.Paths {
		for method := range methods {
			require.Equal(t, 1, strings.Count(page, routeCell(method, path)), "%s %s needs one section in apiSections", method, path)
		}
	}
	requireCurrent(t, "api.md", page)
}

// requireCurrent compares a generated page with its file, which -rewrite writes first.
func requireCurrent(t *testing.T, file, page string) {
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(page), 0o644))
	}
	require.Equal(t, page, readFile(t, file), "run make golden, or go test ./docs -rewrite")
}

func apiPage(t *testing.T, paths map[string]map[string]operation) string {
	var page strings.Builder
	for _, section := range apiSections {
		fmt.Fprintf(&page, "\n## %s\n\n| Route | Purpose | Credential |\n|---|---|---|\n", section.title)
		inSection := func(tag string) bool { return slices.Contains(section.tags, tag) }
		for _, path := range slices.Sorted(maps.Keys(paths)) {
			for _, method := range []string{"get", "put", "patch", "post", "delete"} {
				if op := paths[path][method]; slices.ContainsFunc(op.Tags, inSection) {
					fmt.Fprintf(&page, "%s %s | %s |\n", routeCell(method, path), op.Summary, credentials(t, op, section.withoutScheme))
				}
			}
		}
	}
	return apiIntro + page.String()
}

func routeCell(method, path string) string {
	return fmt.Sprintf("| `%s %s` |", strings.ToUpper(method), path)
}

func credentials(t *testing.T, op operation, withoutScheme string) string {
	if len(op.Security) == 0 {
		require.NotEmpty(t, withoutScheme, "%q has no security scheme", op.Summary)
		return withoutScheme
	}
	var names []string
	for _, alternative := range op.Security {
		require.Len(t, alternative, 1, "%q combines security schemes", op.Summary)
		for scheme, scopes := range alternative {
			require.Contains(t, schemeNames, scheme)
			name := schemeNames[scheme]
			if len(scopes) > 0 {
				name += " (`" + strings.Join(scopes, "`, `") + "`)"
			}
			names = append(names, name)
		}
	}
	return strings.Join(names, " or ")
}
