package sqlstore_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/domain/storedactor"
)

type actorRemover interface {
	RemoveDurable(ctx context.Context, kind, key string) (storedactor.Removal, error)
	RemoveDurableKind(ctx context.Context, kind, after string) (storedactor.Removal, error)
}

func (d durables) removeKey(key string) storedactor.Removal {
	r, err := d.db.(actorRemover).RemoveDurable(d.t.Context(), "order", key)
	require.NoError(d.t, err)
	return r
}

func (d durables) removeKind(after string) storedactor.Removal {
	r, err := d.db.(actorRemover).RemoveDurableKind(d.t.Context(), "order", after)
	require.NoError(d.t, err)
	return r
}

// onRemovals runs a test with both ways to remove the actor "a".
func onRemovals(t *testing.T, run func(t *testing.T, d durables, remove func() storedactor.Removal)) {
	t.Run("key", func(t *testing.T) {
		onDurables(t, func(t *testing.T, d durables) { run(t, d, func() storedactor.Removal { return d.removeKey("a") }) })
	})
	t.Run("kind", func(t *testing.T) {
		onDurables(t, func(t *testing.T, d durables) { run(t, d, func() storedactor.Removal { return d.removeKind("") }) })
	})
}

func TestRemoval_FencesEveryEarlierCopy(t *testing.T) {
	onRemovals(t, func(t *testing.T, d durables, remove func() storedactor.Removal) {
		unsaved, emptied := d.load("a"), d.load("a")
		require.True(t, emptied.write("old", 0))
		require.NotNil(t, d.do(emptied.op(durable.Delete))) // it still has the state in memory
		emptied.Exists = false
		creator := d.load("a")
		require.True(t, creator.write("old", 5, "nobody"))
		owner := d.load("a")

		removal := remove()
		require.Equal(t, 1, removal.Count)
		require.GreaterOrEqual(t, removal.Tenure, owner.Tenure)
		requireFenced := func() {
			for name, a := range map[string]*actorCopy{"unsaved": unsaved, "emptied": emptied, "creator": creator, "owner": owner} {
				require.False(t, a.write("old", 0), name)
				require.Nil(t, a.confirm(), name)
			}
		}
		requireFenced()
		require.Zero(t, d.count("durable_actor")+d.count("durable_user")+d.count("durable_due"))

		later := d.load("a")
		require.Equal(t, &durable.Outcome{Tenure: later.Tenure}, later.loaded)
		require.Greater(t, later.Tenure, removal.Tenure)
		require.NotNil(t, later.confirm())
		require.True(t, later.write("new", 0))
		requireFenced()
		require.NotNil(t, d.do(later.op(durable.Delete)))
		requireFenced()
	})
}

func TestRemoval_FencesACopyThatHasNeverSaved(t *testing.T) {
	onRemovals(t, func(t *testing.T, d durables, remove func() storedactor.Removal) {
		for range 2 {
			a := d.load("a")
			require.Zero(t, remove().Count)
			require.False(t, a.write("old", 0))
		}
		require.Equal(t, 1, d.count("durable_removal"))
	})
}

func TestRemoval_TenuresRiseIfTheSequenceIsBehind(t *testing.T) {
	onRemovals(t, func(t *testing.T, d durables, remove func() storedactor.Removal) {
		require.True(t, d.load("a").write("old", 0))
		d.exec("UPDATE durable_actor SET tenure = tenure + 1000000000000000")
		last := d.load("a")
		for range 3 {
			remove()
			later := d.load("a")
			require.Greater(t, later.Tenure, last.Tenure)
			require.False(t, last.write("old", 0))
			last = later
		}
		require.True(t, last.write("new", 0))
	})
}

func TestRemoval_SparesOtherActors(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		saved, unsaved, foreign := d.load("b"), d.load("c"), d.load("a")
		foreign.Kind = "foreign"
		require.True(t, saved.write("s", 0) && d.load("a").write("s", 0))
		d.removeKey("a")
		require.True(t, saved.write("t", 0) && unsaved.write("t", 0))
		require.Equal(t, 2, d.removeKind("").Count)
		require.True(t, foreign.write("s", 0))
		require.Zero(t, d.removeKind("").Count)
		require.Equal(t, 1, d.count("durable_actor"))
		require.Equal(t, 1, d.count("durable_removal"), "the removal of a kind replaces those of its keys")
	})
}

func TestRemoval_OfAKindTakesShortTransactions(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		d.fill("durable_actor (kind, key, tenure, wake, listed, state)", "'order', 'k' || i, 1, 0, 0, "+d.blob())
		large := string(make([]byte, durable.MaxState))
		for i := range 6 {
			require.True(t, d.load(fmt.Sprint("a", i)).write(large, 0))
		}
		r := d.removeKind("")
		require.Equal(t, 3, r.Count, "large states shorten the transaction")
		total := r.Count
		for r.Next != nil {
			r = d.removeKind(r.Next.Key)
			require.LessOrEqual(t, r.Count, 512)
			total += r.Count
		}
		require.Equal(t, garbage+6, total)
		require.Zero(t, d.count("durable_actor"))
	})
}

// Nodes load and save without pause. After a removal, no earlier copy has a row.
func TestRemoval_BesideSaves(t *testing.T) {
	onRemovals(t, func(t *testing.T, d durables, remove func() storedactor.Removal) {
		var nodes sync.WaitGroup
		var done atomic.Bool
		defer nodes.Wait()
		defer done.Store(true)
		for range 3 {
			nodes.Go(func() {
				for !done.Load() {
					loaded := d.do(durable.Op{Row: orderRow("a")})
					if !assert.NotNil(t, loaded) {
						return
					}
					d.do(durable.Op{Row: orderRow("a"), Action: durable.Write, Tenure: loaded.Tenure, Exists: loaded.Exists, State: []byte("s")})
				}
			})
		}
		for range 40 {
			tenure := remove().Tenure
			d.load("other") // waits for the saves that were behind the removal
			require.Zero(t, d.count(fmt.Sprint("durable_actor WHERE tenure <= ", tenure)))
		}
	})
}
