package config

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
)

// tidy removes what environment files leave around a value: spaces, a carriage return, a
// byte order mark, and quotes, which docker --env-file passes on.
//
// Secrets keep their quotes and marks, with a warning: a backend that reads the same
// file signs with those bytes.
func (l *loading) tidy(e entry, raw any, from string) any {
	if list, isList := raw.([]any); isList && e.key == "auth.audience" {
		return joinAudiences(list)
	}
	text, ok := raw.(string)
	if !ok {
		return raw
	}
	value := strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))
	inner, quoted := unquote(value)
	switch {
	case e.secret && quoted:
		l.warn("%s (%s) is enclosed in quotes, which count as part of the secret; remove them unless the other side has them too", e.key, from)
	case e.secret && strings.ContainsAny(text, "\ufeff\x00"):
		l.warn("%s (%s) has a byte order mark or is UTF-16, which changes the secret; save it as UTF-8 without a mark", e.key, from)
	case e.secret && e.kind.Kind() == reflect.Slice && (strings.HasPrefix(value, "[") || strings.ContainsAny(value, "\n\"")):
		l.warn("%s (%s) has brackets, quotes or line breaks, which count as part of the secrets; write the list as one,two", e.key, from)
	case e.secret:
	case e.key == "store.url" && inner != text && l.databaseExists(text):
		l.warn("%s (%s) ends in white space, and so does the name of the database file; stop the node and correct both", e.key, from)
	default:
		return inner
	}
	return raw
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

func unquote(s string) (string, bool) {
	for _, quotes := range [][2]string{{`"`, `"`}, {"'", "'"}, {"“", "”"}} {
		rest, opened := strings.CutPrefix(s, quotes[0])
		if inner, closed := strings.CutSuffix(rest, quotes[1]); opened && closed && !strings.Contains(inner, quotes[1]) {
			return inner, true
		}
	}
	return s, false
}
