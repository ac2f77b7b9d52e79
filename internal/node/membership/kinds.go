package membership

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/work/spread"
)

// Kind describes a kind of an application's actors. Messages between nodes carry only its number,
// and gossip has no space for more, so nodes compare their kinds in their identities.
type Kind struct {
	Number actors.Kind
	Name   string
	Scope  string
	Stored bool // the database knows the kind by its name
}

var errKinds = errors.New("give each kind in node.Options.Kinds the number that it has on the running nodes, and new kinds unused numbers")

// kindConflicts returns why one node would run an actor as another kind than the other node means,
// or nil. A kind that only one of them has is no conflict, since a rolling deploy may add it.
func (i *Identity) kindConflicts(other *Identity) error {
	var faults []error
	for _, here := range i.Kinds {
		for _, there := range other.Kinds {
			sameNumber, sameScope, sameName := here.Number == there.Number, here.Scope == there.Scope, here.Name == there.Name
			otherActors := !sameScope || here.Stored && !sameName
			sameRows := here.Stored && sameScope && sameName
			switch {
			case sameNumber && otherActors:
				faults = append(faults, fmt.Errorf("kind %d is %q (%s) here and %q (%s) on node %s", here.Number, here.Name, here.Scope, there.Name, there.Scope, other.Name))
			case !sameNumber && sameRows: // each number would have an owner, and the two copies would keep fencing each other
				faults = append(faults, fmt.Errorf("kind %q has the number %d here and %d on node %s", here.Name, here.Number, there.Number, other.Name))
			}
		}
	}
	if len(faults) == 0 {
		return nil
	}
	return fmt.Errorf("%w; %w", errors.Join(faults...), errKinds)
}

// CheckKinds compares the kinds of the nodes that have registered since Admit. It runs after this
// node has registered, so of two nodes that start together, the younger one always finds the other.
func (o *Others) CheckKinds(ctx context.Context) error {
	if len(o.self.Kinds) == 0 || o.place.Paused() {
		return nil
	}
	rows, _ := o.place.Living(ctx) // without Redis, the check is repeated later
	return spread.Do(len(rows), liveness.Probers, func(i int) error {
		// Admit has waited for a node that did not answer, which has probably crashed.
		if o.checks.failed(rows[i].Instance) > 0 {
			return nil
		}
		var c conflict
		conflicts := errors.As(o.checkRow(ctx, &rows[i]), &c) && errors.Is(c.error, errKinds)
		if conflicts && o.youngerThan(c.with) {
			return fmt.Errorf("cannot join the cluster: %w", c)
		}
		return nil
	})
}
