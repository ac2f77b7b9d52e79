package demo

import (
	"cmp"
	"encoding/json"
	"io"
	"log"
	"math"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"

	"github.com/kith-nearby/kith/node"
)

// handler is what answers at the one address of several nodes: a round-robin
// balancer. What the map page asks of the nodes as such it answers itself.
func (d *devNodes) handler() http.Handler {
	own := http.NewServeMux()
	own.HandleFunc("GET /dev/nodes.json", d.serveNodes)
	own.HandleFunc("POST /dev/nodes/{name}/kill", d.serveKill)
	guarded := http.NewCrossOriginProtection().Handler(own) // no page of another site kills a node
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/dev/nodes") {
			d.forward(w, r)
			return
		}
		if !asThisMachine(r) {
			http.Error(w, "this path is available only through localhost", http.StatusForbidden)
			return
		}
		guarded.ServeHTTP(w, r)
	})
}

func (d *devNodes) forward(w http.ResponseWriter, r *http.Request) {
	if to := d.next(); to != nil {
		to.ServeHTTP(w, r)
		return
	}
	away503(w)
}

// forwardAdmin does not take turns, because the operator's page charts one node.
func (d *devNodes) forwardAdmin(w http.ResponseWriter, r *http.Request) {
	if n := d.operated(); n != nil {
		wayTo(n.AdminURL()).ServeHTTP(w, r)
		return
	}
	away503(w)
}

// operated returns the first node that runs or drains, or nil.
func (d *devNodes) operated() *node.Node {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.nodes {
		if n := cmp.Or(d.nodes[i].run, d.nodes[i].draining); n != nil {
			return n
		}
	}
	return nil
}

func away503(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "1")
	http.Error(w, "the node has just stopped; try again", http.StatusServiceUnavailable)
}

// next returns the next live node in turn, or nil if there is none.
func (d *devNodes) next() http.Handler {
	d.mu.Lock()
	defer d.mu.Unlock()
	for range d.nodes {
		n := &d.nodes[d.turn]
		d.turn = (d.turn + 1) % len(d.nodes)
		if n.way != nil {
			return n.way
		}
	}
	return nil
}

// wayTo hands requests and WebSockets to a node. Their connections end with its own.
func wayTo(base string) http.Handler {
	to, err := url.Parse(base)
	if err != nil {
		panic(err) // a node gave it
	}
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(to)
			r.Out.Host = r.In.Host // by which the node judges a browser's origin
		},
		Transport:    &http.Transport{DisableKeepAlives: true}, // a killed node leaves nothing open
		ErrorLog:     log.New(io.Discard, "", 0),
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { away503(w) },
	}
}

// serveNodes lists the nodes for the map page.
func (d *devNodes) serveNodes(w http.ResponseWriter, _ *http.Request) {
	type row struct {
		Name string `json:"name"`
		Back int    `json:"back_s"` // seconds until a dead node returns; 0 = it lives
	}
	d.mu.Lock()
	all := make([]row, len(d.nodes))
	for i := range d.nodes {
		all[i].Name = d.nodes[i].name
		if d.nodes[i].run == nil {
			all[i].Back = max(1, int(math.Ceil(time.Until(d.nodes[i].back).Seconds())))
		}
	}
	d.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(all)
}

func (d *devNodes) serveKill(w http.ResponseWriter, r *http.Request) {
	if err := d.kill(r.PathValue("name")); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
