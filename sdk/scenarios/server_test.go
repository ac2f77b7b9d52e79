package scenarios

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

type message = map[string]any

// server is a node on SQLite.
type server struct {
	cfg *config.Config
	url string
	now func() time.Time
	db  *sql.DB
}

// startServer starts a node whose clock is ahead of the clients' by so much.
func startServer(t *testing.T, ahead time.Duration, adjust ...func(*config.Config)) *server {
	s := &server{cfg: new(nodetest.Config(t)), now: func() time.Time { return time.Now().Add(ahead) }}
	s.cfg.Gateway.ConnectsPerS, s.cfg.Gateway.IPConnectsPerS = 10_000, 10_000
	for _, change := range adjust {
		change(s.cfg)
	}
	n, err := node.Open(t.Context(), *s.cfg, node.Options{Log: slog.New(slog.DiscardHandler), Now: s.now, Kinds: []node.Kind{echoKind}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close(context.Background())) })
	s.url = n.PublicURL()
	s.db, err = sql.Open("sqlite", "file:"+filepath.Join(s.cfg.Node.Data, "kith.db")+"?_busy_timeout=60000&_txlock=immediate")
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.db.Close() })
	return s
}

// ownServer moves the run to a node of its own.
func (r *run) ownServer(ahead time.Duration, adjust ...func(*config.Config)) {
	r.server = startServer(r.t, ahead, adjust...)
	r.operator(http.MethodPut, "/v1/users/"+r.user)
}

// stored returns the number that a query selects about the user u.
func (r *run) stored(expression string) (n int64) {
	require.NoError(r.t, r.db.QueryRow("SELECT coalesce(("+expression+"), 0) FROM user u WHERE public = ?", r.user).Scan(&n))
	return n
}

// sosSince is 0 unless the user's SOS is on.
func (r *run) sosSince() int64 { return r.stored("SELECT since FROM sos WHERE user = u.id") }

type storedFix struct {
	Lat float64
	TS  int64
}

func (r *run) history() []storedFix {
	var page struct{ Fixes []storedFix }
	require.NoError(r.t, json.Unmarshal([]byte(r.operator(http.MethodGet, "/v1/users/"+r.user+"/history?limit=1000")), &page))
	return page.Fixes
}

// sighting is an exact position that a witness was sent.
type sighting struct {
	lat     float64
	at      time.Time
	resting int64 // the position's time, if the device has reported that it is still there
}

func (s sighting) is(lat float64) bool { return math.Abs(s.lat-lat) < 1e-7 }

// witness is a plain socket with a perfect network. It records every position that it is sent.
type witness struct {
	t       *testing.T
	ws      *websocket.Conn
	answers chan message

	messages atomic.Int64 // received in rooms
	alarms   atomic.Int64 // starts of an SOS, without the updates of its position

	mu   sync.Mutex
	seen []sighting
}

// friend connects a new friend of the user, at 52.5 degrees.
func (r *run) friend(name string) *witness {
	name = r.user + "-" + name
	r.operator(http.MethodPut, "/v1/users/"+name)
	r.operator(http.MethodPut, "/v1/users/"+r.user+"/friends/"+name)
	w := r.witness(name)
	w.ask(message{"type": "fix", "seq": 1, "lat": 52.5, "lng": 13.4123456})
	return w
}

// witness connects as a user, again if a busy node refuses that.
func (r *run) witness(user string) *witness {
	for deadline := time.Now().Add(patience); ; <-time.After(time.Second) {
		w, err := r.dial(user)
		if err == nil || time.Now().After(deadline) {
			require.NoError(r.t, err)
			return w
		}
	}
}

func (r *run) dial(user string) (*witness, error) {
	ws, _, err := websocket.Dial(r.t.Context(), r.url+"/v1/ws", nil)
	if err != nil {
		return nil, err
	}
	w := &witness{t: r.t, ws: ws, answers: make(chan message, 1)}
	var reading sync.WaitGroup
	r.t.Cleanup(reading.Wait)
	reading.Go(w.read)
	err = wsjson.Write(r.t.Context(), ws, message{"type": "connect", "token": r.issue(user, 0, time.Hour), "device": "tablet"})
	if answer := <-w.answers; answer["type"] != "connected" {
		return nil, errors.Join(fmt.Errorf("connect: %v", answer), err, ws.CloseNow())
	}
	return w, nil
}

func (w *witness) read() {
	defer close(w.answers)
	var last [2]any // identifies the latest SOS
	for ctx := w.t.Context(); ; {
		var m message
		if err := wsjson.Read(ctx, w.ws, &m); err != nil {
			if ctx.Err() == nil {
				w.t.Log("a witness has lost its connection:", err)
			}
			return
		}
		switch m["type"] {
		case "ping":
			_ = wsjson.Write(ctx, w.ws, message{"type": "pong"})
		case "connected", "ack", "ok", "error":
			w.answers <- m
		case "sos":
			if press := [2]any{m["since"], m["pressed"]}; press != last {
				last = press
				w.alarms.Add(1)
			}
		case "room":
			if m["event"] == "message" {
				w.messages.Add(1)
			}
		}
		near, _ := m["near"].([]any)
		for _, item := range append(near, m) {
			if lat, ok := item.(message)["lat"].(float64); ok && item.(message)["precision"] != "area" {
				s := sighting{lat: lat, at: time.Now()}
				if ts, _ := item.(message)["ts"].(float64); item.(message)["state"] == "idle" {
					s.resting = int64(ts)
				}
				w.mu.Lock()
				w.seen = append(w.seen, s)
				w.mu.Unlock()
			}
		}
	}
}

// ask sends a message until it succeeds. A share that waits for the database can lose to a hide
// from the phone's outbox, which is dated later by its delay in the network. The end of an SOS that
// follows a stalled message is dated from the start of the stall, so it can lose in the same way.
func (w *witness) ask(m message) {
	for conflicts := 0; ; <-time.After(time.Second) {
		require.NoError(w.t, wsjson.Write(w.t.Context(), w.ws, m))
		answer, open := <-w.answers
		require.True(w.t, open, "the connection has ended")
		if (m["type"] == "share" || m["type"] == "sos" && m["on"] == false) && answer["code"] == "conflict" && conflicts < 3 {
			conflicts++
		} else if answer["temporary"] != true {
			require.NotEqual(w.t, "error", answer["type"], "%v: %v", m, answer)
			return
		}
	}
}

func (w *witness) sightings() []sighting {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.seen)
}

func (w *witness) saw(lat float64) bool {
	return slices.ContainsFunc(w.sightings(), func(s sighting) bool { return s.is(lat) })
}
