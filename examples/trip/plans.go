package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
)

// servePlans answers PUT /trips/{room}, without authentication, until the node drains.
func servePlans(ctx context.Context, n *node.Node) error {
	mux := http.NewServeMux()
	mux.Handle("PUT /trips/{room}", putPlan(n))
	server := &http.Server{Addr: cmp.Or(os.Getenv("TRIP_LISTEN"), "127.0.0.1:8081"), Handler: mux, ReadTimeout: time.Minute}
	context.AfterFunc(ctx, func() {
		if err := server.Shutdown(context.Background()); err != nil {
			slog.Warn("cannot close the API's listener", "err", err)
		}
	})
	return server.ListenAndServe()
}

func putPlan(n *node.Node) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var body struct {
			plan
			Customer presence.PublicID // "" = the room exists
		}
		err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 4096)).Decode(&body)
		if _, outside := body.door(); err != nil || outside != nil || body.Courier == "" || body.Due.IsZero() {
			http.Error(w, "Send JSON with courier, lat, lng and due (RFC 3339).", http.StatusBadRequest)
			return
		}
		room := presence.RoomID(r.PathValue("room"))
		if body.Customer != "" {
			_, err = n.PutRoom(r.Context(), room, node.RoomSettings{Owner: body.Customer, Kind: "trip", Keep: true})
		}
		if err == nil {
			_, err = n.AskRoom(r.Context(), room, body.plan)
		}
		respond(w, err)
	}
}

func respond(w http.ResponseWriter, err error) {
	var refusal interface{ GetStatus() int }
	switch {
	case err == nil:
		w.WriteHeader(http.StatusNoContent)
	case errors.As(err, &refusal):
		http.Error(w, err.Error(), refusal.GetStatus())
	case errors.Is(err, actors.ErrNoRoom):
		http.Error(w, "There is no such room. Name a customer to create it.", http.StatusNotFound)
	case errors.Is(err, actors.ErrRoomRequest):
		http.Error(w, err.Error(), http.StatusBadRequest)
	default:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	}
}
