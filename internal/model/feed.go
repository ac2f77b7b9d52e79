package model

import (
	"fmt"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// FeedPosition is a message for the location feed. The Core that creates it has applied
// all privacy rules. It is immutable.
type FeedPosition struct {
	User      presence.UserID // never published
	Name      string          // the public id; in a cell, the stranger id
	Cell      geo.Cell        // whose channel it is for; 0 = the user's own channel
	At        geo.Point
	TS        presence.Millis
	Precision presence.Mode // Exact or Area
	Seen      Lately        // in a cell: the age of the user's last report
}

// Key is the suffix of the channel's name, which also selects its server.
func (p *FeedPosition) Key() string {
	if p.Cell != 0 {
		return p.Cell.String()
	}
	return p.Name
}

// Format prints p without the position or the cell, for every verb.
func (p *FeedPosition) Format(s fmt.State, _ rune) {
	_, _ = fmt.Fprintf(s, "feed(user=%d %s)", p.User, p.Precision)
}

// FeedWithdrawal discards the position that is queued for a user's channel, if any.
type FeedWithdrawal struct{ User presence.UserID }
