package config

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/internal/wire"
)

// Webhook is a service that is sent events.
type Webhook struct {
	// URL is where events are posted: https, unless Private.
	URL string `koanf:"url"`
	// Secret signs them: 24 to 64 bytes in base64, perhaps after "whsec_". During a
	// rotation there are two, and each signs.
	Secret []Secret `koanf:"secret"`
	// Events are the types that it wants; none = friend.near and friend.gone.
	Events []string `koanf:"events"`
	// Private allows an address of a private network or of this machine, and http.
	Private bool `koanf:"private"`
	// Proxy is the HTTP proxy to send through, http://[USER:PASSWORD@]HOST:PORT; "" = none.
	Proxy Secret `koanf:"proxy"`
}

const mostWebhooks = 16

func (c *Config) validateWebhooks(fs *Faults) {
	if len(c.Webhooks) > mostWebhooks {
		fs.add("webhooks", fmt.Sprintf("has %d entries", len(c.Webhooks)), fmt.Sprintf("use at most %d", mostWebhooks))
	}
	seen := map[string]bool{}
	for i := range c.Webhooks {
		w := &c.Webhooks[i]
		fault := func(key, wrong, do string) {
			fs.add("webhooks", fmt.Sprintf("entry %d: %s %s", i+1, key, wrong), do)
		}
		switch err := webhook.CheckURL(w.URL, w.Private); err {
		case nil:
		case webhook.ErrURL:
			fault("url", err.Error(), "write https://HOST/PATH")
		default:
			fault("url", err.Error(), "write https://HOST/PATH with a public address, or set private: true to allow this URL")
		}
		if err := webhook.CheckProxy(w.Proxy.Reveal()); err != nil {
			fault("proxy", err.Error(), "write http://HOST:PORT or http://USER:PASSWORD@HOST:PORT")
		}
		if seen[w.URL] {
			fault("url", "is a duplicate", "remove one of the two")
		}
		seen[w.URL] = true
		if len(w.Secret) < 1 || len(w.Secret) > 2 {
			fault("secret", "must have one or two values", "write whsec_ and the output of: openssl rand -base64 32")
		}
		for _, secret := range w.Secret {
			if err := webhook.CheckSecret(secret.Reveal()); err != nil {
				fault("secret", err.Error(), "write whsec_ and the output of: openssl rand -base64 32")
			}
		}
		for _, kind := range w.Events {
			if !slices.Contains(wire.Events, kind) {
				fault("events", fmt.Sprintf("has the unknown event type %q", brief(kind)), "use "+strings.Join(wire.Events, ", "))
			}
		}
	}
}

// toStruct takes a section within a list. Nothing that it returns shows a value.
func toStruct(raw any, t reflect.Type) (v reflect.Value, wrong, do string) {
	section, ok := raw.(map[string]any)
	if !ok {
		keys := keysIn(t)
		return v, "is " + describe(raw) + ", not a section", fmt.Sprintf("write {%s: …, %s: …}", keys[0], keys[1])
	}
	v = reflect.New(t).Elem()
	for name, value := range section {
		i := slices.Index(keysIn(t), name)
		if i < 0 && t == reflect.TypeFor[ScopedKey]() { // the name may be a misplaced API key
			return v, "has an unknown key", "use " + strings.Join(keysIn(t), ", ")
		}
		if i < 0 {
			return v, fmt.Sprintf("has the unknown key %q", brief(name)), "use " + strings.Join(keysIn(t), ", ")
		}
		one, wrong, do := convert(value, t.Field(i).Type)
		if wrong != "" {
			return v, "is invalid: " + name + " " + wrong, do
		}
		v.Field(i).Set(one)
	}
	return v, "", ""
}

func keysIn(t reflect.Type) []string {
	all := make([]string, t.NumField())
	for i := range all {
		all[i] = t.Field(i).Tag.Get("koanf")
	}
	return all
}

// sectionsIn reads a list of sections from text, which is all that variables and flags
// have: it must be JSON.
func sectionsIn(text string) (list []any, ok bool) {
	return list, json.Unmarshal([]byte(text), &list) == nil
}

// showStruct writes a section of a list as YAML, secrets masked.
func showStruct(v reflect.Value) string {
	var parts []string
	for i, name := range keysIn(v.Type()) {
		switch {
		case name == "url":
			parts = append(parts, name+": "+showURL(v.Field(i).String()))
		case name != "proxy" || !v.Field(i).IsZero():
			parts = append(parts, name+": "+showValue(v.Field(i)))
		}
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// showURL is a URL of a webhook without its path, which may be a secret as well.
func showURL(raw string) string {
	shown := redacted(raw)
	if scheme, rest, ok := strings.Cut(shown, "://"); ok {
		host, _, more := strings.Cut(rest, "/")
		if shown = scheme + "://" + host; more {
			shown += "/…"
		}
	}
	return strconv.Quote(shown)
}
