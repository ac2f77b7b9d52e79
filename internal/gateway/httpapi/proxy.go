package httpapi

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
)

// callKind says where a user's call is served.
type callKind uint8

const (
	userCall   callKind = iota // at the user's home
	viewCall                   // a userCall that app keys may make
	reportCall                 // at the user's home, which it creates if necessary
	readCall                   // where it arrives; the home only counts it against the user's limits
)

// chargeTimeout bounds how long a readCall waits for the user's home.
const chargeTimeout = time.Second

// forward answers a call through the user's home. It returns false if this node is to
// serve the call.
func (p *publicAPI) forward(w http.ResponseWriter, r *http.Request, c *caller, kind callKind) (answered bool) {
	if mayBeSOS(r) && fence.Paused(r.Context()) {
		return p.refuseUnlessSOS(w, r, c)
	}
	if p.ports.Router == nil {
		return false
	}
	if kind == readCall && edge.IsForwarded(r) {
		if r.URL.Path == "/v1/history" {
			p.ports.Histories.AwaitFixes(r.Context(), c.id)
		}
		w.WriteHeader(http.StatusNoContent) // admit has counted it
		return true
	}
	home, err := p.ports.Router.Route(r.Context(), ports.RouteQuery{User: c.id, Public: c.public, Claim: kind == reportCall, Forwarded: edge.IsForwarded(r)})
	if (err != nil || home != nil) && !edge.IsForwarded(r) {
		if body, ok := p.peekSOS(w, r); ok {
			return p.forwardSOS(w, r, body, c, home)
		}
	}
	switch {
	case kind == readCall:
		return home != nil && overLimit(w, r, vouching{home, c})
	case err != nil:
		p.fail(err).Write(w)
	case home == nil:
		return false
	default:
		p.ports.Hub.CountProxiedCall()
		if r.ContentLength != 0 {
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyWithin))
		}
		edge.ProxyCall(w, r, vouching{home, c})
	}
	return true
}

// overLimit has the home count a call, and answers if the home refuses it. While the home
// is unreachable, only this node's limits apply.
func overLimit(w http.ResponseWriter, r *http.Request, home ports.Peer) bool {
	ctx, cancel := context.WithTimeout(r.Context(), chargeTimeout)
	defer cancel()
	charge := r.Clone(ctx)
	charge.Body, charge.ContentLength, charge.TransferEncoding, charge.Close = nil, 0, nil, false
	charge.Header = http.Header{"Authorization": r.Header["Authorization"]}
	resp, err := home.RoundTrip(charge)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, resp.Body)
	if resp.StatusCode != http.StatusTooManyRequests {
		return false
	}
	seconds, _ := strconv.Atoi(resp.Header.Get("Retry-After"))
	tooMany(time.Duration(seconds) * time.Second).Write(w)
	return true
}
