package scenarios

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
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
}

// command is answered by a state, also if it is empty.
type command struct {
	Fixes      int     `json:"fixes,omitempty"` // so many, the last at Lat
	Lat        float64 `json:"lat,omitempty"`
	Background *bool   `json:"background,omitempty"`
}

type state struct {
	Connections int                `json:"connections"`
	Pending     int                `json:"pending"`
	Stopped     bool               `json:"stopped"`
	View        map[string]float64 `json:"view"` // latitudes by user
}

type client func(command) state

type driver func(*testing.T, order) client

// drivers prepares each language once, or skips it if its programs are missing.
var drivers = map[string]func(*testing.T) driver{
	"Go": func(*testing.T) driver { return startGo },
	"JavaScript": func(t *testing.T) driver {
		servers.NeedNodeModules(t, "../js")
		return startProgram(func(ctx context.Context) *exec.Cmd { return exec.CommandContext(ctx, "node", "../js/test/driver.js") })
	},
	"Dart": func(t *testing.T) driver {
		dart := servers.NewDart(t)
		snapshot := dart.Compile(dart.Copy("../dart"), "test/driver.dart")
		return startProgram(func(ctx context.Context) *exec.Cmd { return dart.Command(ctx, snapshot) })
	},
}

func startGo(t *testing.T, o order) client {
	c := kith.New(kith.Options{URL: o.URL, Device: "phone", Ping: time.Duration(o.PingS * float64(time.Second)), Token: func(ctx context.Context) (string, error) {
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
	}})
	running, stopped := context.WithCancel(context.Background())
	go func() {
		defer stopped()
		_ = c.Run(t.Context())
	}()
	t.Cleanup(func() { <-running.Done() })
	return func(cmd command) state {
		for i := range cmd.Fixes {
			_, err := c.Fix(kith.Fix{Lat: cmd.Lat, Lng: 13.4123456, TS: time.Now().UnixMilli() - int64(cmd.Fixes-i), Accuracy: new(12.5)})
			require.NoError(t, err)
		}
		if cmd.Background != nil {
			require.NoError(t, c.SetBackground(t.Context(), *cmd.Background))
		}
		s := state{Connections: int(c.Stats().Connections), Pending: c.Stats().Pending, Stopped: running.Err() != nil, View: map[string]float64{}}
		for f := range c.All() {
			s.View[f.User] = f.Lat
		}
		return s
	}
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
			require.NoError(t, commands.Encode(c))
			require.NoError(t, states.Decode(&s))
			return s
		}
	}
}
