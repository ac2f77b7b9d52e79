// Trip is a Kith node whose rooms announce a courier's approach, arrival or delay.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

func main() {
	file := flag.String("config", "", "configuration file; KITH_* variables override it")
	listen := flag.String("plans", "127.0.0.1:8081", "address for PUT /trips/{room}, which has no authentication")
	flag.Parse()
	stop, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	cfg, _, err := config.Load(config.Sources{File: *file, Env: os.Environ()})
	check(err)
	n, err := node.Open(stop, cfg, node.Options{
		Log:      slog.New(slog.NewTextHandler(os.Stderr, nil)),
		Kinds:    []node.Kind{{Spec: host.Spec{Kind: actors.FirstAppKind, Name: "trip", New: newTrip}, Scope: node.Room}},
		Messages: map[string]any{"plan": plan{}},
	})
	check(err)
	mux := http.NewServeMux()
	mux.Handle("PUT /trips/{room}", putPlan(n))
	failed := make(chan error, 1)
	go func() {
		failed <- (&http.Server{Addr: *listen, Handler: mux, ReadTimeout: time.Minute}).ListenAndServe()
	}()
	select {
	case <-stop.Done():
	case <-n.DrainAsked():
	case err = <-n.Failed():
	case err = <-failed:
	}
	within, cancel := context.WithTimeout(context.Background(), cfg.Node.DrainWithin)
	defer cancel()
	check(errors.Join(err, n.Close(within)))
}

func putPlan(n *node.Node) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var p plan
		err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 4096)).Decode(&p)
		if _, outside := geo.FromDegrees(p.Lat, p.Lng); err != nil || outside != nil || p.Courier == "" || p.Due.IsZero() {
			http.Error(w, "Send JSON with courier, lat, lng and due (RFC 3339).", http.StatusBadRequest)
			return
		}
		switch _, err := n.AskRoom(r.Context(), presence.RoomID(r.PathValue("room")), p); {
		case errors.Is(err, actors.ErrNoRoom):
			http.Error(w, "Create the room first.", http.StatusNotFound)
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		default:
			w.WriteHeader(http.StatusNoContent)
		}
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
