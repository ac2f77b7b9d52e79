package registry

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/model"
)

// Boot is a random id of one incarnation, 16 hex digits. It tells two processes apart
// that have the same name and epoch by mistake.
type Boot string

// Life is one incarnation of a node.
type Life struct {
	model.Instance
	Boot Boot
}

// Addresses are those at which clients and other nodes reach an instance.
type Addresses struct {
	Public string // http(s)://…, for clients and probes
	Link   string // HOST:PORT of the streams between nodes; "" = none
	Gossip string // HOST:PORT of memberlist; "" = none
}

// State is the state of an instance in the registry.
type State uint8

// The states.
const (
	Absent   State = iota // there is no entry
	Live                  // it serves
	Draining              // it serves, and takes no new room
	Gone                  // it has left, and some of its rows are not deleted yet
	Reaping               // a reaper has claimed it
)

var stateNames = [...]string{Absent: "absent", Live: "live", Draining: "draining", Gone: "left", Reaping: "reaping"}

func (s State) String() string { return stateNames[s] }

// ParseState returns the state called s.
func ParseState(s string) (State, error) {
	for i, name := range stateNames {
		if s == name && s != "" {
			return State(i), nil
		}
	}
	return Absent, fmt.Errorf("%q is not a valid instance state", s)
}

// Seen is what one instance's gossip says of another.
type Seen struct {
	Life
	Witness Witness
}

// Witness is what gossip may say of an instance.
type Witness uint8

// What gossip may say.
const (
	Unseen  Witness = iota // nothing
	Alive                  // a member now
	Dead                   // was a member, and gossip has given it up
	Goodbye                // was a member, and said that it leaves
)

var witnessNames = [...]string{Unseen: "unseen", Alive: "alive", Dead: "dead", Goodbye: "goodbye"}

func (w Witness) String() string { return witnessNames[w] }

// Phase is what an instance may do.
type Phase uint8

// The phases of an instance, as it sees itself.
const (
	Joining Phase = iota // not registered yet
	Serving
	Paused  // no beat was acknowledged for TTL: it serves no room until one is
	Fenced  // declared dead: it drops all state of this life
	Retired // has left
)

var phaseNames = [...]string{Joining: "joining", Serving: "serving", Paused: "paused", Fenced: "fenced", Retired: "retired"}

func (p Phase) String() string { return phaseNames[p] }

// Standing is what the instance's actor tells the rest of its node.
type Standing struct {
	Life
	Phase Phase
	// Until is when the phase turns to Paused unless another Standing comes, by the clock of
	// the node. So the node pauses even if the actor hangs. Zero unless Serving.
	Until time.Time
	// Lost: Redis may have lost data. The node has to write its rooms and its users' entries
	// again.
	Lost bool
	// Draining: no new rooms.
	Draining bool
	// Exit: this process should end. Either other nodes have reached Redis for minutes and
	// this one has not; then its users should connect elsewhere. Or another process has
	// taken its name (Fenced); if both went on, they would fence each other in turn.
	Exit bool
}

// Serves reports whether the node may serve rooms at now, by the node's clock.
func (s *Standing) Serves(now time.Time) bool {
	return s.Phase == Serving && !Reached(now, s.Until)
}

// Reached reports whether at has come, by the monotonic clock or the wall clock of the
// node. It needs both: the monotonic clock stops while a machine is suspended (on Linux),
// and the wall clock can be set back.
func Reached(now, at time.Time) bool {
	return !now.Before(at) || !now.Round(0).Before(at.Round(0))
}

// Elapsed is the time since since, by the monotonic or the wall clock, whichever gives more.
func Elapsed(now, since time.Time) time.Duration {
	return max(now.Sub(since), now.Round(0).Sub(since.Round(0)))
}
