package main

import (
	"context"
	"sync/atomic"
	"time"
)

// delays are the times that a fix, a hide and an SOS took to reach a friend.
type delays [3]time.Duration

func (d delays) max(other delays) delays {
	return delays{max(d[0], other[0]), max(d[1], other[1]), max(d[2], other[2])}
}

// bystanders are couples who have nothing to do with any row.
type bystanders struct {
	world   *world
	sockets []*socket
	probes  int
}

func (w *world) connectBystanders(ctx context.Context) *bystanders {
	b := &bystanders{world: w, sockets: make([]*socket, 2*couples)}
	uncounted := new(atomic.Int64)
	inParallel(len(b.sockets), func(i int) {
		b.sockets[i] = w.connect(ctx, bystander(i), uncounted)
		// A probe that failed before a restart has left its hide or its SOS in the database.
		b.sockets[i].ask(ctx, `"type":"share","mode":"exact"`)
		b.sockets[i].ask(ctx, `"type":"sos","on":false`)
	})
	return b
}

// probe has three couples send a fix, a hide and an SOS at once. A hide and an SOS count until they are also confirmed.
// Their ends count too, because a stall can begin during one.
func (b *bystanders) probe() (took delays, err error) {
	ctx, cancel := context.WithTimeout(b.world.life, b.world.timeout)
	defer cancel()
	b.probes++
	err = attempt(func() {
		inParallel(len(took), func(kind int) {
			first := 2 * ((b.probes + kind*couples/len(took)) % couples)
			sender, friend := b.sockets[first], b.sockets[first+1]
			await := func(text string, send func()) time.Duration {
				frame, began := friend.expect(text), time.Now()
				send()
				frame.frame(ctx)
				return time.Since(began)
			}
			asking := func(fields string) func() { return func() { sender.ask(ctx, fields) } }
			switch kind {
			case 0:
				took[kind] = await(`"near":[{`, func() { sender.send(ctx, `"type":"fix",`+b.world.nextFix(bystander(first))) })
			case 1:
				took[kind] = await(`"gone":[{`, asking(`"type":"share","mode":"none"`))
				took[kind] = max(took[kind], await(`"near":[{`, asking(`"type":"share","mode":"exact"`)))
			case 2:
				took[kind] = await(`"on":true`, asking(`"type":"sos","on":true`))
				took[kind] = max(took[kind], await(`"on":false`, asking(`"type":"sos","on":false`)))
			}
		})
	})
	return took, err
}
