package socket

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const (
	// traceEvery is how often a live trace says how its user is.
	traceEvery = time.Second
	// traceWrite is how long whoever looks may take nothing.
	traceWrite = 10 * time.Second
	// traceLook bounds the questions for one look.
	traceLook = 5 * time.Second
)

// TraceRoute is the one call of the admin port that nodes forward to a user's home.
const TraceRoute = "GET /v1/users/{user}/trace"

// tracer shows single users. Invariants (cited by tests as TestTR1_…):
//
//	TR1  A trace holds no position, no distance in figures, and nothing of what
//	     is in messages.
//	TR2  Nothing is noted of a user at whom nobody looks; with the last look, or
//	     its request, the noting ends.
//	TR3  At most maxTraces looks at once.
type tracer struct {
	users ports.Inspector
	hub   *Hub
}

// TraceHandler serves TraceRoute.
func TraceHandler(users ports.Inspector, hub *Hub) http.HandlerFunc {
	return (&tracer{users, hub}).trace
}

// TraceBody is one user at one moment.
type TraceBody struct {
	User        presence.PublicID `json:"user"`
	At          presence.Millis   `json:"at"`
	State       string            `json:"state"` // "live", "idle", "stale", "offline"
	Session     model.Session     `json:"session"`
	Heard       presence.Millis   `json:"heard"` // the last report; 0 = never
	RadiusM     float32           `json:"radius_m"`
	Connections []ConnLook        `json:"connections"`
	Devices     []DeviceBody      `json:"devices"`
	Friends     StandingsBody     `json:"friends"`
	Messages    []TraceNote       `json:"messages"`          // the newest first; since the trace began
	Partial     []string          `json:"partial,omitempty"` // nodes that did not answer; the user may be online there
}

// DeviceBody is one device of a user.
type DeviceBody struct {
	Device model.DeviceID  `json:"device"`
	Conn   model.ConnID    `json:"conn"`     // 0 = not connected
	Last   presence.Millis `json:"last_fix"` // 0 = none
	Leads  bool            `json:"leads"`    // the user's position follows it
	Rule   string          `json:"rule"`     // the rule that has let it lead, or has last refused it; "" = none has
}

// StandingsBody is a user's friends.
type StandingsBody struct {
	Online  int            `json:"online"`
	Offline int            `json:"offline"`
	Unnamed bool           `json:"unnamed"` // the store cannot say who they are
	List    []StandingBody `json:"list"`    // near ones first, at most MostFriendLooks
}

// StandingBody is how a friend stands to the user.
type StandingBody struct {
	User     presence.PublicID `json:"user"`
	Standing string            `json:"standing"`
	Distance string            `json:"distance"` // a word, of those who are far
	Share    string            `json:"share"`    // how the user shares with them
	Heard    presence.Millis   `json:"heard"`    // 0 = not known
}

// trace answers GET /v1/users/{user}/trace: once, or as server-sent events until
// the request or the hub ends.
func (t *tracer) trace(w http.ResponseWriter, r *http.Request) {
	user, err := presence.ParseExistingID(r.PathValue("user"))
	if err != nil {
		edge.BadField("user", "%s", err).Write(w)
		return
	}
	notes := t.hub.traces.begin(user)
	if notes == nil {
		edge.NewProblem(http.StatusTooManyRequests, wire.TooMany, "%d users are being traced; end one of those traces first", maxTraces).Write(w)
		return
	}
	defer notes.end()
	body, home, err := t.look(r.Context(), notes)
	switch {
	case home != nil && !edge.IsForwarded(r):
		t.forward(w, r, home)
	case err != nil:
		edge.PortProblem(err).Write(w)
	case strings.Contains(r.Header.Get("Accept"), eventStream):
		t.stream(w, r, notes, body)
	default:
		edge.WriteBody(w, http.StatusOK, body)
	}
}

// forward has the user's home answer, since only it sees the connections and messages.
func (t *tracer) forward(w http.ResponseWriter, r *http.Request, home ports.Peer) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(t.hub.ctx, cancel)()
	out := http.NewResponseController(w)
	_, _ = out.SetReadDeadline(time.Time{}), out.SetWriteDeadline(time.Time{}) // the home ends a stalled stream
	r = r.WithContext(ctx)
	r.Host = "localhost" // this node has checked the name
	edge.ProxyCall(w, r, home)
}

const eventStream = "text/event-stream"

// stream sends one event for each look. The last one says why there are no more.
func (t *tracer) stream(w http.ResponseWriter, r *http.Request, notes *trace, body TraceBody) {
	w.Header().Set("Content-Type", eventStream)
	out := http.NewResponseController(w)
	_ = out.SetReadDeadline(time.Time{}) // the server's is for requests, and this one has been read
	tick := time.NewTicker(traceEvery)
	defer tick.Stop()
	for {
		if send(w, out, "trace", body) != nil {
			return
		}
		select {
		case <-tick.C:
		case <-r.Context().Done():
			return
		case <-t.hub.ctx.Done():
			_ = send(w, out, "end", edge.Unavailable("The node is stopping."))
			return
		}
		next, home, err := t.look(r.Context(), notes)
		if body = next; home != nil {
			_ = send(w, out, "end", edge.Unavailable("The user is now served by another node; start the trace again."))
			return
		}
		if err != nil {
			_ = send(w, out, "end", edge.PortProblem(err))
			return
		}
	}
}

// send writes one server-sent event.
func send(w http.ResponseWriter, out *http.ResponseController, name string, data any) error {
	text, err := json.Marshal(data)
	if err != nil {
		return err
	}
	_ = out.SetWriteDeadline(time.Now().Add(traceWrite))
	if _, err := fmt.Fprintf(w, "event: %s\ndata: %s\n\n", name, text); err != nil {
		return err
	}
	return out.Flush()
}

func (t *tracer) look(ctx context.Context, notes *trace) (TraceBody, ports.Peer, error) {
	ctx, cancel := context.WithTimeout(ctx, traceLook)
	defer cancel()
	l, err := t.users.Look(ctx, notes.user)
	if err != nil {
		return TraceBody{}, nil, err
	}
	b := TraceBody{
		User: notes.user, At: edge.Millis(t.hub.cfg.Now()), State: presence.Offline.String(), Session: l.Session, Heard: l.Heard, RadiusM: l.Radius,
		Connections: t.hub.look(notes, l.Devices), Messages: notes.last(), Partial: l.Partial,
		Friends: StandingsBody{Online: l.Online, Offline: l.Offline, Unnamed: l.Unnamed},
	}
	if l.Session != 0 {
		b.State = l.State.String()
	}
	for _, d := range l.Devices {
		b.Devices = append(b.Devices, DeviceBody(d))
	}
	for _, f := range l.Friends[:min(len(l.Friends), ports.MostFriendLooks)] {
		b.Friends.List = append(b.Friends.List, StandingBody{f.User, f.Standing, f.Distance, f.Share.String(), f.Heard})
	}
	return b, l.Home, nil
}
