package routing

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	// databaseCall succeeds if the node reaches the database now, and takes users.
	databaseCall peer.Call[struct{}, struct{}] = "database"
	// sparedCall succeeds if the node takes users, and does not have the caller's fault; see Health.Spared.
	sparedCall peer.Call[string, bool] = "spared"
	// recordCall stores observations, in CBOR, that the caller has not stored.
	recordCall peer.Call[[]byte, struct{}] = "record"
)

const (
	checkEvery = time.Second
	// confirmations is how many checks in a row make a node step down, or return. Nodes notice the
	// start and the end of a common outage at different times.
	confirmations = 3
	// stepDownWithin keeps an SOS from waiting long for the friends on this node.
	stepDownWithin = 8 * time.Second
	stepDownReason = "The server has a fault."

	recordBatch = 256 // observations per recordCall
)

var errYielding = errors.New("the node takes no users")

// Alerts is the queue of observations that this node has yet to store.
type Alerts interface {
	// Unrecorded returns those of a user, or with 0 of everybody.
	Unrecorded(presence.UserID) []*model.Observation
	// Forget removes those that another node has stored.
	Forget([]*model.Observation)
	// Record stores those of another node.
	Record(context.Context, []*model.Observation) error
}

// Health is what a node knows of its own faults.
type Health interface {
	// StoreUp reports whether the database answered the last ping.
	StoreUp() bool
	// SetAloneWithoutStore records whether another node has just reached the database that this one lacks.
	SetAloneWithoutStore(alone bool)
	// Fault names the worst fault that pings do not show, or returns "".
	Fault() string
	// RefusesNewUsers reports whether this node refuses the first logins that most nodes accept.
	RefusesNewUsers() bool
	// Spared returns nil if this node does not have another's fault. proven is for that node's Persists.
	Spared(ctx context.Context, fault string) (proven bool, err error)
	// Persists reports whether this node still has the fault.
	Persists(ctx context.Context, fault string, proven bool) bool
}

// SteppedDown reports whether this node has passed its users on because of a fault.
func (r *Router) SteppedDown() bool { return r.steppedDown.Load() }

// yielding reports whether this node gives its users to others, and takes none.
func (r *Router) yielding() bool { return r.draining.Load() || r.steppedDown.Load() }

// RefusesLogins reports whether this node is ready, but refuses some logins that the others accept.
// It would stay the emptiest node, and so get every retry of those.
func (r *Router) RefusesLogins() bool { return r.Health.RefusesNewUsers() || r.cutOff() }

// cutOff reports whether this node has no link to any other, although gossip shows several. It then
// cannot admit a user who has a home elsewhere. It remains ready, because without links it cannot
// ask whether the others have the same fault.
func (r *Router) cutOff() bool {
	view, unlinked := r.Members.View(), 0
	for i := range view.Others {
		m := &view.Others[i]
		if !m.Here() {
			continue
		}
		if r.Members.Linked(m) {
			return false
		}
		unlinked++
	}
	return unlinked > 1 // of two nodes, neither is better than the other
}

// watchHealth moves all users away while this node has a fault that another has not, until ctx
// ends. Here they would miss alerts, or could change no setting, or have no fix acknowledged.
func (r *Router) watchHealth(ctx context.Context) {
	for alone, well := 0, 0; task.Tick(ctx, checkEvery); {
		up, fault := r.Health.StoreUp(), r.Health.Fault()
		switch {
		case r.draining.Load():
			return
		case up && (fault == "" || r.SteppedDown() && r.Fallback(0) == 0): // a faulty node is better than none
			if alone, well = 0, well+1; well >= confirmations && r.stepDown(false) {
				r.cfg.Log.Info("this node takes users again")
			}
		case up && !r.aloneWith(ctx, fault), !up && !r.aloneWithoutDatabase(ctx):
			alone, well = 0, 0
		default:
			if alone, well = alone+1, 0; alone < confirmations {
				continue
			}
			if !up {
				fault = "store_down"
			}
			if r.stepDown(true) {
				r.cfg.Log.Warn("this node has a fault that others have not; moving its users to them", "fault", fault, "users", r.Host.Users())
			}
			within, cancel := context.WithTimeout(ctx, stepDownWithin)
			_ = r.moveAll(within, r.Sockets.SendAway, stepDownReason) // the next check moves who is left
			cancel()
		}
	}
}

// stepDown reports whether it has changed anything.
func (r *Router) stepDown(down bool) (changed bool) {
	if changed = r.steppedDown.Swap(down) != down; changed {
		r.Members.StepDown(down)
	}
	return changed
}

// aloneWithoutDatabase tries the database after another node has, so the end of a common
// outage does not count.
func (r *Router) aloneWithoutDatabase(ctx context.Context) (alone bool) {
	defer func() { r.Health.SetAloneWithoutStore(alone) }()
	asking, cancel := context.WithTimeout(ctx, checkEvery)
	defer cancel()
	if others, _ := databaseCall.AskAll(asking, r.Peers, struct{}{}); len(others) == 0 {
		return false
	}
	trying, cancel := context.WithTimeout(ctx, checkEvery)
	defer cancel()
	return r.Store.Ping(trying) != nil
}

func (r *Router) answerDatabase(ctx context.Context, _ struct{}) (struct{}, error) {
	if r.yielding() {
		return struct{}{}, errYielding
	}
	return struct{}{}, r.Store.Ping(ctx)
}

// aloneWith is aloneWithoutDatabase for the other faults.
func (r *Router) aloneWith(ctx context.Context, fault string) bool {
	others, _ := sparedCall.AskAll(ctx, r.Peers, fault)
	trying, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	return len(others) > 0 && r.Health.Persists(trying, fault, slices.Contains(slices.Collect(maps.Values(others)), true))
}

func (r *Router) answerSpared(ctx context.Context, fault string) (proven bool, err error) {
	if r.yielding() {
		return false, errYielding
	}
	return r.Health.Spared(ctx, fault)
}

// passAlerts has another node store the queued observations of a user, or with 0 of everybody.
// What it does not store stays queued.
func (r *Router) passAlerts(ctx context.Context, to mesh.Node, user presence.UserID) {
	for some := range slices.Chunk(r.Alerts.Unrecorded(user), recordBatch) {
		data, err := cbor.Marshal(some)
		if err == nil {
			within, cancel := context.WithTimeout(ctx, peer.Timeout)
			_, err = recordCall.Ask(within, r.Peers, to, data)
			cancel()
		}
		if err != nil {
			return
		}
		r.Alerts.Forget(some)
	}
}

func (r *Router) record(ctx context.Context, data []byte) (struct{}, error) {
	var all []*model.Observation
	if cbor.Unmarshal(data, &all) != nil || slices.Contains(all, nil) {
		return struct{}{}, errors.New("malformed observations")
	}
	return struct{}{}, r.Alerts.Record(ctx, all)
}
