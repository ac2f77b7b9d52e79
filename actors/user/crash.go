package user

import "github.com/kith-nearby/kith/actors"

// abandoned is the state of a session that crashed, and that no client has restarted.
type abandoned struct {
	actors.Begin
	state *State // nil if there never was one
}

// AfterCrash returns the message with which a new Core signs off the session of a crashed
// one, and stops. Otherwise friends would see its last position until that went stale.
func AfterCrash(crashed actors.Core) actors.Message {
	state, _ := crashed.(*State)
	return &abandoned{state: state}
}

// onAbandoned uses the crashed session's number, so a later session on another node wins.
// The crashed state may be inconsistent: it only says whom to tell, and none of it is stored.
func (t *turn) onAbandoned(m *abandoned) {
	if m.state == nil {
		t.out.Stop()
		return
	}
	crashed := turn{State: m.state, now: t.now, out: t.out}
	crashed.marks &^= recalled // see saveLead
	crashed.last = nil
	crashed.signOff()
}
