package scenarios

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// documentedScopes reads the table of docs/backend.md, and returns the sets of scopes that allow each route.
func documentedScopes(t *testing.T) map[string][][]string {
	_, page, _ := strings.Cut(manual(t, "backend.md"), "## Scoped API keys")
	page, _, _ = strings.Cut(page, "\n## ")
	all := map[string][][]string{}
	for _, row := range regexp.MustCompile(`(?m)^\| (.+) \| (.+) \|$`).FindAllStringSubmatch(page, -1) {
		for _, route := range regexp.MustCompile("((?:`[A-Z]+`, )*`[A-Z]+) (/[^`]+)`").FindAllStringSubmatch(row[2], -1) {
			for _, method := range regexp.MustCompile(`[A-Z]+`).FindAllString(route[1], -1) {
				if row[1] == "No scoped key is accepted" {
					all[method+" "+route[2]] = [][]string{{}}
					continue
				}
				for set := range strings.SplitSeq(strings.ReplaceAll(row[1], "`", ""), "; or ") {
					all[method+" "+route[2]] = append(all[method+" "+route[2]], strings.Split(set, ", "))
				}
			}
		}
	}
	return all
}

// A new route that takes an API key fails this test until the manual gives it a scope.
func TestScopedKeys_EveryRouteWithEverySetOfScopes(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		for s := edge.AllScopes; s > 0; s-- {
			tw.cfg.Auth.ScopedKeys = append(tw.cfg.Auth.ScopedKeys, config.ScopedKey{Key: config.Secret(fmt.Sprint("a.scoped.key-number-", s)), Scopes: s.Names()})
		}
		tw.start()
		status := func(key, method, path string) int {
			path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "unknown")
			got, _ := tw.call(method, path, key, nil)
			if got == http.StatusCreated {
				tw.operator(http.MethodDelete, "/v1/users/unknown", nil)
			}
			return got
		}
		type operation struct{ Security []map[string][]string }
		_, text := tw.call(http.MethodGet, "/docs/openapi.json", "", nil)
		documented := documentedScopes(t)
		for path, methods := range decodeAs[struct {
			Paths map[string]map[string]operation
		}](t, text).Paths {
			for method, op := range methods {
				method = strings.ToUpper(method)
				route := method + " " + path
				needed, takesKey := documented[route]
				delete(documented, route)
				var described [][]string
				for _, need := range op.Security {
					if scopes, ok := need["operator"]; ok {
						described = append(described, scopes)
					}
				}
				require.Equal(t, needed, described, "the scopes of %s in docs/backend.md and in the OpenAPI document", route)
				full := status(nodetest.Key, method, path)
				if takesKey {
					require.NotContains(t, []int{401, 403, 429}, full, route)
				} else if len(op.Security) > 0 {
					require.Equal(t, 401, full, route)
				}
				for _, k := range tw.cfg.Auth.ScopedKeys {
					want := full
					held := edge.ScopesNamed(k.Scopes...)
					if takesKey && !slices.ContainsFunc(needed, func(set []string) bool { return len(set) > 0 && edge.ScopesNamed(set...)&^held == 0 }) {
						want = 403
					}
					require.Equal(t, want, status(k.Key.Reveal(), method, path), "%s with %v", route, k.Scopes)
				}
			}
		}
		require.Empty(t, documented, "docs/backend.md lists routes that do not exist")
		refusal := tw.holder(fmt.Sprint("a.scoped.key-number-", edge.ScopeUsers), anyNode).expect(403, "DELETE /v1/users/ann", nil)
		require.Contains(t, refusal, `auth.scoped_keys: history.delete"`)
	})
}

func TestScopedKeys_IssuingAnAppKey(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		devices, pair, users := tw.scopedKey("devices", "devices"), tw.scopedKey("pair", "users", "presence"), tw.scopedKey("users", "users")
		tw.start().operator(http.MethodPut, "/v1/users/ann", nil)
		const issue = "POST /v1/users/ann/devices"
		tw.holder(devices, anyNode).expect(201, issue, msg{"device": "pixel"})
		tw.holder(pair, anyNode).expect(201, issue, msg{"device": "tablet"})
		require.Contains(t, tw.holder(users, anyNode).expect(403, issue, msg{"device": "watch"}), `auth.scoped_keys: devices"`)
	})
}
