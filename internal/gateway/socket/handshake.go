package socket

import (
	"encoding/base64"
	"net/http"
	"strings"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/wire"
)

// checkHandshake does what the upgrader omits of RFC 6455, 4.2.1. The upgrader reads only the
// first line of a header, and checks only the length of the key.
func checkHandshake(h http.Header) *edge.Problem {
	for protocol := range strings.SplitSeq(strings.Join(h["Upgrade"], ","), ",") {
		if strings.EqualFold(strings.TrimSpace(protocol), "websocket") {
			h.Set("Upgrade", "websocket")
		}
	}
	if h.Get("Upgrade") != "websocket" {
		return nil // the upgrader refuses it
	}
	h.Set("Connection", strings.Join(h["Connection"], ", "))
	// The upgrader refuses an empty list. mayConnect has refused one without our subprotocol.
	const protocols = "Sec-WebSocket-Protocol"
	if strings.Trim(strings.Join(h.Values(protocols), ""), ", \t") == "" {
		h.Del(protocols)
	} else {
		h.Set(protocols, Subprotocol)
	}
	const field = "Sec-WebSocket-Key"
	if key, err := base64.StdEncoding.DecodeString(strings.Join(h.Values(field), ",")); err != nil || len(key) != 16 {
		p := edge.NewProblem(http.StatusBadRequest, wire.BadField, "send one %s header with 16 random bytes in base64", field)
		p.Field = field
		return p
	}
	return nil
}
