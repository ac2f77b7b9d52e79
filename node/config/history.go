package config

import (
	"net/url"
	"time"
)

// History says whether and where fixes are stored.
type History struct {
	// Enabled stores fixes; nil = true. If false, an acknowledgement means accepted.
	Enabled *bool `koanf:"enabled"`
	// URL is a PostgreSQL database for history alone; "" = store.url.
	URL string `koanf:"url"`
	// ArchiveURL is s3://BUCKET/PREFIX; "" = history stays in the database.
	ArchiveURL string `koanf:"archive_url"`
	// ArchiveAfter is how long after its end, in UTC, a day is archived; 0 = at once.
	ArchiveAfter time.Duration `koanf:"archive_after"`
}

// Stored reports whether fixes are stored.
func (h History) Stored() bool { return h.Enabled == nil || *h.Enabled }

func (c *Config) validateHistory(fs *Faults) {
	h := &c.History
	for _, s := range [...]struct{ key, value string }{{"history.url", h.URL}, {"history.archive_url", h.ArchiveURL}} {
		if s.value != "" && !c.Store.Postgres() {
			fs.add(s.key, "requires PostgreSQL", "remove it, or set store.url to a PostgreSQL database")
			return
		}
	}
	if h.URL != "" && (!Store{URL: h.URL}.Postgres() || !validPostgresURL(h.URL)) {
		fs.add("history.url", "is not a PostgreSQL URL", "write postgres://USER:PASSWORD@HOST:PORT/DATABASE, and percent-encode special characters in the password")
	}
	if u, err := url.Parse(h.ArchiveURL); h.ArchiveURL != "" &&
		(err != nil || u.Scheme != "s3" || u.Host == "" || u.Port() != "" || u.User != nil || u.RawQuery != "" || u.Fragment != "") {
		fs.add("history.archive_url", "is not an S3 URL", "write s3://BUCKET/PREFIX, and set the endpoint and credentials in the AWS_ environment variables")
	}
	between(fs, "history.archive_after", h.ArchiveAfter, 0, 10*365*24*time.Hour)
}
