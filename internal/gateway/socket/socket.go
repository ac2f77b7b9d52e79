package socket

import (
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/gobwas/ws"
	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

// Subprotocol is what clients may ask for; none is the same.
const Subprotocol = "kith.v1.json"

// SocketPorts is what the WebSocket side needs of the rest.
type SocketPorts struct {
	Live      ports.Live
	Accounts  ports.SocketAccounts
	Rooms     ports.Rooms // nil = there are none here
	Readiness ports.Readiness
	Strangers ports.Strangers   // nil = they are disabled
	Far       ports.Far         // likewise
	Router    ports.Router      // nil = this is the only node
	Keys      ports.Keys        // nil = only JWTs are accepted
	Viewers   ports.Viewers     // nil = there are no follow links
	Links     ports.FollowLinks // likewise
	SOS       ports.SOS         // nil = sos messages are unavailable
	Allowed   ports.Allowed     // nil = no `allowed` frames are sent
}

// Sockets takes WebSocket connections: an http.Handler for GET /v1/ws.
type Sockets struct {
	hub      *Hub
	ports    SocketPorts
	auth     *edge.Auth
	most     int // connections at once
	node     *rate.Limiter
	refusals *rate.Limiter
	byIP     *edge.Allowances
	up       ws.HTTPUpgrader
}

// NewSockets returns the handler. The hub is made first, since the actors' host
// needs it before there is a Live.
func NewSockets(hub *Hub, ports SocketPorts, auth *edge.Auth) *Sockets {
	cfg := &hub.cfg
	s := &Sockets{
		hub: hub, ports: ports, auth: auth, most: cfg.MaxConns, node: limiter(cfg.ConnectsPerS),
		byIP: edge.NewAllowances(), refusals: limiter(plainRefusals),
		up: ws.HTTPUpgrader{Timeout: 5 * time.Second, Protocol: func(p string) bool { return p == Subprotocol }},
	}
	if files := openFiles() - FileReserve; files > 0 && (s.most == 0 || files < s.most) {
		s.most = files
	}
	return s
}

func limiter(perS float64) *rate.Limiter {
	if perS == 0 {
		return rate.NewLimiter(rate.Inf, 0)
	}
	return rate.NewLimiter(rate.Limit(perS), max(1, int(2*perS)))
}

// ServeHTTP upgrades the request, or refuses it with a Problem. It returns as
// soon as the hub has the connection, so that the server's buffers of
// the request are given back.
func (s *Sockets) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if reason, p := s.mayConnect(r); p != nil {
		s.hub.metrics.RefusedUpgrades.WithLabelValues(reason).Inc()
		p.Write(w)
		return
	}
	later := s.hub.logins.full() && !edge.IsForwarded(r)
	if !s.admit(r) {
		s.hub.metrics.RefusedUpgrades.WithLabelValues("full").Inc()
		s.refuse("this node has reached its connection limit; try again").Write(w)
		return
	}
	switch c := s.start(w, r); {
	case c == nil:
		s.hub.open.Add(-1)
		s.hub.metrics.RefusedUpgrades.WithLabelValues("handshake").Inc()
	case later: // browsers cannot read the Retry-After of an upgrade
		retry := s.hub.logins.retryAfter()
		s.hub.crowd.note(retry)
		s.hub.metrics.RefusedUpgrades.WithLabelValues("rate").Inc()
		c.closeFor(retry, model.Overloaded, "The server is busy.")
	case LoginsQueued(s.hub):
		s.hub.crowd.note(0)
	}
}

func (s *Sockets) admit(r *http.Request) bool {
	if n := s.hub.open.Add(1) + s.hub.upstreams.Load(); s.most > 0 && n > int64(s.most) && !inMemory(r) {
		s.hub.open.Add(-1)
		return false
	}
	return true
}

// mayConnect checks what can be checked before the upgrade.
func (s *Sockets) mayConnect(r *http.Request) (reason string, _ *edge.Problem) {
	now, notReady := s.hub.cfg.Now(), s.ports.Readiness.NotReady()
	switch {
	case s.hub.draining.Load():
		return "not_ready", s.refuse("this node is draining; try again")
	case !s.hub.cfg.Fence.Trusted(0):
		return "not_ready", s.refuse("this node was paused; try again")
	case notReady != "" && notReady != ports.Fenced && notReady != ports.StoreFull:
		return "not_ready", s.refuse("this node is not ready (" + notReady + "); try again")
	case edge.IsForwarded(r): // the entry node has checked the rest
	case !s.hub.cfg.Origins.Allows(r):
		return "origin", edge.NewProblem(http.StatusForbidden, wire.Forbidden, "connections from this origin are not allowed; add it to gateway.origins")
	case !offersOurs(r.Header.Values("Sec-WebSocket-Protocol")):
		p := edge.NewProblem(http.StatusBadRequest, wire.BadField, "none of the offered subprotocols is supported; offer %s, or none", Subprotocol)
		p.Field = "Sec-WebSocket-Protocol"
		return "subprotocol", p
	case s.hub.refusesAsUnfit(r):
		return "not_ready", comeBack("this node refuses some logins that the others accept; try another")
	case s.hub.refusesUpgrade(r):
		return "balance", comeBack("this node has more than its share of clients; try another")
	case s.hub.logins.full() && s.refusals.AllowN(now, 1):
		return "rate", s.refuse(tooFast)
	case !s.ipMay(r, now):
		// One address must not make the node crowded, unless it may be a proxy that is not listed.
		if ip, _ := s.hub.cfg.Proxies.Client(r); ip.IsPrivate() {
			s.hub.crowd.note(0)
		}
		return "rate", comeBack(tooFast)
	case !s.node.AllowN(now, 1):
		return "rate", s.refuse(tooFast)
	}
	return "", nil
}

const tooFast = "too many connections are being opened; try again"

// refuse is comeBack for a cause that lies with the node.
func (s *Sockets) refuse(detail string) *edge.Problem {
	s.hub.crowd.note(0)
	return comeBack(detail)
}

// comeBack is a refusal for now. Retry-After differs, so that those refused
// together do not come back together.
func comeBack(detail string) *edge.Problem {
	return edge.Unavailable(detail).RetryAfter(time.Second + time.Duration(rand.Int64N(int64(4*time.Second))))
}

func offersOurs(offers []string) bool {
	none := true
	for _, list := range offers {
		for offer := range strings.SplitSeq(list, ",") {
			offer = strings.TrimSpace(offer)
			if offer == Subprotocol {
				return true
			}
			none = none && offer == ""
		}
	}
	return none
}

// ipMay reports whether one more connection may come from where r came from. An
// address on this machine stands for a proxy that is not known as one, and may
// stand for many clients.
func (s *Sockets) ipMay(r *http.Request, now time.Time) bool {
	if s.hub.cfg.IPConnects == 0 {
		return true
	}
	ip, ok := s.hub.cfg.Proxies.Client(r)
	if !ok || ip.IsLoopback() {
		return true
	}
	clock, perS := s.hub.At(now), s.hub.cfg.IPConnects
	one := s.byIP.Hold(edge.LimitAddress(ip).String(), clock)
	defer one.LetGo()
	return one.Requests.Take(clock, edge.Quota{PerS: perS, Burst: max(1, int(5*perS))}, 1) == 0
}

// start upgrades the request and starts the connection's goroutine. It returns nil on failure.
func (s *Sockets) start(w http.ResponseWriter, r *http.Request) *Conn {
	if p := checkHandshake(r.Header); p != nil {
		p.Write(w)
		return nil
	}
	nc, rw, _, err := s.up.Upgrade(r, w)
	if err != nil {
		if nc != nil {
			_ = nc.Close()
		}
		return nil
	}
	var early []byte
	if n := rw.Reader.Buffered(); n > 0 { // the client did not wait for our answer
		early, _ = rw.Reader.Peek(n)
	}
	c := s.adopt(nc, early, edge.IsForwarded(r))
	if c == nil {
		_ = nc.Close()
	}
	return c
}

// adopt starts the connection's goroutine; early is what was read from it
// already. Nil if the hub is closed.
func (s *Sockets) adopt(nc net.Conn, early []byte, forwarded bool) *Conn {
	hub := s.hub
	if hub.begin() != nil {
		return nil
	}
	s.prepare(nc)
	now := hub.clock()
	c := &Conn{sockets: s, net: nc, id: model.ConnID(hub.connIDs.Add(1)), since: uint32(now / time.Second)}
	c.spoke.conn, c.forwarded, c.due.phaseEnd = c, forwarded, now+hub.cfg.ConnectWithin
	c.useDescriptor()
	c.in.give(early)
	c.traffic.heard.Store(int64(now))
	hub.conns.put(c.id, c)
	c.count(1)
	hub.crowd.count(hub.open.Load())
	hub.metrics.upgrades.Inc()
	c.mu.Lock() // others know it now, and may close it
	hub.pulse.arm(c, c.due.phaseEnd)
	c.mu.Unlock()
	if hub.ctx.Err() != nil { // Stop may have looked before the connection was there
		c.kill()
	}
	go c.run()
	return c
}

func (s *Sockets) prepare(nc net.Conn) {
	_ = nc.SetDeadline(time.Time{}) // the server's deadlines for requests
	if size := s.hub.cfg.SendBuffer; size > 0 {
		if b, ok := rawConn(nc).(interface{ SetWriteBuffer(int) error }); ok {
			_ = b.SetWriteBuffer(size)
		}
	}
}
