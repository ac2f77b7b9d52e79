package main

import "github.com/kith-nearby/kith/actors"

// rootKind is the kind of the actor that starts a workload. Each workload has a host of its own,
// and numbers its other kinds from here.
const rootKind = actors.FirstAppKind

// The messages that several workloads use.
type (
	// run asks the root for the result of its workload.
	run struct {
		actors.Returns[int]
		n int
	}
	// assign is a worker's first message.
	assign struct {
		actors.Msg
		boss  actors.Address
		id, n int
	}
	number struct {
		actors.Msg
		value int
	}
	// report asks for a subtotal.
	report struct {
		actors.Msg
		to actors.Address
	}
	subtotal struct {
		actors.Msg
		value int
	}
)

// join answers run with the sum of several subtotals.
type join struct {
	asker        actors.Ask
	pending, sum int
}

func (j *join) expect(subtotals int, out *actors.Outbox) { j.asker, j.pending = out.Asker, subtotals }

func (j *join) add(value int, out *actors.Outbox) {
	j.sum += value
	if j.pending--; j.pending == 0 {
		out.Reply(j.asker, j.sum)
	}
}
