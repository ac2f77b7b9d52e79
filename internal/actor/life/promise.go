package life

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Promise is embedded in a wrapper's request for a service that answers later, without a worker.
// The request itself is delivered as the answer. An actor that is stopping waits for it.
type Promise struct {
	actors.Msg
	life    *Life
	request actors.Message
	deliver func(Signal)
}

// Promised is a request that embeds a Promise.
type Promised interface {
	actors.Message
	promise() *Promise
}

func (p *Promise) promise() *Promise { return p }

// Await prepares a request for its service. deliver must signal this Life, from any goroutine.
func (l *Life) Await(request Promised, deliver func(Signal)) {
	l.promises++
	*request.promise() = Promise{life: l, request: request, deliver: deliver}
}

// Keep returns the request to its actor. The service calls it exactly once.
func (p *Promise) Keep() { p.deliver(kept{promise: p}) }

type kept struct {
	actors.Msg
	promise *Promise
}

func (k kept) receive(l *Life, _ time.Time) {
	if k.promise.life != l {
		return
	}
	l.promises--
	if !l.coreEnded {
		l.runtime.Step(Letter{Message: k.promise.request}) // even after the stop hook, since only a wrapper sees it
	}
	if l.ending {
		l.advance()
	}
}
