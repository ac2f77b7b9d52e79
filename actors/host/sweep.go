package host

import "github.com/kith-nearby/kith/actors"

// round is a sweep that brings a message to all who are there when it begins.
// There is at most one for each type of message.
type round struct {
	sweep
	message actors.Message
	last    uint32 // incarnation given last when it began
}

// includes says that r's actor was there when the round began: it is none of
// those started since, of whom there are fewer than 1<<24.
func (r *round) includes(who *record) bool { return who.incarnation-r.last-1 >= 1<<24 }

func (r *round) over() bool {
	_, more := r.next()
	return !more
}

// sweep goes once through a shard's records, spread over a number of ticks.
// Begun again before its end, it goes on from where it is, once round. It has no
// clock. The zero value has nothing to do.
type sweep struct {
	place uint32 // record whose turn is next
	total uint32
	done  uint32
	from  uint64 // tick of the start
	pace  uint64 // ticks for the whole; 0 = at once

	grouped bool // see group
}

// begin starts a round over total records.
func (s *sweep) begin(total uint32, now, pace uint64) {
	s.total, s.done, s.from, s.pace = total, 0, now, pace
}

// due is how many records should have had their turn by tick now and have not.
func (s *sweep) due(now uint64) uint32 {
	passed := now - min(now, s.from)
	if passed >= s.pace {
		return s.total - s.done
	}
	reached := uint32(uint64(s.total) * passed / s.pace)
	group := s.group()
	return min((reached+group-1)/group*group, s.total) - s.done
}

// group is how many records have their turn together, when the first of them is due. One at a
// time, a few thousand would wake the node at every tick.
func (s *sweep) group() uint32 {
	if !s.grouped {
		return 1
	}
	return min(max(s.total/16, 1), 64)
}

// step returns the record whose turn it is. Records that came after begin have
// no turn.
func (s *sweep) step() uint32 {
	if s.place >= s.total {
		s.place = 0
	}
	i := s.place
	s.place++
	s.done++
	return i
}

// next is the tick at which due rises again.
func (s *sweep) next() (tick uint64, ok bool) {
	if s.done == s.total {
		return 0, false
	}
	total := uint64(s.total)
	return s.from + (uint64(s.done/s.group()*s.group()+1)*s.pace+total-1)/total, true
}
