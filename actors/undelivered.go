package actors

import "fmt"

// Track asks for an Undelivered with ref if the message of the last effect cannot be delivered.
// It panics unless that effect is a Send or a Start.
func (o *Outbox) Track(ref uint64) {
	o.unpackLast()
	last := len(o.Effects) - 1
	if last < 0 || o.Effects[last].Kind != Send && o.Effects[last].Kind != Start {
		panic("actors: call Track directly after Send, Start or Spawn")
	}
	o.Effects[last].Tracked, o.Effects[last].Ask = true, Ask(ref)
}

// Undelivered says that a tracked message did not reach its actor. Its absence proves nothing:
// a message can also be lost with a link or a node, which only a monitor reports.
type Undelivered struct {
	Msg
	To  Address
	Ref uint64 // as given to Track
	Err error  // as from Host.Ask, such as host.ErrBusy for a full mailbox
}

func (m *Undelivered) String() string {
	return fmt.Sprintf("undelivered %v ref=%d: %v", m.To, m.Ref, m.Err)
}
