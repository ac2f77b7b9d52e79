package room

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// rereadEvery is the number of checks between two readings of the store.
const rereadEvery = 6

// roster keeps the room in agreement with its peers and with the store (R9). Time is
// counted in checks, so that a pause of this process expires nobody.
type roster struct {
	checkAt  presence.Millis
	checks   int
	rereadIn int           // checks until the next reading
	reading  bool          // ServeRoom, ReadRoster or ReadMembers is under way
	partial  bool          // it is ReadMembers
	due      bool          // the next reading is a ReadRoster
	outdated bool          // its result must not be used
	missing  map[visit]int // present in the store but not here, since which check
}

type visit struct {
	user   presence.UserID
	number uint64
}

func (t *turn) startChecks() {
	if t.cfg.Silence > 0 {
		t.checkAt = t.now + millis(protocol.RoomCheck)
	}
}

func (t *turn) read(what protocol.Wish) {
	if t.reading {
		t.due = t.due || t.partial && what == protocol.ReadRoster
		return
	}
	if t.due && what == protocol.ReadMembers {
		what = protocol.ReadRoster
	}
	t.reading, t.partial, t.outdated, t.due = true, what == protocol.ReadMembers, false, false
	protocol.Consult(t.out, t.beginReading(what))
}

// onResync has all members read soon, and before anybody enters: a Withdrawn may have been lost.
func (t *turn) onResync() { t.rereadIn, t.due = 0, true }

// checksIn is the number of checks that cover d.
func checksIn(d time.Duration) int { return int((d + protocol.RoomCheck - 1) / protocol.RoomCheck) }

// check expires silent peers and rereads the store, if it is time.
func (t *turn) check() {
	if t.checkAt == 0 || t.now < t.checkAt {
		return
	}
	t.checkAt = t.now + millis(protocol.RoomCheck)
	if t.suspended {
		t.checkSuspended()
		return
	}
	t.checks++
	for _, p := range slices.Clone(t.peers) {
		if p.missed >= checksIn(t.cfg.Silence) {
			t.onPart(&protocol.Part{User: p.stay.User, Visit: p.stay.Visit, Why: presence.WhyOffline})
		}
		p.missed++
	}
	if t.rereadIn--; t.rereadIn <= 0 {
		t.rereadIn = rereadEvery
		t.read(protocol.ReadRoster)
	}
}

// onRoster applies the changes that the room was not told of, and reports whether it goes on.
func (t *turn) onRoster(m *protocol.Consulted) bool {
	t.reading = false
	switch {
	case m.Gone:
		return t.gone()
	case m.Err != nil, t.outdated:
		if !t.partial {
			t.onResync()
		}
		t.membersFailed()
		t.storeFailed()
		return true
	case t.partial:
		t.onMembers(m, t.readings)
		if t.reread || t.due {
			t.readMembers()
		}
		return true
	case m.Tenure != t.tenure:
		return t.vacate()
	}
	for _, p := range t.peers {
		if _, present := m.Present[p.stay.User]; !present && !p.again {
			t.readCurbs(p) // admits them again, or turns them away
		}
	}
	reading := t.readings // resume may begin the next
	if t.suspended {
		t.resume()
	}
	t.onRoomChanged(&protocol.RoomChanged{Room: m.Room})
	t.onMembers(m, reading)
	t.endMissing(m.Present)
	t.reviewLimits()
	if t.reread {
		t.readMembers()
	}
	return true
}

// endMissing ends the visits of users whose node died before they entered this tenure.
func (t *turn) endMissing(present map[presence.UserID]uint64) {
	missing := map[visit]int{}
	for user, number := range present {
		switch since, known := t.missing[visit{user, number}]; {
		case t.by[user] != nil:
		case !known:
			missing[visit{user, number}] = t.checks
			t.rereadIn = min(t.rereadIn, checksIn(t.cfg.Absence))
		case t.checks-since >= checksIn(t.cfg.Absence):
			t.endVisit(user, number)
		default:
			missing[visit{user, number}] = since
		}
	}
	t.missing = missing
	t.noteAbsent()
}
