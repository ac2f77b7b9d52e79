package main

import (
	"context"
	"encoding/json/v2"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"go.yaml.in/yaml/v3"

	"github.com/kith-nearby/kith/internal/gateway/apps"
	gateway "github.com/kith-nearby/kith/internal/gateway/socket"
)

const (
	runtimeOnly = "it reads only Go's runtime"
	fileOnly    = "it reads or writes only the configuration"
	ringOnly    = "it touches only the list of feed servers"
)

// withoutWorkload has the operations that touch no stored or live data.
var withoutWorkload = map[string]string{
	"GET /healthz":                   "its answer is constant",
	"GET /v1/time":                   "it reads only the clock",
	"ws pong":                        "it only keeps its connection open",
	"admin GET /debug/pprof/":        runtimeOnly,
	"admin GET /debug/pprof/profile": runtimeOnly,
	"admin GET /debug/pprof/symbol":  runtimeOnly,
	"admin GET /debug/pprof/trace":   runtimeOnly,
	"kith version":                   "its answer is constant",
	"kith dev":                       "it creates a temporary server of its own",
	"kith token":                     "it only signs with the configured secret",
	"kith init":                      fileOnly,
	"kith config check":              fileOnly,
	"kith config print":              fileOnly,
	"kith config push-key":           "it only prints a random value",
	"kith feed ring status":          ringOnly,
	"kith feed ring add":             ringOnly,
	"kith feed ring remove":          ringOnly,
	"kith feed ring replace":         ringOnly,
}

func read(file string) []byte { return must(os.ReadFile("../../" + file)) }

// generic removes the names of a route's parameters.
func generic(operation string) string { return variable.ReplaceAllString(operation, "{}") }

// operations lists everything that a client or an operator can ask of Kith.
func operations() (all []string) {
	var openAPI struct {
		Paths map[string]map[string]any `json:"paths"`
	}
	check(json.Unmarshal(read("docs/openapi.json"), &openAPI))
	for path, methods := range openAPI.Paths {
		for method := range methods {
			all = append(all, strings.ToUpper(method)+" "+path)
		}
	}

	var asyncAPI struct {
		Operations map[string]struct{ Messages []map[string]string }
	}
	check(yaml.Unmarshal(read("docs/asyncapi.yaml"), &asyncAPI))
	for _, m := range asyncAPI.Operations["fromClient"].Messages {
		all = append(all, "ws "+strings.TrimPrefix(m["$ref"], "#/channels/socket/messages/"))
	}

	// A ServeMux cannot list its routes.
	for _, found := range regexp.MustCompile(`mux\.Handle(?:Func)?\(([^,]+),`).FindAllSubmatch(read("internal/gateway/admin/admin.go"), -1) {
		all = append(all, "admin "+strings.Replace(strings.Trim(string(found[1]), `"`), "socket.TraceRoute", gateway.TraceRoute, 1))
	}

	// A test of the command tree keeps this page complete.
	for _, found := range regexp.MustCompile(`(?m)^## (kith .+)$`).FindAllSubmatch(read("docs/commands.md"), -1) {
		all = append(all, string(found[1]))
	}

	_, setups := apps.Setup("http://kith.test", "key")
	for _, app := range setups {
		all = append(all, "app "+app.ID)
	}
	return all
}

func TestEveryOperationHasAWorkloadOrAReason(t *testing.T) {
	covered := map[string]bool{}
	for _, r := range selectRows(regexp.MustCompile("")) {
		covered[generic(r.operation())] = true
		if r.app != "" {
			covered["app "+r.app] = true
		}
	}
	for operation := range withoutWorkload {
		assert.False(t, covered[operation], "%s has both a workload and a reason for having none", operation)
		covered[operation] = true
	}
	var required []string
	for _, operation := range operations() {
		required = append(required, generic(operation))
	}
	for _, operation := range required {
		assert.True(t, covered[operation], "%s needs a row in bench/width, or an entry in withoutWorkload if it touches no data", operation)
	}
	for operation := range maps.Keys(covered) {
		assert.True(t, slices.Contains(required, operation), "%s does not exist", operation)
	}
}

func TestMarksNameTheExceededLimits(t *testing.T) {
	costs := func(cpu time.Duration, bytes int64) result {
		return result{repeated: sample{cpu: cpu * time.Millisecond, bytes: bytes}}
	}
	slow := costs(10, 1e4)
	slow.delays[1] = maxDelay + 1
	for name, c := range map[string]struct {
		growth growth
		large  result
		want   []string
	}{
		"twice as much":            {constant, costs(20, 2e4), nil},
		"a constant job grows":     {constant, costs(21, 1e4), []string{"CPU"}},
		"a growing job grows":      {linear, costs(150, 15e4), nil},
		"bytes grow quadratically": {linear, costs(100, 1e6), []string{"BYTES"}},
		"a hide waits":             {constant, slow, []string{"DELAY"}},
		"no answer":                {constant, result{err: context.DeadlineExceeded}, []string{"TIMEOUT"}},
		"an error":                 {constant, result{err: io.EOF}, []string{"FAILED"}},
	} {
		assert.Equal(t, c.want, line{row: row{growth: c.growth}, small: costs(10, 1e4), large: c.large}.marks(), name)
	}
}
