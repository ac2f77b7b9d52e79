package edge

import (
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/kith-nearby/kith/internal/wire"
)

// Origins decides which browser pages may use the public port. The zero value
// lets in only pages that the node itself served.
type Origins struct {
	allowed  map[string]bool
	patterns [][2]string // what precedes and follows the * of an entry
	loopback bool
}

// NewOrigins allows the listed origins ("https://app.example.org", "capacitor://localhost",
// or "https://*.example.org" for all subdomains), and with loopback also every page from this
// machine. An entry that is not an origin matches nothing.
func NewOrigins(list []string, loopback bool) Origins {
	o := Origins{allowed: make(map[string]bool, len(list)), loopback: loopback}
	for _, s := range list {
		s = canonical(strings.TrimSuffix(s, "/"))
		if scheme, domain, ok := strings.Cut(s, "://*."); ok {
			o.patterns = append(o.patterns, [2]string{scheme + "://", "." + domain})
		} else {
			o.allowed[s] = true
		}
	}
	return o
}

// canonical returns an origin as browsers send it: in lower case, and without a default port.
func canonical(origin string) string {
	if origin = strings.ToLower(origin); strings.HasPrefix(origin, "https:") {
		return strings.TrimSuffix(origin, ":443")
	} else if strings.HasPrefix(origin, "http:") {
		return strings.TrimSuffix(origin, ":80")
	}
	return origin
}

// Allows reports whether r comes from a page that may call. A request without
// an Origin is not from a page of another site.
func (o Origins) Allows(r *http.Request) bool {
	origin := r.Header.Get("Origin")
	return origin == "" || o.listed(origin) || sameOrigin(origin, r)
}

func (o Origins) listed(origin string) bool {
	if origin = canonical(origin); o.allowed[origin] {
		return true
	}
	for _, p := range o.patterns {
		if host, ok := strings.CutPrefix(origin, p[0]); ok && strings.HasSuffix(host, p[1]) && !strings.ContainsAny(host, "/?#@") {
			return true
		}
	}
	if !o.loopback {
		return false
	}
	u, err := url.Parse(origin)
	return err == nil && LoopbackHost(u.Host)
}

func sameOrigin(origin string, r *http.Request) bool {
	u, err := url.Parse(origin)
	return err == nil && u.Host != "" && canonical(u.Scheme+"://"+u.Host) == canonical(u.Scheme+"://"+r.Host)
}

// LoopbackHost reports whether a Host header or URL host, with or without port,
// names this machine.
func LoopbackHost(host string) bool {
	name := HostName(host)
	if strings.EqualFold(name, "localhost") {
		return true
	}
	ip := net.ParseIP(name)
	return ip != nil && ip.IsLoopback()
}

// HostName is the host without port and brackets.
func HostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		return name
	}
	return strings.Trim(host, "[]")
}

// CORS answers preflights of allowed origins itself and tells browsers which
// page may read an answer. A page of another origin that would change something
// is refused: its browser may add a password that it remembers.
func (o Origins) CORS(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin := r.Header.Get("Origin")
		w.Header().Add("Vary", "Origin")
		if origin == "" {
			next.ServeHTTP(w, r)
			return
		}
		if !o.Allows(r) {
			if r.Method != http.MethodGet && r.Method != http.MethodHead {
				NewProblem(http.StatusForbidden, wire.Forbidden, "requests from this origin are not allowed; add it to gateway.origins").Write(w)
				return
			}
			next.ServeHTTP(w, r)
			return
		}
		h := w.Header()
		h.Set("Access-Control-Allow-Origin", origin)
		if r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != "" {
			h.Set("Access-Control-Allow-Methods", "GET, POST, PUT, DELETE")
			// Tracing libraries add headers of their own.
			h.Set("Access-Control-Allow-Headers", strings.TrimSuffix("Authorization, Content-Type, "+r.Header.Get("Access-Control-Request-Headers"), ", "))
			h.Add("Vary", "Access-Control-Request-Headers")
			h.Set("Access-Control-Max-Age", "600")
			w.WriteHeader(http.StatusNoContent)
			return
		}
		h.Set("Access-Control-Expose-Headers", "Link, Retry-After, Kith-Partial")
		next.ServeHTTP(w, r)
	})
}
