package socket

import (
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// maxRows is how many changed rows of a user's lists wait for one client at most.
// Replacing a full friend list changes 10,000.
const maxRows = 16384

// maxGreetings is how many ids of changed greetings wait. Further ones are dropped, since the
// client reads its list after the first.
const maxGreetings = 256

// news is what a client does not know yet of its user's own settings and people:
// the newest of each.
type news struct {
	model.Me
	index map[rowKey]int // of Rows
}

type rowKey struct {
	user presence.PublicID
	list model.Relation
}

func (n *news) empty() bool {
	return n.Share == nil && n.Card == model.CardChange{} && len(n.Rows) == 0 && !n.Links && !n.SignedIn && !n.Introduced && len(n.Greetings) == 0
}

func (n *news) apply(m *model.Me) {
	n.SignedIn, n.Introduced = n.SignedIn || m.SignedIn, n.Introduced || m.Introduced
	if m.Share != nil {
		n.Share = m.Share
	}
	if m.Card.Name != nil {
		n.Card.Name = m.Card.Name
	}
	if m.Card.Color != nil {
		n.Card.Color = m.Card.Color
	}
	n.Links = n.Links || m.Links
	for _, id := range m.Greetings {
		if len(n.Greetings) < maxGreetings && !slices.Contains(n.Greetings, id) {
			n.Greetings = append(n.Greetings, id)
		}
	}
	for _, row := range m.Rows {
		if row.List == model.Asked { // there it only serves showsName
			row.Via = ""
		}
		key := rowKey{row.User, row.List}
		if i, ok := n.index[key]; ok {
			row.Match = row.Match || n.Rows[i].Match && !row.Removed // a change of the share does not repeat it
			n.Rows[i] = row
			continue
		}
		if n.index == nil {
			n.index = make(map[rowKey]int)
		}
		n.index[key] = len(n.Rows)
		n.Rows = append(n.Rows, row)
	}
}

// take appends all of it to b as text frames, and says how many these are.
func (n *news) take(b []byte) (_ []byte, frames int) {
	for !n.empty() {
		page, rest := n.Me, n.Rows[min(len(n.Rows), wire.PageEntries):]
		page.Rows = n.Rows[:len(n.Rows)-len(rest)]
		b = appendText(b, func(b []byte) []byte { return wire.AppendMe(b, &page) })
		n.Me = model.Me{Rows: rest}
		frames++
	}
	*n = news{}
	return b, frames
}

// tellMe queues what has changed of the user's own settings and people. The caller
// holds c.mu.
func (c *Conn) tellMe(m *model.Me) {
	p := c.out.waiting()
	p.news.apply(m)
	for i := range m.Rows {
		if showsName(&m.Rows[i]) {
			c.out.meet(p, m.Rows[i].User)
		}
	}
	if len(p.news.Rows) > maxRows {
		c.closeLocked(model.Slow, "The client left too many friend list updates unread.")
		return
	}
	c.wake()
}

// showsName reports whether a row comes with its user's name. Anybody can ask or block any id, so
// those rows do not, except after an introduction. The client already has the name of a blocked friend.
func showsName(row *model.Row) bool {
	if row.Removed || row.Greeting != nil {
		return false
	}
	return row.List == model.Friends || row.List == model.Asking || row.Via != ""
}

// takeNews moves them to f. The caller holds c.mu.
func (c *Conn) takeNews(f *batch, p *pending) {
	if p.news.empty() {
		return
	}
	var frames int
	f.buf, frames = p.news.take(f.buf)
	c.out.framesOut += uint32(frames)
	c.noteSent("me", noNote)
}
