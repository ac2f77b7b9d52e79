package config

import (
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// Print writes the configuration as YAML, each line with where its value came
// from. Secrets are masked, so the output is for reading and not for loading.
func Print(w io.Writer, c Config, origin Origin) error {
	var b strings.Builder
	section, subsection := "", ""
	for _, e := range schema {
		head, name, within := strings.Cut(e.key, ".")
		if !within {
			fmt.Fprintf(&b, "%-46s # %s\n", head+": "+e.show(&c), origin[e.key])
			continue
		}
		if head != section {
			section = head
			fmt.Fprintf(&b, "%s:\n", head)
		}
		if inner, last, nested := strings.Cut(name, "."); nested {
			if inner != subsection {
				subsection = inner
				fmt.Fprintf(&b, "  %s:\n", inner)
			}
			name = "  " + last
		}
		line := fmt.Sprintf("  %s: %s", name, e.show(&c))
		fmt.Fprintf(&b, "%-46s # %s\n", line, origin[e.key])
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// show gives the value of a key as YAML.
func (e entry) show(c *Config) string {
	switch e.key {
	case "ui.tiles_attribution": // public HTML, which would be masked as a malformed URL
		return strconv.Quote(c.UI.TilesAttribution)
	case "auth.client_friends":
		return strconv.FormatBool(c.Auth.AllowsClientFriends())
	case "strangers.replies":
		if c.Strangers.Replies == nil {
			return "auto"
		}
		return strconv.FormatBool(*c.Strangers.Replies)
	case retentionKey:
		return c.Store.showRetention()
	case "history.enabled":
		return strconv.FormatBool(c.History.Stored())
	case "ui.tiles_url":
		return strings.NewReplacer("%7B", "{", "%7D", "}").Replace(showValue(e.field(c)))
	}
	return showValue(e.field(c))
}

func showValue(v reflect.Value) string {
	switch value := v.Interface().(type) {
	case time.Duration:
		return shortDuration(value)
	case Secret:
		return strconv.Quote(value.masked())
	case string:
		if strings.Contains(value, "://") {
			value = redacted(value)
		} else if strings.Contains(value, "password=") || strings.HasPrefix(value, "postgres") && strings.Contains(value, "@") { // a connection string that is not a URL
			value = mask
		}
		return strconv.Quote(value)
	case float64:
		return strconv.FormatFloat(value, 'f', -1, 64)
	}
	switch v.Kind() {
	case reflect.Slice:
	case reflect.Struct:
		return showStruct(v)
	default:
		return fmt.Sprint(v.Interface())
	}
	items := make([]string, v.Len())
	for i := range items {
		items[i] = showValue(v.Index(i))
	}
	return "[" + strings.Join(items, ", ") + "]"
}

// shortDuration drops the zero parts that time.Duration prints: 10m, not 10m0s.
func shortDuration(d time.Duration) string {
	s := d.String()
	if d != 0 && strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
