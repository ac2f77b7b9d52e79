package host_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

const workerKind actors.Kind = 100

// crash tells a worker to monitor the victim and pass the message on. The victim panics.
type crash struct {
	actors.Msg
	victim uint64
}

type worker struct{ id uint64 }

func (w worker) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Begin:
		out.Call(fmt.Sprint("worker ", w.id, " starts"))
	case *actors.Down:
		out.Call(fmt.Sprint("worker ", w.id, " hears that worker ", m.Actor.ID, " ", m.Reason))
	case crash:
		if m.victim == w.id {
			panic("a bug")
		}
		victim := actors.Address{Kind: workerKind, ID: m.victim}
		out.Monitor(victim)
		out.Send(victim, m)
	}
}

func Example_supervision() {
	lines, services := make(chan string, 3), new(host.Services)
	host.HandleCast(services, func(line string) { lines <- line })
	h, err := host.Open(host.Default(), host.Ports{Services: services}, []host.Spec{{
		Kind: workerKind, Name: "worker", Placement: host.Dedicated, Mailbox: 100,
		New:    func(id uint64, _ time.Time) actors.Core { return worker{id} },
		Policy: host.Policy{Restart: host.Permanent, Backoff: 10 * time.Millisecond, MaxRestarts: 3, Window: time.Minute},
	}}, nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	h.Start(actors.Address{Kind: workerKind, ID: 1}, &actors.Begin{})
	h.Start(actors.Address{Kind: workerKind, ID: 2}, crash{victim: 1})
	for range 3 {
		fmt.Println(<-lines)
	}
	if err := h.Close(context.Background()); err != nil {
		log.Fatal(err)
	}
	// Unordered output:
	// worker 1 starts
	// worker 2 hears that worker 1 panicked
	// worker 1 starts
}
