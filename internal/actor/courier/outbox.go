package courier

import (
	"reflect"

	"github.com/kith-nearby/kith/internal/actor/protocol"
)

// parcel is one message and whom it is for: the next n of the outbox's ids.
type parcel struct {
	envelope
	n int
}

// same compares messages by identity. An application's message may be a value that == cannot compare.
func (p *parcel) same(e envelope) bool {
	t := reflect.TypeOf(e.message)
	return t != nil && t.Kind() == reflect.Pointer && p.envelope == e
}

// outbox is what waits for one node. It has no lock.
type outbox struct {
	parcels []parcel
	ids     []uint64
	thinned int // length of ids after the last thin
	bytes   int // of the messages; only the application's lane counts them
}

// add appends a message for one actor. The same message for several, one after the
// other, is one parcel.
func (o *outbox) add(id uint64, e envelope) {
	o.ids = append(o.ids, id)
	if last := len(o.parcels) - 1; last >= 0 && o.parcels[last].same(e) && o.parcels[last].n < MaxUsers {
		o.parcels[last].n++
		return
	}
	o.parcels = append(o.parcels, parcel{e, 1})
}

// thinFrom is how many deliveries wait for a slow link and not only for the next batch.
const thinFrom = 1 << 16

// crowded reports that positions should be thinned out: the link is slow, and twice as
// much waits as the last thin has left. At most `most` ever wait.
func (o *outbox) crowded(most int) bool { return len(o.ids) >= min(most, max(thinFrom, 2*o.thinned)) }

// thin drops each position that the same user has told the same friend something newer
// after. One that asks to be told in return stays.
func (o *outbox) thin() (dropped int) {
	type pair struct{ from, to uint64 }
	newer := make(map[pair]struct{}, len(o.ids))
	// From the newest to the oldest, what stays is moved to the end, and then all of it
	// to the front.
	p, u := len(o.parcels), len(o.ids)
	end := u
	for i := len(o.parcels) - 1; i >= 0; i-- {
		one := o.parcels[i]
		ids := o.ids[end-one.n : end]
		end -= one.n
		told, _ := one.message.(*protocol.Told)
		for k := len(ids) - 1; k >= 0; k-- {
			if told != nil {
				key := pair{uint64(told.From), ids[k]}
				if _, ok := newer[key]; ok && told.Kind == protocol.AtPosition && !told.Answer {
					one.n--
					continue
				}
				newer[key] = struct{}{}
			}
			u--
			o.ids[u] = ids[k]
		}
		if one.n > 0 {
			p--
			o.parcels[p] = one
		}
	}
	dropped = u
	o.ids = o.ids[:copy(o.ids, o.ids[u:])]
	rest := copy(o.parcels, o.parcels[p:])
	clear(o.parcels[rest:])
	o.parcels = o.parcels[:rest]
	o.thinned = len(o.ids)
	return dropped
}

// keep is how many deliveries an empty outbox has room for: what a peak needed goes
// back.
const keep = 1 << 15

// reset empties o.
func (o *outbox) reset() {
	clear(o.parcels)
	if cap(o.ids) > keep {
		*o = outbox{}
		return
	}
	*o = outbox{parcels: o.parcels[:0], ids: o.ids[:0]}
}
