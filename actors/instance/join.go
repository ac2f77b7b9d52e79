package instance

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

func (t *turn) onBegin() {
	if !t.begun.IsZero() {
		return
	}
	t.begun, t.due = t.now, t.now
	t.boot = registry.Boot(t.word())
}

// word is 16 random hex digits.
func (t *turn) word() string { return fmt.Sprintf("%016x", t.rand.Uint64()) }

// register asks for the next life. Every attempt has the same boot, so that it is
// the same life if only the answer was lost.
func (t *turn) register() {
	t.tried = true
	t.ask(registry.Register{Name: t.cfg.Name, Boot: t.boot, After: t.life.Epoch, Addresses: t.cfg.Addresses})
}

func (t *turn) onRegister(a attempt, c registry.Register, d registry.Done) {
	if d.Code != registry.OK {
		t.failed()
		return
	}
	t.born(c, d)
	t.look(a, d)
	t.lost = false
	t.acknowledged(a, d, false)
}

// born takes on the life that Redis gave.
func (t *turn) born(c registry.Register, d registry.Done) {
	t.life = registry.Life{Instance: model.Instance{Name: c.Name, Epoch: d.Epoch}, Boot: c.Boot}
	t.seq = d.Seq
}

// fence ends this life. d says whether another process has the name: who then
// came back under it would fence that one in turn.
func (t *turn) fence(d registry.Done) {
	t.counts.Fenced++
	t.phase, t.until = registry.Fenced, time.Time{}
	t.doubt, t.lost = time.Time{}, false
	t.boot, t.tried = registry.Boot(t.word()), false
	t.due, t.failures = t.now, 0
	t.namesake = d.Code == registry.Denied && d.Epoch != 0
	t.exited = t.exited || t.namesake
	t.stand(t.standing())
}
