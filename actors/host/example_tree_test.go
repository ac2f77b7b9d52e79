package host_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

const (
	sessionKind = 42
	decoderKind = 43
)

type (
	configure struct {
		actors.Msg
		session actors.Address
	}
	ready  struct{ actors.Msg }
	packet struct {
		actors.Msg
		text string
	}
	announcement string
)

type session struct{ decoder actors.Address }

func (s *session) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Begin:
		s.decoder = out.SpawnChild(decoderKind, configure{session: out.Self})
	case packet:
		out.Send(s.decoder, m)
	case *actors.Down: // the decoder restarts at the same address
		out.Call(announcement("decoder " + m.Reason.String()))
	case ready:
		out.Call(announcement("decoder ready"))
	}
}

// Stopping runs after the decoder has stopped.
func (s *session) Stopping(now time.Time, out *actors.Outbox) {
	out.Call(announcement("session stopping"))
}

type decoder struct{}

func (decoder) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case configure:
		out.Send(m.session, ready{})
	case packet:
		if _, err := strconv.Atoi(m.text); err != nil {
			panic(err)
		}
	}
}

func Example_supervisionTree() {
	announced, services := make(chan announcement, 8), new(host.Services)
	host.HandleCast(services, func(a announcement) { announced <- a })
	h, err := host.Open(host.Default(), host.Ports{Services: services}, []host.Spec{
		{Kind: sessionKind, Name: "session", New: func(uint64, time.Time) actors.Core { return &session{} }},
		{
			Kind: decoderKind, Name: "decoder", New: func(uint64, time.Time) actors.Core { return decoder{} },
			Policy: host.Policy{Restart: host.Transient, MaxRestarts: 5, Window: time.Minute},
		},
	}, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		log.Fatal(err)
	}
	tracker := actors.Address{Kind: sessionKind, ID: 1}
	h.Start(tracker, &actors.Begin{})
	fmt.Println(<-announced)
	h.Send(tracker, packet{text: "not a number"})
	fmt.Println(<-announced)
	fmt.Println(<-announced)
	if err := h.Close(context.Background()); err != nil {
		log.Fatal(err)
	}
	fmt.Println(<-announced)
	fmt.Println(<-announced)
	// Output:
	// decoder ready
	// decoder panicked
	// decoder ready
	// decoder stopped
	// session stopping
}
