// Command zonenode is a node with durable actors for fault tests, which call it at zones.sock in
// its directory. It uses only what the last release exports, so that it can be built with that release.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cmd/command"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
)

// order is a request to a zone. The zero value only reads it.
type order struct {
	actors.Msg
	Count     bool      // adds one, which only Stopping saves
	Save      bool      // saves at once
	HoldUntil time.Time // saves a deadline
	Stop      bool
}

// zone is the Core, its state, and the answer to an order.
type zone struct {
	Count    int
	Held     time.Time // until when
	Released time.Time // when Due came, by the machine's clock
	Tenure   uint64
	Unsaved  bool `json:"-"`
	InRoom   bool `json:"-"`
}

func (z *zone) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Began:
		z.begin(m.State, m.Tenure)
	case *actors.RoomBegan:
		z.begin(m.State, m.Tenure)
		z.InRoom = true
	case *actors.Due:
		z.Held, z.Released = time.Time{}, time.Now()
		z.save(out)
	case order:
		z.onOrder(m, out)
	}
}

func (z *zone) begin(state []byte, tenure uint64) {
	if len(state) > 0 && json.Unmarshal(state, z) != nil {
		panic("unknown state")
	}
	z.Tenure = tenure
}

func (z *zone) onOrder(m order, out *actors.Outbox) {
	if m.Count {
		z.Count++
		z.Unsaved = true
	}
	if !m.HoldUntil.IsZero() {
		z.Held, m.Save = m.HoldUntil, true
	}
	if m.Save {
		z.save(out)
	}
	out.Reply(out.Asker, *z)
	if m.Stop {
		out.Stop()
	}
}

func (z *zone) Stopping(_ time.Time, out *actors.Outbox) {
	if z.Unsaved {
		z.save(out)
	}
}

func (z *zone) save(out *actors.Outbox) {
	state, err := json.Marshal(z)
	if err != nil {
		panic(err)
	}
	if z.Unsaved = false; z.InRoom {
		out.Call(actors.RoomSave{State: state})
		return
	}
	out.Call(actors.Save{State: state, Wake: z.Held})
}

func newZone(uint64, time.Time) actors.Core { return new(zone) }

// roomKind runs the zones whose keys begin with "room".
const roomKind = actors.FirstAppKind + 5

// program is the state of the process.
type program struct {
	zoneKind actors.Kind
	skew     atomic.Int64 // of the node's clock
}

func main() {
	names := []string{"zone"}
	if os.Getenv("ZONES_RENUMBER") != "" {
		names = []string{"garage", "zone"}
	}
	p := &program{zoneKind: actors.FirstAppKind + actors.Kind(len(names)-1)}
	opt := node.Options{
		Now:      func() time.Time { return time.Now().Add(time.Duration(p.skew.Load())) },
		Kinds:    []node.Kind{{Spec: host.Spec{Kind: roomKind, Name: "yard", New: newZone}, Scope: node.Room}},
		Messages: map[string]any{"order": order{}, "zone": zone{}},
	}
	for i, name := range names {
		spec := host.Spec{Kind: actors.FirstAppKind + actors.Kind(i), Name: name, New: newZone}
		opt.Kinds = append(opt.Kinds, node.Kind{Spec: spec, Scope: node.Durable})
	}
	command.Main(opt, p.serve)
}

func (p *program) serve(ctx context.Context, n *node.Node) error {
	mux := http.NewServeMux()
	handle(mux, "POST /zones/{key}", func(r *http.Request, m order) (any, error) {
		name := actors.Name{Kind: p.zoneKind, Key: r.PathValue("key")}
		if strings.HasPrefix(name.Key, "room") {
			name.Kind = roomKind
		}
		return n.Request(r.Context(), name, m)
	})
	handle(mux, "POST /rooms", func(r *http.Request, room presence.RoomID) (any, error) {
		return n.PutRoom(r.Context(), room, node.RoomSettings{Owner: presence.PublicID("owner-of-" + room), Kind: "yard"})
	})
	handle(mux, "POST /skew", func(_ *http.Request, skew time.Duration) (any, error) {
		p.skew.Store(int64(skew))
		return nil, nil
	})
	const socket = "zones.sock"
	if err := os.Remove(socket); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	l, err := net.Listen("unix", socket)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	return server.Serve(l)
}

func handle[T any](mux *http.ServeMux, route string, do func(*http.Request, T) (any, error)) {
	mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
		var request T
		if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		answer, err := do(r, request)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_ = json.NewEncoder(w).Encode(answer) // the caller notices a broken connection
	})
}
