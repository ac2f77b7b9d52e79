package scenarios

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// order is what a driver is started with.
type order struct {
	URL      string  `json:"url"`
	TokenURL string  `json:"token_url"` // answers a GET with a token; ?refused=true after one was refused
	PingS    float64 `json:"ping_s,omitempty"`
	Device   string  `json:"device,omitempty"` // "" = phone
	Dir      string  `json:"dir,omitempty"`    // for durable storage; Go has none
	Fast     bool    `json:"fast,omitempty"`   // shortens the SDK's waits, where it has options for that
}

// command is answered by a state, also if it is empty. Its fields are applied in order.
type command struct {
	Background *bool          `json:"background,omitempty"`
	Call       map[string]any `json:"call,omitempty"`  // a socket message; for_ms stands for until. Its result is not awaited
	Fixes      int            `json:"fixes,omitempty"` // so many, the last at Lat
	Lat        float64        `json:"lat,omitempty"`
	TS         int64          `json:"ts,omitempty"` // of the last fix; 0 = the device's now
	Still      bool           `json:"still,omitempty"`
	Reopen     bool           `json:"reopen,omitempty"` // close, then start at once; not in Go
	Upload     *upload        `json:"upload,omitempty"` // not in Go
	SignOut    bool           `json:"sign_out,omitempty"`
	Kill       bool           `json:"-"` // SIGKILL instead of a command; not in Go
}

// upload is a background upload with one new fix for each latitude.
type upload struct {
	Lats []float64 `json:"lats"`
	URL  string    `json:"url"`
}

type state struct {
	Connections int                `json:"connections"`
	Pending     int                `json:"pending"`
	Stopped     bool               `json:"stopped"`
	View        map[string]float64 `json:"view"`    // latitudes by user
	Choices     int                `json:"choices"` // waiting
	Results     []string           `json:"results"` // of each call: "" while pending, "ok", or the error code
	Refused     []string           `json:"refused"` // codes of refused choices
	Unsent      int                `json:"unsent"`  // choices returned by signing out
	Open        bool               `json:"open"`

	Rooms map[string]roomState `json:"rooms"`
	Heard []string             `json:"heard"` // the text of each message event, and the data of each signal
	Full  string               `json:"full"`  // the last room that was reported as full
}

type client func(command) state

type driver func(*testing.T, order) client

// drivers prepares each language once, or skips it if its programs are missing.
var drivers = map[string]func(*testing.T) driver{
	"Go": func(*testing.T) driver { return startGo },
	"JavaScript": func(t *testing.T) driver {
		servers.Need(t, "node")
		return startProgram(func(ctx context.Context) *exec.Cmd { return exec.CommandContext(ctx, "node", "../js/test/driver.js") })
	},
	"Dart": func(t *testing.T) driver {
		dart := servers.NewDart(t)
		snapshot := dart.Compile(dart.Copy("../dart"), "test/driver.dart")
		return startProgram(func(ctx context.Context) *exec.Cmd { return dart.Command(ctx, snapshot) })
	},
}

// goDriver drives the Go SDK in this process.
type goDriver struct {
	*kith.Client
	t       *testing.T
	timeout time.Duration // of a call
	running sync.WaitGroup

	mu    sync.Mutex
	state state // the fields that the Client does not keep
}

func startGo(t *testing.T, o order) client {
	d := &goDriver{t: t, timeout: 20 * time.Second}
	if o.Fast {
		d.timeout = 8 * time.Second
	}
	d.Client = kith.New(kith.Options{
		URL: o.URL, Device: cmp.Or(o.Device, "phone"), Ping: time.Duration(o.PingS * float64(time.Second)), Token: o.token,
		OnConnected: func(kith.Connected) { d.update(func(s *state) { s.Open = true }) },
		OnClosed:    func(error) { d.update(func(s *state) { s.Open = false }) },
		OnRoom: func(e kith.RoomEvent) {
			if e.Event == "message" || e.Event == "signal" {
				d.update(func(s *state) { s.Heard = append(s.Heard, cmp.Or(e.Text, strings.Trim(string(e.Data), `"`))) })
			}
		},
		OnError: func(e *kith.ServerError) { d.update(func(s *state) { s.Full = cmp.Or(e.Room, s.Full) }) },
		OnChoice: func(c kith.Choice) {
			if c.State == "refused" {
				d.update(func(s *state) { s.Refused = append(s.Refused, codeOf(c.Err)) })
			}
		},
	})
	d.running.Go(func() {
		_ = d.Run(t.Context())
		d.update(func(s *state) { s.Open, s.Stopped = false, true })
	})
	t.Cleanup(d.running.Wait)
	return d.apply
}

func (o order) token(ctx context.Context) (string, error) {
	response, err := http.Get(fmt.Sprint(o.TokenURL, "?refused=", kith.TokenRefused(ctx)))
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", errors.New(response.Status)
	}
	token, err := io.ReadAll(response.Body)
	return string(token), err
}

func (d *goDriver) update(change func(*state)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change(&d.state)
}

func (d *goDriver) apply(cmd command) (now state) {
	if cmd.Background != nil {
		require.NoError(d.t, d.SetBackground(d.t.Context(), *cmd.Background))
	}
	if cmd.Call != nil {
		d.startCall(cmd.Call)
	}
	last := cmp.Or(cmd.TS, time.Now().UnixMilli())
	for i := range cmd.Fixes {
		_, err := d.Fix(kith.Fix{Lat: cmd.Lat, Lng: 13.4123456, TS: last - int64(cmd.Fixes-1-i), Accuracy: new(12.5)})
		require.NoError(d.t, err)
	}
	if cmd.Still {
		d.Still()
	}
	if cmd.SignOut {
		unsent := d.SignOut(d.t.Context())
		d.update(func(s *state) { s.Unsent = len(unsent) })
	}
	d.update(func(s *state) {
		now = *s
		now.Results, now.Refused = slices.Clone(s.Results), slices.Clone(s.Refused)
	})
	stats := d.Stats()
	now.Connections, now.Pending, now.Choices, now.View = int(stats.Connections), stats.Pending, len(d.Choices()), map[string]float64{}
	for f := range d.All() {
		now.View[f.User] = f.Lat
	}
	now.Rooms = map[string]roomState{}
	for id, room := range d.Rooms() {
		absent := map[string]storedFix{}
		for user, p := range room.Absent {
			absent[user] = storedFix{*cmp.Or(p.Lat, new(0.0)), p.TS}
		}
		now.Rooms[id] = roomState{room.Keep, slices.Collect(maps.Keys(room.Peers)), absent}
	}
	return now
}

// watched is a context that reports when a call starts to wait on it.
type watched struct {
	context.Context
	waits func()
}

func (w watched) Done() <-chan struct{} {
	w.waits()
	return w.Context.Done()
}

// startCall returns once the call has ended or waits for its answer.
func (d *goDriver) startCall(message map[string]any) {
	var m call
	text, err := json.Marshal(message)
	require.NoError(d.t, errors.Join(err, json.Unmarshal(text, &m), json.Unmarshal(text, &m.fields)))
	if delete(m.fields, "for_ms"); m.ForMS != 0 {
		m.Until = time.Now().UnixMilli() + m.ForMS
		m.fields["until"] = m.Until
	}
	var i int
	d.update(func(s *state) { i, s.Results = len(s.Results), append(s.Results, "") })
	registered, done := context.WithCancel(context.Background())
	d.running.Go(func() {
		defer done()
		ctx, cancel := context.WithTimeout(d.t.Context(), d.timeout)
		defer cancel()
		code := codeOf(m.make(watched{ctx, done}, d.Client))
		d.update(func(s *state) { s.Results[i] = code })
	})
	<-registered.Done()
}

// call is command.Call.
type call struct {
	kith.Share
	Type, Op, User, Stranger, Name string
	Link                           string
	On, Linger                     bool
	Pool                           *string
	ForMS                          int64   `json:"for_ms"`
	ForS                           float64 `json:"for_s"`
	fields                         map[string]any
}

func (m *call) make(ctx context.Context, c *kith.Client) (err error) {
	switch {
	case m.Type == "share":
		err = c.SetShare(ctx, m.User, m.Share)
	case m.Type == "friend" && m.Stranger == "":
		err = c.Friend(ctx, m.Op, m.User)
	case m.Type == "friend" && m.Op == "block":
		err = c.BlockStranger(ctx, m.Stranger)
	case m.Type == "friend":
		err = c.GreetStranger(ctx, m.Stranger)
	case m.Type == "sos":
		_, err = c.SetSOS(ctx, m.On)
	case m.Type == "strangers" && (m.Linger || m.Pool != nil):
		err = c.MeetStrangersAs(ctx, 0, kith.Listing{Linger: m.Linger, Pool: *cmp.Or(m.Pool, new("")), Public: m.Pool != nil})
	case m.Type == "strangers" && m.On:
		err = c.MeetStrangers(ctx, time.Duration(m.ForS*float64(time.Second)), m.Name)
	case m.Type == "strangers":
		err = c.LeaveStrangers(ctx)
	case m.Type == "link":
		err = c.EndLink(ctx, m.Link)
	case m.Type == "room":
		_, err = c.Room(ctx, m.Op, m.fields)
	default:
		err = fmt.Errorf("the driver has no call %q", m.Type)
	}
	return err
}

func codeOf(err error) string {
	if refusal, ok := errors.AsType[*kith.ServerError](err); ok {
		return refusal.Code
	}
	for cause, code := range map[error]string{
		nil: "ok", kith.ErrNotConnected: "not_connected", kith.ErrTooMany: "too_many", kith.ErrCancelled: "cancelled",
		kith.ErrSignedOut: "signed_out", context.DeadlineExceeded: "timeout",
	} {
		if errors.Is(err, cause) {
			return code
		}
	}
	return err.Error()
}

// startProgram drives a program that reads the order and then commands as lines of JSON, and
// answers each with a line.
func startProgram(program func(context.Context) *exec.Cmd) driver {
	return func(t *testing.T, o order) client {
		cmd := program(t.Context())
		cmd.Stderr = os.Stderr
		in, err := cmd.StdinPipe()
		require.NoError(t, err)
		out, err := cmd.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		t.Cleanup(func() { _ = cmd.Wait() })
		commands, states := json.NewEncoder(in), json.NewDecoder(out)
		require.NoError(t, commands.Encode(o))
		return func(c command) (s state) {
			if c.Kill {
				require.NoError(t, cmd.Process.Kill())
				_ = cmd.Wait()
				return s
			}
			require.NoError(t, commands.Encode(c))
			require.NoError(t, states.Decode(&s))
			return s
		}
	}
}
