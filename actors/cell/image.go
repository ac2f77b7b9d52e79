package cell

import (
	"cmp"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// image is what a mirror knows of one pool in one geohash cell.
type image struct {
	cell    geo.Cell
	pool    string
	node    mesh.Node       // where the cell's actor runs
	life    presence.Millis // of that actor; 0 = the next answer must be full
	since   int64           // up to which tick its crowds are known
	asked   int64           // the tick at which it was asked last
	known   bool            // whether it has answered since
	failure string          // of that answer
	active  time.Time       // when the last question left, or the last part arrived
	silent  time.Time       // when the first unanswered question left; zero = there is none
	crowds  map[geo.Point]*protocol.Crowd

	arriving answerID
	parts    map[int][]*protocol.Crowd // of that answer, until it is complete

	waited []*view // which wait for its answer
	missed []*view // which were shown without it at this tick
}

// answerID identifies an answer. A repeated question gets the same parts again.
type answerID struct {
	node    mesh.Node
	life    presence.Millis
	tick    int64
	full    bool
	failure string
	last    int
}

// due reports whether the cell is to be asked: once per tick, and again after silence or a failure.
func (c *image) due(now time.Time, tick int64) bool {
	return c.asked != tick || (!c.known || c.failure != "") && now.Sub(c.active) >= patience
}

// late reports whether the answer is missing, but has not been for long.
func (c *image) late() bool { return !c.known && c.active.Sub(c.silent) < lastingSilence }

// expects reports whether m belongs to an answer that the image lacks.
func (c *image) expects(m *protocol.CrowdShown) bool {
	if c.known || m.Asked != c.asked {
		return false
	}
	// A cell whose clock is far behind may show people who have left. Changes to another life
	// were asked for by an earlier mirror.
	return m.Life == 0 || m.Tick >= m.Asked && (m.Full || m.Life == c.life)
}

// take adds a part, and applies the answer if it is then complete. side is that of the mirror's privacy cells.
func (c *image) take(now time.Time, m *protocol.CrowdShown, side int) {
	if id := (answerID{m.Node, m.Life, m.Tick, m.Full, m.Failure, m.LastPart}); c.parts == nil || id != c.arriving {
		c.arriving, c.parts = id, map[int][]*protocol.Crowd{}
	}
	if c.parts[m.Part], c.active = m.Crowds, now; len(c.parts) <= m.LastPart {
		return
	}
	var pieces []*protocol.Crowd
	for i := range len(c.parts) {
		pieces = append(pieces, c.parts[i]...)
	}
	c.node, c.life, c.since, c.known, c.failure, c.parts = m.Node, m.Life, m.Tick, true, m.Failure, nil
	c.silent = time.Time{}
	if m.Life != 0 && cmp.Or(m.Side, model.FineSide) != side {
		c.failure, c.crowds, pieces = protocol.CauseSettings, nil, nil
	}
	if m.Full || m.Life == 0 {
		c.crowds = map[geo.Point]*protocol.Crowd{}
	}
	apply(c.crowds, pieces)
	if c.failure != "" {
		c.life = 0
	}
}
