package sqlstore_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type durableStore interface {
	ApplyDurable(context.Context, []durable.Op, presence.Millis) ([]*durable.Outcome, error)
	DueDurable(context.Context, []string, presence.Millis) ([2][]string, error)
	ClaimDurable(ctx context.Context, kind string, queue int, now, until presence.Millis, limit int) ([]durable.Row, error)
}

// durables drives the actors of the kind "order". Saves happen at the time 1.
type durables struct {
	*cleanup
	durableStore
}

type publics = []presence.PublicID

func onDurables(t *testing.T, run func(*testing.T, durables)) {
	onBoth(t, func(t *testing.T, c *cleanup) { run(t, durables{c, c.db.(durableStore)}) })
}

func orderRow(key string) durable.Row { return durable.Row{Kind: "order", Key: key} }

// apply returns the outcomes of all ops, and the number of transactions.
func (d durables) apply(ops ...durable.Op) (all []*durable.Outcome, transactions int) {
	for len(all) < len(ops) {
		some, err := d.ApplyDurable(d.t.Context(), ops[len(all):], 1)
		if !assert.NoError(d.t, err) || !assert.NotEmpty(d.t, some) {
			return make([]*durable.Outcome, len(ops)), 0
		}
		all, transactions = append(all, some...), transactions+1
	}
	return all, transactions
}

func (d durables) do(op durable.Op) *durable.Outcome {
	all, _ := d.apply(op)
	return all[0]
}

// actorCopy is what a copy of an actor knows of its row.
type actorCopy struct {
	durables
	durable.Op
	loaded *durable.Outcome
}

func (d durables) load(key string) *actorCopy {
	o := d.do(durable.Op{Row: orderRow(key)})
	require.NotNil(d.t, o)
	return &actorCopy{d, durable.Op{Row: orderRow(key), Tenure: o.Tenure, Exists: o.Exists}, o}
}

func (a *actorCopy) op(action durable.Action) durable.Op {
	op := a.Op
	op.Action = action
	return op
}

func (a *actorCopy) write(state string, wake presence.Millis, users ...presence.PublicID) (ok bool) {
	op := a.op(durable.Write)
	op.State, op.Wake, op.Users, op.SameUsers = []byte(state), wake, users, a.Exists && slices.Equal(users, a.loaded.Users)
	if ok = a.do(op) != nil; ok {
		a.Exists, a.loaded.Users = true, users
	}
	return ok
}

func (a *actorCopy) confirm() *durable.Outcome { return a.do(a.op(durable.Confirm)) }

// claim returns the keys that are due in both queues, and claims them for 3,000 ms.
func (d durables) claim(now presence.Millis) (keys []string) {
	due, err := d.DueDurable(d.t.Context(), []string{"order", "unused"}, now)
	require.NoError(d.t, err)
	for queue, kinds := range due {
		for _, kind := range kinds {
			rows, err := d.ClaimDurable(d.t.Context(), kind, queue, now, now+3000, 100)
			require.NoError(d.t, err)
			require.NotEmpty(d.t, rows)
			for _, row := range rows {
				require.Equal(d.t, "order", row.Kind)
				keys = append(keys, row.Key)
			}
		}
	}
	slices.Sort(keys)
	return keys
}

func (d durables) user(public presence.PublicID) presence.UserID {
	u, _, err := d.db.Ensure(d.t.Context(), public, 1)
	require.NoError(d.t, err)
	return u.ID
}

func TestDurable_Fence(t *testing.T) {
	onDrivers(t, []string{"sqlite", "pgx", "pooled"}, func(t *testing.T, c *cleanup) {
		d := durables{c, c.db.(durableStore)}
		const key = `é"\ 'user' ?1` + "\u2028😀"
		a, b := d.load(key), d.load(key)
		require.Equal(t, &durable.Outcome{Tenure: a.Tenure + 1}, b.loaded)
		require.NotNil(t, b.confirm())
		require.NotNil(t, d.do(b.op(durable.Delete)))
		require.Zero(t, d.count("durable_actor"), "only a Write creates a row")

		require.True(t, b.write("", 0))
		require.False(t, a.write("a", 0))
		require.Nil(t, a.confirm())
		require.Nil(t, d.do(a.op(durable.Delete)))
		a = d.load(key)
		require.Equal(t, &durable.Outcome{Tenure: b.Tenure + 1, Exists: true}, a.loaded)
		require.False(t, b.write("b", 0))
		require.Nil(t, b.confirm())
		require.Nil(t, d.do(b.op(durable.Delete)))

		require.True(t, a.write("\x00\xff", 1<<52, "nobody"))
		b = d.load(key)
		require.Equal(t, &durable.Outcome{
			Tenure: a.Tenure + 1, Exists: true, State: []byte{0, 255}, Wake: 1 << 52, Users: publics{"nobody"}, Erased: publics{"nobody"},
		}, b.loaded)
		require.Equal(t, []string{key}, d.claim(1))
		require.NotNil(t, d.do(b.op(durable.Delete)))
		require.Zero(t, d.count("durable_actor")+d.count("durable_user")+d.count("durable_due"))
		require.False(t, a.write("a", 0), "a deletion does not lift the fence")
		require.Greater(t, d.load(key).Tenure, b.Tenure)
	})
}

func TestDurable_ALoadFencesEarlierCopiesWithoutARow(t *testing.T) {
	onDrivers(t, []string{"sqlite", "pgx", "pooled"}, func(t *testing.T, c *cleanup) {
		d := durables{c, c.db.(durableStore)}
		a, other, b := d.load("a"), d.load("other"), d.load("a")
		require.Nil(t, a.confirm())
		require.False(t, a.write("a", 0))
		require.True(t, other.write("other", 0) && b.write("b", 0))
		require.NotNil(t, d.do(b.op(durable.Delete)))
		require.False(t, a.write("a", 0), "a deletion does not lift the fence")

		d.exec("UPDATE durable_vacancy SET tenure = 1000") // the sequence is behind
		a = d.load("a")
		require.EqualValues(t, 1001, a.Tenure)
		require.True(t, a.write("a", 0))
	})
}

func TestDurable_LoadsWithoutARowAreForgotten(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		for i := range 10 {
			d.load(fmt.Sprint(i))
		}
		_, err := d.ApplyDurable(t.Context(), []durable.Op{{Row: orderRow("soon")}}, 3_599_000)
		require.NoError(t, err)
		require.Equal(t, 11, d.count("durable_vacancy"))
		_, err = d.ApplyDurable(t.Context(), []durable.Op{{Row: orderRow("0")}}, 3_601_000)
		require.NoError(t, err)
		require.Equal(t, 2, d.count("durable_vacancy"))
	})
}

func TestFinishRestore_RepeatsNoTenure(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		ctx, now := t.Context(), presence.Millis(time.Now().UnixMilli())
		db := d.db.(interface {
			FinishRestore(context.Context, presence.Millis) (ending.Report, error)
		})
		d.ok(d.db.CreateRoom(ctx, store.NewRoom{ID: "r", Owner: d.user("ann"), Capacity: 9, Until: now + 9000, Kind: "game"}, now))
		serveRoom := func() uint64 {
			_, tenure, err := d.db.ServeRoom(ctx, 1, now)
			require.NoError(t, err)
			return tenure
		}
		require.True(t, d.load("a").write("a", 0))
		restoreBackup := func(at presence.Millis) {
			d.exec("UPDATE durable_actor SET tenure = 1; UPDATE room SET tenure = 1; DELETE FROM durable_vacancy; DELETE FROM counter WHERE name = 'tenure'")
			if d.postgres {
				d.exec("SELECT setval('durable_tenure', 1)")
			}
			d.ok(db.FinishRestore(ctx, at))
		}
		var last, lastOfRoom uint64
		for range 20 {
			last, lastOfRoom = d.load("a").Tenure, serveRoom()
		}
		restoreBackup(now)
		require.Greater(t, serveRoom(), lastOfRoom)
		require.Greater(t, d.load("unsaved").Tenure, last)
		require.Greater(t, d.load("a").Tenure, last)

		last = d.load("a").Tenure
		restoreBackup(now + 1000)
		require.Greater(t, d.load("a").Tenure, last, "the same backup is restored again")

		last = d.load("a").Tenure
		d.ok(db.FinishRestore(ctx, now-3_600_000))
		require.Greater(t, d.load("new").Tenure, last, "a clock that is behind lowers nothing")
		require.Less(t, last, uint64(1)<<53, "a float holds it")
	})
}

func TestDurable_FenceHoldsIfTheSequenceIsBehind(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		require.True(t, d.load("a").write("a", 0))
		d.exec("UPDATE durable_actor SET tenure = 2")
		require.EqualValues(t, 3, d.load("a").Tenure)
	})
}

func TestDurable_Batches(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		var loads, writes []durable.Op
		for i := range 200 {
			loads = append(loads, durable.Op{Row: durable.Row{Kind: fmt.Sprint("kind", i%2), Key: fmt.Sprint(i / 2)}})
		}
		loaded, transactions := d.apply(loads...)
		require.Equal(t, 1, transactions)
		for i, op := range loads {
			op.Action, op.Tenure, op.State, op.Exists = durable.Write, loaded[i].Tenure, bytes.Repeat([]byte{byte(i)}, i%7), i == 50
			writes = append(writes, op)
		}
		written, transactions := d.apply(writes...)
		require.Equal(t, 1, transactions)
		loaded, _ = d.apply(loads...)
		tenures := map[uint64]bool{}
		for i, o := range loaded {
			require.Equal(t, i == 50, written[i] == nil, "a fenced op fails alone")
			require.Equal(t, i != 50, o.Exists)
			require.True(t, i == 50 || bytes.Equal(writes[i].State, o.State))
			tenures[o.Tenure] = true
		}
		require.Len(t, tenures, len(loads))

		a := d.load("twice")
		first, second := a.op(durable.Write), a.op(durable.Write)
		first.State, second.Exists = []byte("first"), true
		got, _ := d.apply(first, first, a.op(durable.Load), second)
		require.Equal(t, []*durable.Outcome{{}, nil, {Tenure: a.Tenure + 1, Exists: true, State: first.State}, nil}, got)
	})
}

func TestDurable_LargeRowsShortenTheTransaction(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		var many publics
		for i := range durable.MaxUsers {
			many = append(many, presence.PublicID(fmt.Sprintf("u%04d", i)))
		}
		state := bytes.Repeat([]byte("0123456\x00"), durable.MaxState/8)
		var writes, loads, deletes []durable.Op
		for i := range 6 {
			op := d.load(fmt.Sprint(i)).op(durable.Write)
			loads = append(loads, durable.Op{Row: op.Row})
			op.State = state
			writes = append(writes, op)
		}
		_, transactions := d.apply(writes...)
		require.Equal(t, 2, transactions)
		loaded, transactions := d.apply(loads...)
		require.Equal(t, 2, transactions)
		for i, o := range loaded {
			require.True(t, bytes.Equal(state, o.State))
			deletes = append(deletes, durable.Op{Row: loads[i].Row, Action: durable.Delete, Tenure: o.Tenure, Exists: true})
		}
		_, transactions = d.apply(deletes...)
		require.Equal(t, 2, transactions)
		for i := range writes {
			writes[i].State, writes[i].Users = nil, many
		}
		_, transactions = d.apply(writes[:4]...)
		require.Equal(t, 2, transactions)
		require.Equal(t, many, d.load("0").loaded.Users)
	})
}

func TestDurable_Erasure(t *testing.T) {
	for name, erase := range map[string]func(durables, presence.UserID){
		"this release": func(d durables, id presence.UserID) {
			_, err := d.db.Erase(d.t.Context(), id)
			require.NoError(d.t, err)
		},
		// Its erasure ends with this statement, and none of the others names these tables.
		"release 0.9": func(d durables, id presence.UserID) {
			statement := fmt.Sprint(`DELETE FROM "user" WHERE id = `, uint64(id))
			if !d.postgres {
				statement = "PRAGMA foreign_keys = ON; " + statement
			}
			d.exec(statement)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onDurables(t, func(t *testing.T, d durables) {
				ann, _ := d.user("ann"), d.user("bob")
				a, b, other := d.load("a"), d.load("b"), d.load("other")
				require.True(t, a.write("s", 0, "ann", "bob") && b.write("s", 900_000, "ann") && other.write("s", 0, "bob"))
				require.Empty(t, d.claim(10))
				require.Empty(t, a.confirm().Erased)

				erase(d, ann)
				require.Equal(t, []string{"a", "b"}, d.claim(10))
				require.Equal(t, publics{"ann"}, a.confirm().Erased)
				d.user("ann")
				d.user("cyd")
				require.True(t, a.write("s", 0, "ann", "bob", "cyd") && b.write("s", 800_000, "ann"))
				a = d.load("a")
				require.Equal(t, publics{"ann", "bob", "cyd"}, a.loaded.Users)
				require.Equal(t, publics{"ann"}, a.loaded.Erased, "the id belongs to another person now")
				require.Equal(t, []string{"a", "b"}, d.claim(5000))

				require.True(t, a.write("s", 0, "bob") && b.write("s", 800_000))
				require.Empty(t, d.claim(10_000))
				require.Zero(t, d.count("durable_user WHERE public = 'ann'"))
				require.True(t, a.write("s", 0, "ann", "bob", "dan"))
				require.Equal(t, publics{"dan"}, a.confirm().Erased)
				require.Equal(t, []string{"a", "b"}, d.claim(800_000))
			})
		})
	}
}

func TestDurable_Claims(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		a, b, foreign := d.load("a"), d.load("b"), d.load("c")
		foreign.Kind = "foreign"
		require.True(t, a.write("s", 100) && b.write("s", 200) && foreign.write("s", 100) && d.load("idle").write("s", 0))
		require.Empty(t, d.claim(99))
		require.Equal(t, []string{"a"}, d.claim(100))
		require.True(t, a.write("changed", 100))
		require.Equal(t, []string{"b"}, d.claim(3099), "a claim outlasts a save with the same deadline")
		require.Equal(t, []string{"a"}, d.claim(3100))
		require.True(t, a.write("s", 3200) && b.write("s", 0))
		require.Equal(t, []string{"a"}, d.claim(3200), "a new deadline ends the claim")

		require.True(t, a.write("s", 11_000, "nobody"))
		require.Equal(t, []string{"a"}, d.claim(10_000))
		require.Equal(t, []string{"a"}, d.claim(11_000), "a claim for an erasure ends at the deadline")

		require.True(t, b.write("s", 19_000) && d.load("c").write("s", 18_000))
		for _, want := range []string{"c", "b"} {
			rows, err := d.ClaimDurable(t.Context(), "order", 0, 20_000, 23_000, 1)
			require.NoError(t, err)
			require.Equal(t, []durable.Row{orderRow(want)}, rows, "new deadlines come in order, and not behind a")
		}
	})
}

func TestDurable_EachClaimHasOneNode(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		var ops []durable.Op
		for i := range 500 {
			ops = append(ops, durable.Op{Row: orderRow(fmt.Sprint(i)), Action: durable.Write, Wake: 5})
		}
		d.apply(ops...)
		var nodes sync.WaitGroup
		var claimed [8][]durable.Row
		for n := range claimed {
			nodes.Go(func() {
				for {
					rows, err := d.ClaimDurable(t.Context(), "order", 0, 5, 3005, 7)
					if !assert.NoError(t, err) || len(rows) == 0 {
						return
					}
					claimed[n] = append(claimed[n], rows...)
				}
			})
		}
		nodes.Wait()
		all, distinct := slices.Concat(claimed[:]...), map[durable.Row]bool{}
		for _, row := range all {
			distinct[row] = true
		}
		require.Len(t, all, len(ops))
		require.Len(t, distinct, len(ops))
	})
}

// Nodes load, write and delete the same rows in different orders, beside erasures and claims. Each
// state counts its writes, so an update that passes the fence wrongly is lost.
func TestDurable_ContendingNodes(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		const nodes, rounds, keys = 4, 15, 12
		var users publics
		var ids []presence.UserID
		for i := range 8 {
			users = append(users, presence.PublicID(fmt.Sprint("u", i)))
			ids = append(ids, d.user(users[i]))
		}
		var all sync.WaitGroup
		var balance [nodes]int // bytes that the node has appended, less those that it has deleted
		for n := range nodes {
			all.Go(func() {
				random := rand.New(rand.NewPCG(uint64(n), 0))
				for range rounds {
					var ops []durable.Op
					for _, key := range random.Perm(keys)[:keys/2] {
						ops = append(ops, durable.Op{Row: orderRow(fmt.Sprint(key))})
					}
					loaded, _ := d.apply(ops...)
					if slices.Contains(loaded, nil) {
						return
					}
					for i, o := range loaded {
						op := &ops[i]
						op.Action, op.Tenure, op.Exists = durable.Delete, o.Tenure, o.Exists
						if random.IntN(4) > 0 {
							op.Action, op.State, op.Wake, op.Users = durable.Write, append(o.State, 1), presence.Millis(random.IntN(3)), users[random.IntN(len(users)):]
						}
					}
					written, _ := d.apply(ops...)
					for i, o := range written {
						if o != nil {
							balance[n] += len(ops[i].State) - len(loaded[i].State)
						}
					}
					_, err := d.ClaimDurable(t.Context(), "order", n%2, 5, 6, keys)
					assert.NoError(t, err)
				}
			})
		}
		for _, id := range ids[:len(ids)-1] {
			d.load("0")
			_, err := d.db.Erase(t.Context(), id)
			assert.NoError(t, err)
		}
		all.Wait()

		due, total := d.claim(10), 0
		for key := range keys {
			o := d.load(fmt.Sprint(key)).loaded
			total += len(o.State)
			require.ElementsMatch(t, o.Users[:max(0, len(o.Users)-1)], o.Erased)
			require.Equal(t, o.Wake != 0 || len(o.Erased) > 0, slices.Contains(due, fmt.Sprint(key)))
		}
		for _, n := range balance {
			total -= n
		}
		require.Zero(t, total)
	})
}
