// Package peer lets the nodes of a cluster call each other with HTTP/1.1 on the link port.
// The connections are encrypted, and both ends have proved that they know the cluster secret.
package peer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/mesh"
)

// Timeout limits a call whose context has no deadline.
const Timeout = 2 * time.Second

const (
	maxBytes = 64 << 20 // of a request or a reply
	prefix   = "/peer/"
)

// Net is a node's server and client for such calls.
type Net struct {
	// Mux gets the handlers of a node's parts as they open; until then, callers get an error.
	Mux *http.ServeMux

	links     *cluster.Streams
	members   *cluster.Members
	transport *http.Transport
	server    *http.Server
	serving   sync.WaitGroup
	clients   atomic.Pointer[http.Handler] // nil while the node starts
}

// New returns a Net that answers no call before Serve.
func New(links *cluster.Streams, members *cluster.Members, log *slog.Logger) *Net {
	n := &Net{Mux: http.NewServeMux(), links: links, members: members}
	n.Mux.HandleFunc("/", n.serveClient)
	n.transport = &http.Transport{
		DialContext: n.dial, DisableCompression: true, MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Minute,
	}
	n.server = &http.Server{
		Handler: n.Mux, IdleTimeout: 2 * time.Minute, ReadHeaderTimeout: 2 * time.Minute, // the dialer closes unused connections first
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelWarn), ConnContext: fence.ConnContext,
	}
	return n
}

// Serve answers calls until Close.
func (n *Net) Serve() { n.serving.Go(func() { _ = n.server.Serve(n.links.Listener()) }) }

// ServeClients sets the handler of the calls that other nodes pass on for clients.
func (n *Net) ServeClients(h http.Handler) { n.clients.Store(&h) }

// serveClient must not answer 404 while the node starts, which a client would take for a final answer.
func (n *Net) serveClient(w http.ResponseWriter, r *http.Request) {
	if h := n.clients.Load(); h != nil {
		(*h).ServeHTTP(w, r)
	} else {
		edge.Unavailable("the node is starting; try again").Write(w)
	}
}

// Close closes the server and the transport.
func (n *Net) Close() {
	_ = n.server.Close()
	n.serving.Wait()
	n.transport.CloseIdleConnections()
}

// host is the URL host under which the transport reaches a node, with the scheme http.
func host(node mesh.Node) string { return "node-" + strconv.Itoa(int(node)) }

func (n *Net) dial(ctx context.Context, _, address string) (net.Conn, error) {
	var node mesh.Node
	if _, err := fmt.Sscanf(address, "node-%d:", &node); err != nil {
		return nil, fmt.Errorf("%s is not a node: %w", address, err)
	}
	return n.links.Dial(ctx, node)
}

// Route carries clients' sockets and calls to one node.
type Route struct {
	Net  *Net
	Node mesh.Node
}

// Dial opens a connection to the node.
func (r Route) Dial(ctx context.Context) (net.Conn, error) { return r.Net.links.Dial(ctx, r.Node) }

// RoundTrip sends a request to the node.
func (r Route) RoundTrip(req *http.Request) (*http.Response, error) {
	out, to := *req, *req.URL
	to.Scheme, to.Host = "http", host(r.Node)
	out.URL = &to
	return r.Net.transport.RoundTrip(&out)
}

// Call names a call between nodes. Its request Q and its reply A travel as JSON.
type Call[Q, A any] string

// Handle makes this node answer the call. The caller gets the text of an error.
func (c Call[Q, A]) Handle(n *Net, answer func(context.Context, Q) (A, error)) {
	n.Mux.HandleFunc("POST "+prefix+string(c), func(w http.ResponseWriter, r *http.Request) {
		var request Q
		if err := readJSON(r.Body, &request); err != nil {
			http.Error(w, "malformed request", http.StatusBadRequest)
			return
		}
		var body []byte
		reply, err := answer(r.Context(), request)
		if err == nil {
			body, err = json.Marshal(&reply)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = w.Write(body)
	})
}

// Ask calls another node.
func (c Call[Q, A]) Ask(ctx context.Context, n *Net, node mesh.Node, request Q) (A, error) {
	return c.Send(ctx, n.transport, host(node), request)
}

// AskAll calls all other members concurrently. It returns their replies, and the sorted
// names of those that failed or did not answer in time.
func (c Call[Q, A]) AskAll(ctx context.Context, n *Net, request Q) (replies map[mesh.Node]A, silent []string) {
	replies = map[mesh.Node]A{}
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, m := range n.members.View().Others {
		if !m.Here() {
			continue
		}
		calls.Go(func() {
			reply, err := c.Ask(ctx, n, m.Node, request)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				silent = append(silent, m.Name)
				return
			}
			replies[m.Node] = reply
		})
	}
	calls.Wait()
	slices.Sort(silent)
	return replies, silent
}

// Send makes the call through via.
func (c Call[Q, A]) Send(ctx context.Context, via http.RoundTripper, host string, request Q) (reply A, err error) {
	if _, bounded := ctx.Deadline(); !bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, Timeout)
		defer cancel()
	}
	body, err := json.Marshal(&request)
	if err != nil {
		return reply, fmt.Errorf("call %s: %w", c, err)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+host+prefix+string(c), bytes.NewReader(body))
	if err != nil {
		return reply, fmt.Errorf("call %s: %w", c, err)
	}
	resp, err := via.RoundTrip(req)
	if err != nil {
		return reply, fmt.Errorf("call %s: %w", c, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 512))
		return reply, fmt.Errorf("call %s: %w", c, refusal(resp.StatusCode, text))
	}
	if err := readJSON(resp.Body, &reply); err != nil {
		return reply, fmt.Errorf("call %s: %w", c, err)
	}
	return reply, nil
}

// errUnknownCall says that a node has no handler for a call, because it runs an earlier release.
var errUnknownCall = errors.New("the node does not know this call")

// refusal returns the error of a response other than 200.
func refusal(status int, text []byte) error {
	// An unknown path reaches the public routes, whose pages allow only GET.
	if status == http.StatusNotFound || status == http.StatusMethodNotAllowed {
		return errUnknownCall
	}
	return errors.New(strings.TrimSpace(string(text)))
}

// readJSON reads a body to its end, so that the connection can be reused.
func readJSON(body io.Reader, into any) error {
	data, err := io.ReadAll(io.LimitReader(body, maxBytes))
	if err != nil {
		return err
	}
	return json.Unmarshal(data, into)
}
