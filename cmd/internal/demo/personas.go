package demo

import (
	"net"
	"net/http"
	"strings"
	"sync/atomic"
)

// personas are people whom one may be on the map page, with their tokens. The
// zero value has none yet.
type personas struct{ json atomic.Pointer[[]byte] }

// ServeHTTP answers only requests to this machine by a name of its own: a page
// from elsewhere whose name leads here must not read the tokens.
func (p *personas) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !asThisMachine(r) {
		http.Error(w, "this path is available only through localhost", http.StatusForbidden)
		return
	}
	said := p.json.Load()
	if said == nil {
		w.Header().Set("Retry-After", "1")
		http.Error(w, "the demo users are not ready yet", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(*said)
}

// asThisMachine reports whether a request names this machine as the host that it asks.
func asThisMachine(r *http.Request) bool {
	host, _, err := net.SplitHostPort(r.Host)
	if err != nil {
		host = r.Host
	}
	ip := net.ParseIP(strings.Trim(host, "[]"))
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
