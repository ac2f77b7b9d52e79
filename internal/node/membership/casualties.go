package membership

import (
	"context"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// Gossip probes one member at a time, and more slowly after each failure, so it needs half a minute to
// find all of the nodes that died together. After each death, a node therefore reads the registry,
// and examines the members whose heartbeats have stopped too. A node that is merely slow is
// never examined unless gossip has just declared a death.

// fewestFailedCalls protects a busy node whose heartbeats are missing because it cannot reach Redis.
const fewestFailedCalls = 3

// casualty is a member whose heartbeat was overdue when another node died.
type casualty struct {
	link        string
	failedCalls int
	answered    bool // the last call
	presumed    bool // to be dead
}

// casualties has at most cluster.MaxOthers entries.
type casualties map[registry.Life]*casualty

// noteDeath wakes findCasualties. It does not block.
func (o *Others) noteDeath() {
	select {
	case o.deaths <- struct{}{}:
	default:
	}
}

// findCasualties runs until ctx ends. It examines each casualty once per probe interval, until
// the casualty shows a sign of life or gossip declares it dead.
func (o *Others) findCasualties(ctx context.Context) {
	examined := casualties{}
	for {
		select {
		case <-o.deaths:
		case <-ctx.Done():
			return
		}
		o.addCasualties(examined, o.heartbeatAges(ctx))
		for len(examined) > 0 && ctx.Err() == nil {
			o.callCasualties(ctx, examined)
			ages := o.heartbeatAges(ctx)
			o.judgeCasualties(examined, ages)
			select {
			case <-o.deaths:
				o.addCasualties(examined, ages)
			default:
			}
		}
	}
}

// heartbeatAges reads the age of each instance's last heartbeat. It returns nothing if Redis fails or has
// just returned, since missing heartbeats then say nothing about the nodes.
func (o *Others) heartbeatAges(ctx context.Context) map[model.Instance]time.Duration {
	list, err := o.place.List(ctx)
	if err != nil {
		return nil
	}
	ages := map[model.Instance]time.Duration{}
	for i := range list.Rows {
		ages[list.Rows[i].Instance] = heartbeatAge(&list, &list.Rows[i])
	}
	if own, listed := ages[o.View().Self.Instance]; !listed || o.overdue(own) {
		return nil
	}
	return ages
}

func (o *Others) overdue(age time.Duration) bool {
	return age > o.config.Liveness.Heartbeat+o.cfg.Probe
}

func (o *Others) addCasualties(examined casualties, ages map[model.Instance]time.Duration) {
	for _, m := range o.View().Others {
		if m.Here() && o.overdue(ages[m.Instance]) && examined[m.Life] == nil {
			examined[m.Life] = &casualty{link: m.Link}
		}
	}
}

// callCasualties takes one probe interval, even if all calls fail at once.
func (o *Others) callCasualties(ctx context.Context, examined casualties) {
	round, cancel := context.WithTimeout(ctx, o.cfg.Probe)
	defer cancel()
	var calls sync.WaitGroup
	for life, c := range examined {
		calls.Go(func() {
			if c.answered = o.answers(round, life.Instance, c.link); !c.answered {
				c.failedCalls++
			}
		})
	}
	calls.Wait()
	<-round.Done()
}

func (o *Others) judgeCasualties(examined casualties, ages map[model.Instance]time.Duration) {
	// At this age, a node has been silent for as long as gossip demands, even if it stopped just before a heartbeat.
	deadAt := o.config.Liveness.Heartbeat + o.Members.DeathAfter()
	for life, c := range examined {
		age, listed := ages[life.Instance]
		beats := listed && !o.overdue(age)
		switch {
		case c.answered || beats:
			o.Members.Presume(life, false)
			delete(examined, life)
		case !listed && !c.presumed: // without evidence, gossip decides
			delete(examined, life)
		default:
			silent := age >= deadAt && c.failedCalls >= fewestFailedCalls
			if silent && !c.presumed {
				c.presumed = true
				o.ports.Log.Info("a node sends no heartbeats and does not answer; it is presumed dead", "instance", life.String())
			}
			if shown := o.Members.Presume(life, c.presumed); !shown {
				delete(examined, life)
			}
		}
	}
}
