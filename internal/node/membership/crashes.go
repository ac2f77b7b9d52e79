package membership

import (
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// A node keeps crashing if it has returned from crashLoop deaths within crashWindow, and has not run for settled since.
const (
	crashLoop   = 3
	crashWindow = 15 * time.Minute
	settled     = 3 * time.Minute // short, because a deploy waits for health
)

// crashes records, by name, the nodes that have ended without a goodbye and returned as a new process.
// It has at most cluster.MaxOthers names.
type crashes map[string]crashRecord

type crashRecord struct {
	latest  model.Instance
	returns [crashLoop]time.Time // the newest first
}

// follow notes the returns that a view shows.
func (c crashes) follow(v *cluster.View, now time.Time) {
	named := map[string]bool{}
	for i := range v.Others {
		m := &v.Others[i]
		named[m.Name] = true
		record := c[m.Name]
		if !m.Here() || m.Instance == record.latest {
			continue
		}
		earlier := v.Of(record.latest)
		died := earlier != nil && earlier.State == registry.Dead
		if sameProcess := m.Former == record.latest.Epoch; died && !sameProcess {
			copy(record.returns[1:], record.returns[:])
			record.returns[0] = now
		}
		record.latest = m.Instance
		c[m.Name] = record
	}
	maps.DeleteFunc(c, func(name string, _ crashRecord) bool { return !named[name] })
}

func (c crashes) looping(now time.Time) (names []string) {
	for name, record := range c {
		often := now.Sub(record.returns[crashLoop-1]) < crashWindow
		lately := now.Sub(record.returns[0]) < settled
		if often && lately {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Crashing names the other nodes that keep crashing.
func (o *Others) Crashing() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.crashes.looping(time.Now())
}
