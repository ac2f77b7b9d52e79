package host

import (
	"bytes"
	"context"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/protocol"
)

func openWithLog(t *testing.T, ports Ports, specs ...Spec) (*Host, *bytes.Buffer) {
	text := new(bytes.Buffer)
	h, err := Open(testConfig(), ports, specs, nil, slog.New(slog.NewTextHandler(text, nil)))
	require.NoError(t, err)
	return h, text
}

// openLogged returns a host and a function that takes its new log lines.
func openLogged(t *testing.T, specs ...Spec) (*Host, func() []string) {
	ports := &fakePorts{}
	h, text := openWithLog(t, serving(builtin.Ports{Clients: ports, Loader: ports}), specs...)
	t.Cleanup(func() { closeHost(t, h) })
	return h, func() (lines []string) {
		synctest.Wait()
		for line := range strings.Lines(text.String()) {
			_, line, _ = strings.Cut(line, `msg="message dropped" `)
			lines = append(lines, regexp.MustCompile(` hint=".*"`).ReplaceAllString(strings.TrimSpace(line), ""))
		}
		text.Reset()
		return lines
	}
}

func TestH1_LossesAreLogged(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.New = scripted(nil)
		h, logged := openLogged(t, spec, Spec{Kind: protocol.UserKind, Placement: Sharded, New: spec.New})
		secret := &actors.Result{Value: "secret"}
		for range 3 {
			h.Send(toyAddress(1), secret)
			h.Send(user(1), secret) // an offline user is not a loss
		}
		require.Equal(t, []string{"type=*actors.Result kind=toy reason=no_actor actor=toy:1 count=1"}, logged())
		h.Send(toyAddress(2), secret)
		time.Sleep(time.Second)
		require.Equal(t, []string{"type=*actors.Result kind=toy reason=no_actor actor=toy:2 count=3"}, logged())

		h.Start(actors.Address{Kind: 99}, secret)
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) {
			out.Call("secret")
			out.Send(actors.Address{Kind: toyKind, Node: 2}, secret)
		}))
		require.Equal(t, []string{
			"type=*actors.Result kind=kind99 reason=no_kind actor=kind99:0 count=1",
			"type=string kind=toy reason=no_port actor=toy:1 count=1",
			"type=*actors.Result kind=toy reason=no_port actor=toy:0 count=1",
		}, logged())
	})
}

func TestH1_FullMailboxIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, logged := openLogged(t, Spec{Kind: toyKind, Name: "toy", Mailbox: 1, New: scripted(nil)})
		h.Start(toyAddress(1), block(t))
		h.Send(toyAddress(1), resync)
		require.Equal(t, []string{"type=*protocol.Resync kind=toy reason=mailbox_full actor=toy:1 setting=Spec.Mailbox limit=1 count=1"}, logged())
	})
}

func TestH13_CloseEndsASelfSendingActor(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.New = scripted(func(_ *toyCore, _ time.Time, m actors.Message, out *actors.Outbox) {
			time.Sleep(time.Millisecond)
			out.Send(toyAddress(1), m)
		})
		h, logged := openLogged(t, spec)
		h.Start(toyAddress(1), resync)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.NoError(t, h.Close(ctx))
		require.Equal(t, []string{"type=*protocol.Resync kind=toy reason=closed actor=toy:1 count=1"}, logged())
	})
}
