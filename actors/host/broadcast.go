package host

import "github.com/kith-nearby/kith/actors"

// SendAll sends m to all actors of a kind on this node.
func (h *Host) SendAll(kind actors.Kind, m actors.Message) { h.sendAll(nil, kind, m) }

// sendAll is SendAll with a baton, which may be nil.
func (h *Host) sendAll(b *baton, kind actors.Kind, m actors.Message) {
	for _, o := range h.kinds[kind].lones() {
		_ = h.acceptWith(b, o.Address, m, false)
	}
	for _, s := range h.shardsOf(kind) {
		if h.closing.Load() {
			h.lose(actors.Address{Kind: kind}, m, afterStop)
			return
		}
		s.do(func() { s.each(func(i uint32, r *record) { s.step(i, r, m) }) })
	}
}

// Addresses lists the actors of a kind on this node. For a Sharded kind it lists them by shard, and waits for a
// turn of each, so a HandleCast handler must not call it.
func (h *Host) Addresses(kind actors.Kind) (all []actors.Address) {
	for _, o := range h.kinds[kind].lones() {
		all = append(all, o.Address)
	}
	for _, s := range h.shardsOf(kind) {
		listed := make(chan []actors.Address, 1)
		s.do(func() {
			var some []actors.Address
			s.each(func(_ uint32, r *record) { some = append(some, s.kind.address(r.id)) })
			listed <- some
		})
		select {
		case some := <-listed:
			all = append(all, some...)
		case <-h.down:
		}
	}
	return all
}

func (h *Host) shardsOf(kind actors.Kind) []*shard {
	if k := h.kinds[kind]; k != nil {
		return k.shards
	}
	return nil
}

// do runs f in the shard's turn. Any goroutine may call it.
func (s *shard) do(f func()) { s.box.post(delivery{msg: &control{do: f}}, true) }

func (s *shard) each(visit func(i uint32, r *record)) {
	for i := range s.directory.used {
		if r := s.directory.at(i); r.core != nil {
			visit(i, r)
		}
	}
}
