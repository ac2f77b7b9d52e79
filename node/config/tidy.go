package config

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
)

// quoted matches a value in quotes, which docker --env-file passes on.
var quoted = regexp.MustCompile(`^("[^"]*"|'[^']*'|“[^”]*”)$`)

// hasMark reports whether a value has a byte order mark, or the NULs of UTF-16.
func hasMark(value string) bool { return strings.ContainsAny(value, "\ufeff\x00") }

// take sets a key from one source, without the white space that environment files leave around text.
func (l *loading) take(e entry, raw any, from string) *Fault {
	if list, isList := raw.([]any); isList && e.key == "auth.audience" {
		return e.set(&l.config, joinAudiences(list))
	}
	text, isText := raw.(string)
	if !isText {
		return e.set(&l.config, raw)
	}
	value := strings.TrimSpace(text)
	switch {
	case e.secret:
		l.checkSecret(e, value, from)
	case quoted.MatchString(value):
		return &Fault{Key: e.key, Wrong: "is enclosed in quotes, which would count as part of the value", Do: "remove them"}
	case hasMark(value):
		return &Fault{Key: e.key, Wrong: "has a byte order mark or is UTF-16", Do: "save it as UTF-8 without a mark"}
	case e.key == "store.url" && value != text && l.databaseExists(text):
		// The trimmed name would start an empty database beside that one.
		return &Fault{Key: e.key, Wrong: "ends in white space, and so does the name of the database file", Do: "stop the node and correct both"}
	}
	return e.set(&l.config, value)
}

// checkSecret only warns, because a backend that reads the same file signs with the same bytes.
func (l *loading) checkSecret(e entry, value, from string) {
	looksLikeYAML := strings.HasPrefix(value, "[") || strings.ContainsAny(value, "\n\"")
	switch {
	case quoted.MatchString(value):
		l.warn("%s (%s) is enclosed in quotes, which count as part of the secret; remove them unless the other side has them too", e.key, from)
	case hasMark(value):
		l.warn("%s (%s) has a byte order mark or is UTF-16, which changes the secret; save it as UTF-8 without a mark", e.key, from)
	case e.kind.Kind() == reflect.Slice && looksLikeYAML:
		l.warn("%s (%s) has brackets, quotes or line breaks, which count as part of the secrets; write the list as one,two", e.key, from)
	}
}

// joinAudiences turns a list of names into one string. Any other list is returned for its caller
// to refuse: an empty one must not turn the check off.
func joinAudiences(list []any) any {
	var names []string
	for _, item := range list {
		if name, _ := item.(string); strings.TrimSpace(name) != "" {
			names = append(names, name)
		}
	}
	if len(names) == 0 || len(names) < len(list) {
		return list
	}
	return strings.Join(names, ",")
}

func (l *loading) databaseExists(url string) bool {
	path := strings.TrimPrefix(url, "sqlite:")
	for _, dir := range []string{"", l.config.Node.Data, l.writtenData} {
		if _, err := os.Stat(filepath.Join(dir, path)); err == nil {
			return true
		}
	}
	return false
}
