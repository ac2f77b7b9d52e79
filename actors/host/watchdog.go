package host

import (
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/sys/stack"
)

const (
	watchEvery = time.Second
	// stuckLooks is how often in a row the watchdog finds no progress before it warns.
	stuckLooks = 2
	// stacksEvery limits the warnings for one kind, because each reads the stacks of all goroutines.
	stacksEvery = time.Minute
)

// probe shows the watchdog which of an application's Steps a worker or a shard is running.
type probe struct {
	watchdog *watchdog
	count    uint64       // of the owner
	last     reflect.Type // the owner's copy of message

	beat    atomic.Uint64 // changes with its progress; 0 = at rest
	listed  atomic.Bool
	kind    atomic.Pointer[kind]
	message atomic.Value // a reflect.Type

	seen  uint64 // these belong to the watchdog
	looks int
}

// advance says that the owner is making progress.
func (p *probe) advance() {
	p.count++
	if p.beat.Store(p.count); !p.listed.Load() {
		p.watchdog.add(p)
	}
}

func (p *probe) rest() { p.beat.Store(0) }

// handles precedes a Step. m is nil for a stop hook.
func (p *probe) handles(k *kind, m actors.Message) {
	if p.kind.Load() != k {
		p.kind.Store(k)
	}
	switch named := m.(type) {
	case *life.Keyed:
		m = named.Message
	case nil:
		m = stopAtClose{}
	}
	if t := reflect.TypeOf(m); t != p.last {
		p.last = t
		p.message.Store(t)
	}
}

// watchdog logs the Steps that do not return. Its timer runs only while a probe is not at rest.
type watchdog struct {
	h *Host

	mu     sync.Mutex
	probes []*probe
	timer  *time.Timer
	warned map[*kind]time.Time
	closed bool
}

func (d *watchdog) add(p *probe) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p.listed.Swap(true) || d.closed {
		return
	}
	if d.probes = append(d.probes, p); len(d.probes) == 1 {
		d.timer = time.AfterFunc(watchEvery, d.look)
	}
}

func (d *watchdog) look() {
	for k, message := range d.stuck() {
		d.h.log.Warn("a Step has not returned for 2 s; move work that blocks to a handler of Call", "kind", k.Name,
			"type", message, "stack", stack.Inside("actors/host.(*lone).run", "actors/host.(*shard).run"))
	}
}

// stuck returns the kinds to warn of, each with the type of a message.
func (d *watchdog) stuck() (found map[*kind]any) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.probes = slices.DeleteFunc(d.probes, (*probe).leaves)
	for _, p := range d.probes {
		if beat := p.beat.Load(); beat != p.seen {
			p.seen, p.looks = beat, 0
			continue
		}
		p.looks++
		k := p.kind.Load()
		if p.looks < stuckLooks || k == nil || time.Since(d.warned[k]) < stacksEvery {
			continue
		}
		if found == nil {
			found = map[*kind]any{}
		}
		found[k], d.warned[k] = p.message.Load(), time.Now()
	}
	if len(d.probes) > 0 {
		d.timer.Reset(watchEvery)
	}
	return found
}

// leaves unlists a probe that is at rest. The flag is cleared first, because advance reads it last.
func (p *probe) leaves() bool {
	p.listed.Store(false)
	atRest := p.beat.Load() == 0
	p.listed.Store(!atRest)
	return atRest
}

func (d *watchdog) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed, d.probes = true, nil; d.timer != nil {
		d.timer.Stop()
	}
}
