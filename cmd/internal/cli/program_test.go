package cli

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
)

func TestProgram_TextsNameIt(t *testing.T) {
	say := func(args ...string) string {
		var out strings.Builder
		run(args, &console{out: &out, err: &out, now: time.Now, build: Build{Version: "1.2"}, program: program{name: programName("/opt/hike")}})
		return out.String()
	}
	require.Equal(t, "hike: unexpected argument paraglide; see hike --help\n", say("paraglide"))
	require.Regexp(t, `^hike 1\.2 \(kith 0\.\d+`, say("version"))
	require.Contains(t, say("--help"), "Usage: hike <command>")
	help := say("serve", "--help")
	require.Contains(t, help, "\n    hike serve --config kith.yaml\n")
	require.NotContains(t, help, "kith serve")
	require.Equal(t, "kith", programName(`/opt/my "app"`))
}

// idleNode runs until it is asked to drain.
type idleNode struct {
	drain  chan struct{}
	closed *bool
}

func (n idleNode) DrainAsked() <-chan struct{} { return n.drain }
func (idleNode) ForceAsked() <-chan struct{}   { return nil }
func (idleNode) Failed() <-chan error          { return nil }
func (n idleNode) Close(context.Context) error { *n.closed = true; return nil }

func TestProgram_StartedRunsUntilTheDrain(t *testing.T) {
	cause := errors.New("address in use")
	for name, c := range map[string]struct {
		work func(context.Context, idleNode) error
		want error
	}{
		"fails": {func(context.Context, idleNode) error { return cause }, cause},
		"returns": {func(_ context.Context, n idleNode) error {
			close(n.drain)
			return nil
		}, nil},
		"ends with its context": {func(ctx context.Context, n idleNode) error {
			close(n.drain)
			<-ctx.Done()
			return ctx.Err()
		}, nil},
	} {
		n := idleNode{make(chan struct{}), new(bool)}
		open := func(context.Context) (idleNode, error) { return n, nil }
		err := runUntil(slog.New(slog.DiscardHandler), patience, open, func(idleNode) error { return nil }, c.work)
		require.ErrorIs(t, err, c.want, name)
		require.True(t, *n.closed, name)
	}
}

func TestProgram_StartedCannotHoldUpTheExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		w := startWorker(idleNode{}, func(context.Context, idleNode) error {
			<-t.Context().Done()
			return nil
		})
		w.cancel()
		w.wait()
		require.Equal(t, task.ForcedExit, time.Since(began))
	})
}
