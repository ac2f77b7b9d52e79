package actors

import "github.com/kith-nearby/kith/internal/actor/scratch"

// packFrom is the number of effects after which a Step's messages are packed, if the host allows it.
const packFrom = 128

// pack is the Value of a Call that the host takes apart.
type pack = scratch.Pack[Message]

func (o *Outbox) packs(to Address) bool { return len(o.Effects) >= packFrom && o.Packs && to.Node == 0 }

func (o *Outbox) pack(to Address, m Message, start bool) {
	p, _ := o.Effects[len(o.Effects)-1].Value.(*pack)
	if p != nil && p.N == len(p.Items) || p == nil && o.inRun() {
		p = o.PackPool.Get().(*pack)
		o.Call(p)
	}
	if p == nil {
		o.post(to, m, start)
		return
	}
	p.Items[p.N] = scratch.Packed[Message]{Message: m, ID: to.ID, Kind: uint8(to.Kind), Start: start}
	p.N++
}

// inRun reports whether the Step has appended only plain messages for a while. One that alternates
// them with other effects would need a pack for each.
func (o *Outbox) inRun() bool {
	for i := len(o.Effects) - 1; i >= len(o.Effects)-packFrom/2; i-- {
		if e := &o.Effects[i]; e.Kind > Start || e.Tracked || e.To.Node != 0 {
			return false
		}
	}
	return true
}

// unpackLast gives the last message an Effect of its own.
func (o *Outbox) unpackLast() {
	if len(o.Effects) == 0 {
		return
	}
	if p, ok := o.Effects[len(o.Effects)-1].Value.(*pack); ok {
		p.N--
		last := p.Items[p.N]
		p.Items[p.N] = scratch.Packed[Message]{}
		o.post(Address{Kind: Kind(last.Kind), ID: last.ID}, last.Message, last.Start)
	}
}

func (o *Outbox) free(p *pack) {
	clear(p.Items[:p.N])
	p.N = 0
	o.PackPool.Put(p)
}
