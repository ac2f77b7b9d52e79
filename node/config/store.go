package config

import (
	"net/url"
	"strings"
)

// Postgres reports whether URL names a PostgreSQL database.
func (s Store) Postgres() bool {
	return strings.HasPrefix(s.URL, "postgres://") || strings.HasPrefix(s.URL, "postgresql://")
}

// validPostgresURL checks the URL with one host at a time, because url.Parse rejects some
// host lists. It returns no error, which would quote the password.
func validPostgresURL(raw string) bool {
	_, rest, _ := strings.Cut(raw, "://")
	end := strings.IndexAny(rest+"/", "/?#")
	start := strings.LastIndexByte(rest[:end], '@') + 1
	for host := range strings.SplitSeq(rest[start:end], ",") {
		if u, err := url.Parse("postgres://" + rest[:start] + host + rest[end:]); err != nil || strings.Contains(u.Path+u.Fragment, "@") {
			return false
		}
	}
	return true
}
