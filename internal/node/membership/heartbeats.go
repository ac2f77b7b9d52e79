package membership

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/work/task"
)

// The registry lists a crashed node as fresh until liveness.stale. Only a heartbeat that advances
// shows that a node is running.

func heartbeatAge(list *registry.Listing, row *registry.Row) time.Duration {
	return time.Duration(list.Now-row.Beat) * time.Millisecond
}

// stoppedAt is the age from which a heartbeat counts as stopped.
func stoppedAt(heartbeat time.Duration) time.Duration { return heartbeat * 3 / 2 }

// Beats waits for the heartbeat that follows the one in row, and reports whether it came.
func Beats(ctx context.Context, place *liveness.Place, row *registry.Row, heartbeat time.Duration) bool {
	for {
		list, err := place.List(ctx)
		i := slices.IndexFunc(list.Rows, func(r registry.Row) bool { return r.Instance == row.Instance })
		if err != nil || i < 0 {
			return false
		}
		if list.Rows[i].Beat != row.Beat {
			return true
		}
		// The added second allows for a busy machine if heartbeats are frequent.
		if heartbeatAge(&list, row) > stoppedAt(heartbeat)+time.Second || !task.Pause(ctx, heartbeat/10) {
			return false
		}
	}
}

// runningPeers follows the heartbeats of the other nodes across listings of the registry.
type runningPeers struct {
	self      string
	heartbeat time.Duration
	peers     map[string]runningPeer // by name; those of the last listing, and those that vanished within three heartbeats
	outage    bool                   // the last attempt to list failed
}

type runningPeer struct {
	registry.Row
	until time.Time // when it counts as stopped, unless its heartbeat advances
}

// noteOutage records that the registry could not be read.
func (r *runningPeers) noteOutage() { r.outage = true }

// note takes a listing, and returns the other nodes that are running or may be, by name.
func (r *runningPeers) note(now time.Time, list *registry.Listing) (running []registry.Row) {
	listed := map[string]bool{}
	for i := range list.Rows {
		if row := &list.Rows[i]; row.Name != r.self && row.Epoch >= r.peers[row.Name].Epoch {
			listed[row.Name] = true
			r.noteRow(now, row, heartbeatAge(list, row))
		}
	}
	for name, peer := range r.peers {
		if r.outage { // no node could send a heartbeat
			peer.until = now.Add(2 * r.heartbeat)
			r.peers[name] = peer
		}
		switch {
		case !listed[name] && (peer.State != registry.Live || now.After(peer.until)):
			// A node drains before it deregisters. Any other entry was lost by Redis, and may return.
			delete(r.peers, name)
		case peer.serves() && !now.After(peer.until):
			running = append(running, peer.Row)
		}
	}
	r.outage = false
	slices.SortFunc(running, func(a, b registry.Row) int { return strings.Compare(a.Name, b.Name) })
	return running
}

func (r *runningPeers) noteRow(now time.Time, row *registry.Row, age time.Duration) {
	peer, known := r.peers[row.Name]
	switch {
	case !known:
		peer.until = now.Add(stoppedAt(r.heartbeat) - age)
	case row.Beat != peer.Beat: // it has proved to be running, so one late heartbeat does not count
		peer.until = now.Add(3 * r.heartbeat)
	}
	peer.Row = *row
	r.peers[row.Name] = peer
}

func (p *runningPeer) serves() bool {
	return !p.Buried && (p.State == registry.Live || p.State == registry.Draining)
}
