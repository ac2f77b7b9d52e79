package port

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// Server is an application that is built into a host.
type Server interface {
	// Traits returns those of a kind, registered or not.
	Traits(actors.Kind) Traits
	// Connect is called once, before any actor starts. It registers the server's metrics, and returns the
	// handlers of its effects. Those are numbered after actors.Stop, and use only the fields Ask and Value.
	Connect(Runtime, prometheus.Registerer) map[actors.EffectKind]Handler
	// Collect takes what Cores have counted in a turn.
	Collect(*scratch.Counts)
	// Abandon releases what a Core that has panicked holds outside the host, and what a message that
	// it has not handled holds. Either may be nil.
	Abandon(actors.Core, actors.Message)
}

// Handler carries out an effect in the turn of its actor. It must neither block nor keep e.
type Handler func(from Origin, e *actors.Effect)

// Origin names one life of one actor.
type Origin struct {
	actors.Address
	Incarnation uint32
}

// Runtime is what a host offers its Server.
type Runtime interface {
	Pool
	Shards
}

// Pool runs I/O that may block.
type Pool interface {
	// Submit runs a job now or in its turn. If its lane is full, it answers with a failure and returns false.
	Submit(Lane, Job) (taken bool)
	// Answer delivers m to one life of an actor.
	Answer(to Origin, m actors.Message)
	// Jobs counts the running and the waiting jobs of all lanes with these limits.
	Jobs(*Limits) (busy, waiting int)
	// Calls returns the limits of the Calls that the Server's actors make.
	Calls() *Limits
}

// Limits apply to each lane of a class of services.
type Limits struct {
	Name           string // in logs
	Workers, Queue int
	Timeout        time.Duration // of a job, from its start
	OwnMetric      bool          // the Server counts the refused jobs, so the host does not
	App            bool          // the jobs are an application's, so Close waits for them
}

// Lane is a queue of jobs. Each service has its own, so a slow one delays no other.
type Lane struct {
	Limits  *Limits
	Service any
}

// Job is one request. Its answer goes to the life that made it.
type Job struct {
	From Origin
	Run  func(context.Context) actors.Message // nil, or a panic, is a failure
	Fail func(error) actors.Message
}

// Shards reaches the actors of a sharded kind on this node. A kind that is not registered has none.
type Shards interface {
	// Find calls found, in a shard's turn, with whether each of n actors runs. Of two actors that
	// look for each other as soon as they start, at least one finds the other.
	Find(kind actors.Kind, n int, id func(i int) uint64, found func(running []bool))
	// Sweep begins a Sweep. It replaces an unfinished one whose message has the same type.
	Sweep(Sweep)
	// Sample returns the ids of about n actors at random, or of all if there are no more. It looks at only
	// a few records for each. It fails with host.ErrClosed or the error of ctx.
	Sample(ctx context.Context, kind actors.Kind, n int) ([]uint64, error)
}

// Sweep sends a message to every actor of a kind that runs now, and to none that starts later.
type Sweep struct {
	Kind    actors.Kind
	Message actors.Message
	Pace    time.Duration // over which the messages are spread
	Grouped bool          // up to 64 get it together, which wakes an idle node less often
}

// Fencer ends the actors that other nodes have taken over while this process was paused.
type Fencer interface {
	// Lapse returns when the last pause that was long enough for that began, or the zero time.
	Lapse() time.Time
	// Outdated returns messages for some of these actors. The shard waits for it.
	Outdated(ids []uint64) []transit.Delivery
}
