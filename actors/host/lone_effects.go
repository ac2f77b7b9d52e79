package host

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// remoteBatch collects what a Step or a turn sends to other nodes, so that a message for many actors stays one item.
type remoteBatch struct {
	all    []transit.Delivery
	starts bool // it has a start, which must leave before anybody here learns the address
}

func (r *remoteBatch) add(d transit.Delivery) {
	r.all, r.starts = append(r.all, d), r.starts || d.Start
}

func (r *remoteBatch) flush(h *Host) {
	if len(r.all) > 0 {
		r.send(h)
	}
}

func (r *remoteBatch) send(h *Host) {
	all := r.all
	if r.all, r.starts = all[:0], false; cap(all) > keepEffects {
		r.all = nil
	}
	h.sendAway(all)
	clear(all)
}

func (o *lone) apply(w *worker) (ends bool, why actors.ExitReason) {
	h, out := w.h, &w.out
	if w.watches.scanned {
		w.watches = startWatches{}
	}
	for k := range out.Effects {
		e := &out.Effects[k]
		if w.away.starts && e.Kind > actors.Start {
			w.away.flush(h)
		}
		switch e.Kind {
		case actors.Send, actors.Start:
			m := e.Message
			if e.Tracked {
				m = track(o.Origin, e)
			}
			o.send(w, e.To, m, e.Kind == actors.Start, k)
		case actors.Reply:
			if d, ok := h.reply(out, e); ok {
				w.send(d.To, d.Message, false)
			}
		case actors.Monitor, actors.Demonitor:
			if d, ok := h.monitor(o.Address, e); ok && d.To.Node == 0 {
				w.send(d.To, d.Message, false)
			} else if ok {
				w.away.add(d)
			}
		case actors.Timer:
			o.arm(e.At)
		case actors.Stop:
			return true, actors.Stopped
		default:
			if p, ok := e.Value.(*pack); ok {
				o.sendPack(w, p.Items[:p.N], k)
				continue
			}
			if e.Kind != actors.Call || !h.extends(o.Kind, e.Value) {
				h.apply(o.Origin, e)
				continue
			}
			w.away.flush(h) // a request must not overtake these
			x := o.seated(w)
			if !x.call(w.now, o.Origin, e) {
				return true, actors.Panicked
			}
			ends = x.Unsettled()
		}
	}
	return ends, leaving
}

// send applies a Send or a Start, which is or is part of effect k.
func (o *lone) send(w *worker, given actors.Address, m actors.Message, start bool, k int) {
	h := w.h
	if h.mutes(o.Kind, given, m) {
		return
	}
	to := h.place(given)
	if to.Node != given.Node {
		to = o.extension().place(to, given)
	}
	switch {
	case start && !o.box.kind.traits.Plain && w.watches.has(given, w.out.Effects[k:]):
		w.away.flush(h)
		h.startMonitored(w, o.Address, given, to, m)
	case to.Node != 0:
		w.away.add(transit.Delivery{To: to, Message: m, Start: start})
	default:
		if w.away.starts {
			w.away.flush(h)
		}
		w.send(to, m, start)
	}
}

// send implements sender.
func (w *worker) send(to actors.Address, m actors.Message, start bool) {
	_ = w.h.sendWith(&w.baton, to, delivery{to.ID, starting(m, start)}, start)
}

func (o *lone) sendPack(w *worker, all []packed, k int) {
	for to, run := range runs(all) {
		if len(run) > 1 && !w.away.starts && w.postRun(to, run) {
			continue
		}
		for i := range run {
			o.send(w, to, run[i].Message, run[i].Start, k)
		}
	}
	w.endPack(len(all))
}
