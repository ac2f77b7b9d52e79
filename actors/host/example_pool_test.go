package host_test

import (
	"context"
	"fmt"
	"log"
	"strings"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

const (
	poolKind    = 44
	shouterKind = 45
)

type shout struct {
	actors.Returns[string]
	Text string
}

// job is a request on its way to a worker. A Result returns it, so the pool needs no table of jobs.
type job struct {
	actors.Returns[string]
	text  string
	asker actors.Ask
}

type hire struct {
	actors.Msg
	pool actors.Address
}

type vacant struct {
	actors.Msg
	worker actors.Address
}

type pool struct{ idle []actors.Address }

func (p *pool) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Begin:
		for range 4 {
			out.SpawnChild(shouterKind, hire{pool: out.Self})
		}
	case *actors.Down:
		out.SpawnChild(shouterKind, hire{pool: out.Self})
	case vacant: // a worker has started, or finished a job
		p.idle = append(p.idle, m.worker)
		out.Unstash()
	case shout:
		if len(p.idle) == 0 {
			out.Stash(m)
			return
		}
		out.Call(actors.Request{To: p.idle[0], Message: job{text: m.Text, asker: out.Asker}, Timeout: time.Minute})
		p.idle = p.idle[1:]
	case *actors.Result:
		if asker := m.Request.(actors.Request).Message.(job).asker; m.Err != nil {
			out.Reply(asker, m.Err)
		} else {
			out.Reply(asker, m.Value)
		}
	}
}

type shouter struct{ pool actors.Address }

func (w *shouter) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case hire:
		w.pool = m.pool
	case job:
		m.Reply(out, strings.ToUpper(m.text), nil)
	}
	out.Send(w.pool, vacant{worker: out.Self})
}

func Example_workerPool() {
	ctx := context.Background()
	h, err := host.New(
		host.Spec{Kind: poolKind, Name: "pool", New: func(uint64, time.Time) actors.Core { return &pool{} }},
		host.Spec{Kind: shouterKind, Name: "worker", Policy: host.Policy{Restart: host.Temporary}, New: func(uint64, time.Time) actors.Core { return &shouter{} }},
	)
	if err != nil {
		log.Fatal(err)
	}
	thePool := actors.Address{Kind: poolKind}
	h.Start(thePool, &actors.Begin{})

	words := strings.Fields("more callers than workers all get their own answer")
	var callers sync.WaitGroup
	for i, word := range words {
		callers.Go(func() {
			answer, err := host.Ask(ctx, h, thePool, shout{Text: word})
			if err != nil {
				log.Fatal(err)
			}
			words[i] = answer
		})
	}
	callers.Wait()
	fmt.Println(words, h.Close(ctx))
	// Output: [MORE CALLERS THAN WORKERS ALL GET THEIR OWN ANSWER] <nil>
}
