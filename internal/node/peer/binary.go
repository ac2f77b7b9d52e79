package peer

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/kith-nearby/kith/internal/mesh"
)

// BinaryCall names a call whose request and reply travel as they are. In a Call, they would be
// base64 inside JSON, which is costly to decode.
type BinaryCall string

// Handle is like Call.Handle.
func (c BinaryCall) Handle(n *Net, answer func(context.Context, []byte) ([]byte, error)) {
	n.Mux.HandleFunc("POST "+prefix+string(c), func(w http.ResponseWriter, r *http.Request) {
		request, err := io.ReadAll(io.LimitReader(r.Body, maxBytes))
		if err != nil {
			http.Error(w, "malformed request", http.StatusBadRequest)
			return
		}
		reply, err := answer(r.Context(), request)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = w.Write(reply)
	})
}

// Ask calls another node. ctx must have a deadline.
func (c BinaryCall) Ask(ctx context.Context, n *Net, node mesh.Node, request []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+host(node)+prefix+string(c), bytes.NewReader(request))
	if err != nil {
		return nil, fmt.Errorf("call %s: %w", c, err)
	}
	resp, err := n.transport.RoundTrip(req)
	if err != nil {
		return nil, fmt.Errorf("call %s: %w", c, err)
	}
	defer resp.Body.Close()
	reply, err := io.ReadAll(io.LimitReader(resp.Body, maxBytes))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = refusal(resp.StatusCode, reply)
	}
	if err != nil {
		return nil, fmt.Errorf("call %s: %w", c, err)
	}
	return reply, nil
}
