package sqlstore_test

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/domain/storedactor"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// blob is a state of one byte.
func (d durables) blob() string {
	if d.postgres {
		return `'\x01'`
	}
	return "x'01'"
}

// plannedReads is the store, and the plans of the queries that it has run.
type plannedReads struct {
	*sqlstore.DB
	steps []string // on SQLite
	most  float64  // on PostgreSQL, the most rows that one step has read
}

type planStep struct {
	Rows     float64 `json:"Actual Rows"`
	Loops    float64 `json:"Actual Loops"`
	Filtered float64 `json:"Rows Removed by Filter"`
	Plans    []planStep
}

func (s *planStep) mostRows() float64 {
	most := (s.Rows + s.Filtered) * s.Loops
	for i := range s.Plans {
		most = max(most, s.Plans[i].mostRows())
	}
	return most
}

func (d durables) reads() *plannedReads {
	p := &plannedReads{}
	explain, seen := "EXPLAIN QUERY PLAN", func(rows *sql.Rows) error {
		p.steps = append(p.steps, "")
		return rows.Scan(new(int), new(int), new(int), &p.steps[len(p.steps)-1])
	}
	if d.postgres {
		explain, seen = "EXPLAIN (ANALYZE, FORMAT JSON)", func(rows *sql.Rows) error {
			var text []byte
			var plans [1]struct{ Plan planStep }
			if err := rows.Scan(&text); err != nil {
				return err
			}
			err := json.Unmarshal(text, &plans)
			p.most = max(p.most, plans[0].Plan.mostRows())
			return err
		}
	}
	p.DB = d.db.(interface {
		Explaining(string, func(*sql.Rows) error) *sqlstore.DB
	}).Explaining(explain, seen)
	return p
}

// everyPage follows the cursors as a client does, and returns the actors as KIND/KEY.
func everyPage(t *testing.T, limit int, list func(storedactor.Cursor) ([]storedactor.Actor, *storedactor.Cursor, error)) (names []string) {
	for text := ""; ; {
		after, ok := storedactor.ParseCursor(text)
		require.True(t, ok)
		page, next, err := list(after)
		require.NoError(t, err)
		require.LessOrEqual(t, len(page), limit)
		for _, a := range page {
			names = append(names, a.Kind+"/"+a.Key)
		}
		if text = next.Encode(); text == "" {
			return names
		}
	}
}

func (p *plannedReads) all(t *testing.T, kind string, limit int) []string {
	return everyPage(t, limit, func(after storedactor.Cursor) ([]storedactor.Actor, *storedactor.Cursor, error) {
		return p.ListDurable(t.Context(), kind, after, limit)
	})
}

func (p *plannedReads) overdue(t *testing.T, kind string, now presence.Millis, limit int) []string {
	return everyPage(t, limit, func(after storedactor.Cursor) ([]storedactor.Actor, *storedactor.Cursor, error) {
		return p.ListOverdueActors(t.Context(), kind, after, now, limit)
	})
}

func (p *plannedReads) oldest(t *testing.T, now presence.Millis) map[string]presence.Millis {
	oldest, err := p.OverdueKinds(t.Context(), now)
	require.NoError(t, err)
	return oldest
}

func TestStoredActors_AreListedInTheOrderOfTheirBytes(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		keys, r := []string{"\x1b[2J", " ", "B", "a", "a b", "a'?1", "é", "😀"}, d.reads()
		var want []string
		for _, kind := range []string{"order", "order_2", "zone"} {
			for _, key := range keys {
				want = append(want, kind+"/"+key)
			}
			for _, key := range slices.Backward(keys) {
				d.do(durable.Op{Row: durable.Row{Kind: kind, Key: key}, Action: durable.Write, State: []byte("s")})
			}
		}
		for _, limit := range []int{1, 5, 8, 100} {
			require.Equal(t, want, r.all(t, "", limit))
			require.Equal(t, want[8:16], r.all(t, "order_2", limit))
		}
		require.Empty(t, r.all(t, "unknown", 5))
		got, err := r.DurableKeys(t.Context(), "order", "B", 3)
		require.NoError(t, err)
		require.Equal(t, keys[3:6], got)
	})
}

func TestStoredActors_AReadFencesNoCopy(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		d.user("ann")
		a := d.load("a")
		require.True(t, a.write("\x00\xffé", 7, "ann", "gone", "nobody"))
		got, err := d.reads().ReadDurable(t.Context(), "order", "a")
		require.NoError(t, err)
		require.Equal(t, storedactor.Actor{Kind: "order", Key: "a", Number: durable.Number("a"), Size: 4, Deadline: 7, Erasures: 2, State: []byte("\x00\xffé")}, got)
		require.NotNil(t, a.confirm())
		_, err = d.reads().ReadDurable(t.Context(), "zone", "a")
		require.ErrorIs(t, err, store.ErrNotFound)
	})
}

func (d durables) roomWithActor(id presence.RoomID, wake presence.Millis) {
	owner := d.user("owner")
	key := d.count("room") + 1
	d.exec(fmt.Sprintf(`INSERT INTO room (id, public, owner, name, open, capacity, created, until, rev, kind) VALUES (%d, '%s', %d, '', 1, 10, 1, 5000, 1, 'trip')`, key, id, owner))
	d.exec(fmt.Sprintf("INSERT INTO room_actor (room, wake, version) VALUES (%d, %d, 0)", key, wake))
}

func TestOverdueActors_AreListedOnce(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		d.user("ann")
		require.True(t, d.load("both").write("s", 50, "gone", "nobody") && d.load("erasure").write("s", 0, "ann", "gone"))
		require.True(t, d.load("late1").write("s", 90) && d.load("late2").write("s", 90) && d.load("later").write("s", 100) && d.load("early").write("s", 20))
		require.True(t, d.load("future").write("s", 101, "ann") && d.load("idle").write("s", 0))
		d.roomWithActor("late", 30)
		d.roomWithActor("new", -1)
		d.roomWithActor("future", 9000)
		d.roomWithActor("erasure", 0)
		d.exec("INSERT INTO room_erased (room, public) VALUES (4, 'gone'), (4, 'nobody')")
		d.exec("UPDATE durable_due SET queue = 1, due = 3100") // claimed

		r := d.reads()
		want := []string{"order/both", "order/erasure", "order/early", "order/late1", "order/late2", "order/later", "trip/late", "trip/erasure"}
		for limit := 1; limit <= 10; limit++ {
			require.Equal(t, want, r.overdue(t, "", 100, limit))
			require.Equal(t, want[6:], r.overdue(t, "trip", 100, limit))
		}
		require.Equal(t, want[6:], r.overdue(t, "trip", 9001, 10), "a deadline after the end of its room does not wait")
		require.Equal(t, map[string]presence.Millis{"order": 20, "trip": 30}, r.oldest(t, 100))
	})
}

func TestOverdueActors_AnErasureKeepsItsAge(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		ann, a, r := d.user("ann"), d.load("a"), d.reads()
		require.True(t, a.write("s", 0, "ann"))
		d.roomWithActor("ride", 0)
		require.Empty(t, r.oldest(t, 100))

		_, err := d.db.Erase(t.Context(), ann)
		require.NoError(t, err)
		d.exec("INSERT INTO room_erased (room, public) VALUES (1, 'ann')")
		want := map[string]presence.Millis{"order": 200, "trip": 200}
		require.Equal(t, want, r.oldest(t, 200))
		require.True(t, a.write("changed", 9000, "ann", "nobody"))
		require.Equal(t, want, r.oldest(t, 300), "neither a save nor a further erasure resets it")

		require.True(t, a.write("s", 9000, "nobody"))
		d.exec("DELETE FROM room_erased")
		require.Equal(t, map[string]presence.Millis{"order": 300}, r.oldest(t, 400))
		require.True(t, a.write("s", 9000))
		require.Empty(t, r.oldest(t, 500))
	})
}

// Every actor has a deadline and a user, so a query that scans any table or index reads them all.
func TestStoredActors_QueriesReadOnlyTheirRows(t *testing.T) {
	onDurables(t, func(t *testing.T, d durables) {
		const page, overdue = 20, 100
		d.fill("durable_actor (id, kind, key, tenure, wake, listed, state)", "i, 'kind' || (i % 2), 'k' || i, 1, CASE WHEN i % 50 = 0 THEN 5 ELSE 1000 + i END, 1, "+d.blob())
		d.exec("INSERT INTO durable_due (actor, kind, queue, due, wake) SELECT id, kind, 0, wake, wake FROM durable_actor")
		d.exec(fmt.Sprintf(`INSERT INTO durable_user (actor, public, "user") SELECT id, 'ann', CASE WHEN id %% 50 <> 1 THEN %d END FROM durable_actor`, d.user("ann")))
		d.fill("room_actor (room, wake, version)", "i, 1000 + i, 0")
		for _, statistics := range []string{"SELECT 1", "ANALYZE durable_actor; ANALYZE durable_due; ANALYZE durable_user; ANALYZE room_actor"} {
			d.exec(statistics)
			lists, gauge := d.reads(), d.reads()
			require.Len(t, lists.overdue(t, "", 100, page), overdue)
			require.Len(t, gauge.oldest(t, 100), 2)
			for _, kind := range []string{"", "kind1"} {
				got, _, err := lists.ListDurable(t.Context(), kind, storedactor.Cursor{Kind: "kind1", Key: "k5"}, page)
				require.NoError(t, err)
				require.Len(t, got, page)
			}
			_, err := lists.DurableKeys(t.Context(), "kind1", "k5", page)
			require.NoError(t, err)

			if d.postgres {
				require.Positive(t, lists.most)
				require.LessOrEqual(t, lists.most, float64(overdue), statistics)
				require.LessOrEqual(t, gauge.most, float64(overdue), statistics)
				continue
			}
			require.NotEmpty(t, gauge.steps)
			for _, step := range slices.Concat(lists.steps, gauge.steps) {
				// These are results of subqueries, and the table that has only waiting erasures.
				require.NotRegexp(t, `^SCAN`, scanOfOverdue.ReplaceAllString(step, ""), statistics)
				require.NotContains(t, step, "AUTOMATIC", statistics)
				require.NotContains(t, step, "ANY(", "a skip-scan")
			}
			all := strings.Join(lists.steps, "\n")
			require.Contains(t, all, "durable_due_wake (wake=? AND rowid>?)")
			require.Contains(t, all, "durable_due_wake (wake>? AND wake<?)")
			require.Contains(t, all, "durable_user_user (user=? AND actor>?)")
			require.Contains(t, all, "room_actor_wake (wake>? AND wake<?)")
			require.Contains(t, all, "durable_actor_name ((kind,key)>(?,?))")
		}
	})
}

var scanOfOverdue = regexp.MustCompile(`^SCAN (CONSTANT ROW|page|same|later|due|waiting|e|room_erased)\b`)
