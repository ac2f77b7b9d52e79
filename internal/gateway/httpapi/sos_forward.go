package httpapi

import (
	"bytes"
	"context"
	"io"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
)

// sosHomeTimeout is how long an SOS waits for the user's home, which knows the position.
const sosHomeTimeout = 3 * time.Second

// mayBeSOS reports whether a request is for a route that can start an SOS.
func mayBeSOS(r *http.Request) bool {
	return r.URL.Path == sosPath || r.URL.Path == choicesPath || strings.HasPrefix(r.URL.Path, "/in/")
}

// peekSOS returns the body of a request that starts or ends an SOS. It leaves r.Body unread.
func (p *publicAPI) peekSOS(w http.ResponseWriter, r *http.Request) (body []byte, ok bool) {
	if !mayBeSOS(r) || r.ContentLength > smallBody {
		return nil, false
	}
	if r.ContentLength != 0 {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyWithin))
		var err error
		body, err = peekBody(r, smallBody+1)
		if err != nil || len(body) > smallBody {
			return nil, false
		}
	}
	switch r.URL.Path {
	case sosPath:
		return body, true
	case choicesPath:
		return body, isSOSChoice(body)
	}
	report, err := apps.Decode(r.URL.RawQuery, body, p.millis())
	return body, err == nil && report.SOS
}

// refuseUnlessSOS replaces forward for a call that may have waited through a pause. An SOS is
// served here, since the home could not tell that it is late.
func (p *publicAPI) refuseUnlessSOS(w http.ResponseWriter, r *http.Request, c *caller) (answered bool) {
	if _, c.homeless = p.peekSOS(w, r); !c.homeless {
		edge.Paused().Write(w)
	}
	return !c.homeless
}

// forwardSOS is forward for an SOS, which cannot wait until a dead home has been replaced. If
// home is nil or fails, this node is to serve the call.
func (p *publicAPI) forwardSOS(w http.ResponseWriter, r *http.Request, body []byte, c *caller, home ports.Peer) (answered bool) {
	if home != nil {
		ctx, cancel := context.WithTimeout(r.Context(), sosHomeTimeout)
		defer cancel()
		request, response := r.Clone(ctx), &heldResponse{header: w.Header().Clone()}
		request.Body, request.ContentLength, request.TransferEncoding = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
		p.ports.Hub.CountProxiedCall()
		if edge.ProxyCall(response, request, vouching{home, c}); response.status < http.StatusInternalServerError {
			maps.Copy(w.Header(), response.header)
			w.WriteHeader(response.status)
			_, _ = response.WriteTo(w)
			return true
		}
	}
	c.homeless = true
	return false
}

// heldResponse is an http.ResponseWriter that sends nothing.
type heldResponse struct {
	bytes.Buffer
	header http.Header
	status int
}

func (h *heldResponse) Header() http.Header    { return h.header }
func (h *heldResponse) WriteHeader(status int) { h.status = status }
