package httpapi

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// A request without the field on starts an SOS. One that has another switch may be meant to end it,
// and is refused. Other unknown fields are ignored, because no SOS is refused without need.

var (
	// switchNames are the names of switches, whatever their value. A number alone may be a speed or a battery level.
	switchNames = []string{"on", "off", "active", "enable", "enabled", "disable", "disabled", "cancel", "stop", "end", "sos"}
	// offWords make a switch of any field.
	offWords = []string{"false", "off", "inactive", "disable", "disabled", "cancel", "stop", "end"}
)

type sosInput struct {
	Body *SOSChangeBody

	query url.Values
}

// Resolve implements huma.Resolver.
func (in *sosInput) Resolve(ctx huma.Context) []error {
	address := ctx.URL()
	in.query = address.Query()
	return nil
}

// ambiguous reports whether the request has a switch such as "off" in place of the field on.
func (in *sosInput) ambiguous() bool {
	body := cmp.Or(in.Body, &SOSChangeBody{})
	if body.On != nil {
		return false
	}
	for name, value := range body.unknown {
		if isSwitch(name, value) {
			return true
		}
	}
	for name := range in.query {
		value := in.query.Get(name)
		asksToStart := name == "on" && (value == "true" || value == "1")
		if !asksToStart && isSwitch(name, value) {
			return true
		}
	}
	return false
}

func isSwitch(name string, value any) bool {
	if slices.Contains(switchNames, strings.ToLower(name)) {
		return true
	}
	switch value := value.(type) {
	case bool:
		return true
	case string:
		return slices.Contains(offWords, strings.ToLower(value))
	}
	return false
}
