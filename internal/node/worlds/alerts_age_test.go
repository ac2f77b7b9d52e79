package worlds

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Bob's phone falls silent at a place. It reports from elsewhere after many revisions, during
// which his shares have changed. The departure reveals the stay, so only its witnesses are told.
func TestAlerts_AnOldStayKeepsItsWitnesses(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, db lastDB) {
		seed := uint64(0)
		for _, c := range []struct {
			before, after uint64 // revisions around the change
			oldFriendTold bool
		}{{0, 0, true}, {3e9, 0, true}, {1 << 32, 5, true}, {1<<40 + 1<<20, 1 << 20, true}, {0, 3e9, false}, {5, 1<<33 + 1<<20, false}} {
			for _, online := range []bool{false, true} {
				seed += 3 // no other gaps
				what := fmt.Sprintf("%+v, online %t", c, online)
				w := newAlertWorld(t, db, seed, 3)
				ann, bob, cy := w.people[0], w.people[1], w.people[2]
				w.place(bob, "Clinic", 2)
				bob.fix(0)
				bob.share(cy.name, presence.None, 0, nil)
				w.stay(bob, 2)
				if !online {
					bob.disconnect()
				}
				w.RunFor(time.Hour)
				db.skipRevisions(c.before)
				bob.share(cy.name, presence.Exact, 0, nil)
				db.skipRevisions(c.after)
				ann.share(bob.name, presence.Area, 0, nil)
				w.choose(ann, model.AlertChoice{Friend: bob.name, Battery: true}) // bob's actor reads its list
				ann.fix(0)
				cy.fix(0)

				w.stay(bob, 0)
				require.Empty(t, w.heard(cy), what)
				if heard := w.heard(ann); c.oldFriendTold {
					require.Equal(t, "place false Clinic", heard, what)
				}
				w.stay(bob, 2)
				bob.disconnect()
				w.RunFor(time.Hour)
				db.skipRevisions(c.after)
				w.stay(bob, 0)
				for _, friend := range []*lastUser{ann, cy} {
					require.Equal(t, "place true Clinic, place false Clinic", w.heard(friend), what)
				}
			}
		}
	})
}
