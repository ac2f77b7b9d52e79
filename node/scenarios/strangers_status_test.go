package scenarios

import (
	"database/sql"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/database"
)

// answer returns the status of a user's list, its cause and its length.
func (p *plaza) answer(user string) []any {
	p.t.Helper()
	p.quiesce()
	l := decodeAs[struct {
		Status, Cause string
		Near          []one
	}](p.t, p.ask(user, http.MethodGet, "/v1/strangers", nil))
	return []any{l.Status, l.Cause, len(l.Near)}
}

func TestStrangers_AListedUserWithoutAPositionIsToldSo(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		p.visit(stayListed, "a", "b", "ann")
		p.tick()
		offline := p.answer("ann")

		s := p.user("ann")
		p.later(2 * time.Second)
		frame := decodeAs[strangerPage](t, s.until(`"type":"strangers"`))
		p.choose("ann", nil)
		renewed := p.answer("ann")
		p.opens("a", p.centre, 10)
		p.tick()
		p.lists("a", "ann b")
		want := []any{"lingering", "", 0}
		require.Equal(t, []any{want, "lingering", want}, []any{offline, frame.Status, renewed})

		p.reports(s, p.centre, 10)
		require.Equal(t, []any{"ok", "", 2}, p.answer("ann"))
	})
}

func TestStrangers_ACellExpiresADayAfterItsFix(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		p.visit(stayListed, "offline", "returns")
		p.choose("silent", stayListed)
		p.opens("silent", p.centre, 10)
		p.later(23 * time.Hour)
		p.user("returns")
		for _, user := range []string{"offline", "returns", "silent", "a", "b", "viewer"} {
			p.choose(user, stayListed)
		}
		for _, user := range []string{"a", "b", "viewer"} {
			p.opens(user, p.centre, 10)
		}
		p.tick()
		p.lists("viewer", "a b offline returns silent")

		p.later(time.Hour)
		p.choose("backlog", stayListed)
		lat, lng := p.centre.Degrees()
		p.ask("backlog", http.MethodPost, "/v1/fixes", msg{"fixes": []any{msg{"seq": 1, "lat": lat, "lng": lng, "ts": p.now.now().AddDate(0, 0, -7).UnixMilli()}}})
		p.tick()
		p.lists("viewer", "a b")
		for _, user := range []string{"offline", "returns", "silent", "backlog"} {
			require.Equal(t, []any{"no_fix", "", 0}, p.answer(user), user)
		}
		p.tick()
		p.wait(2 * time.Minute)
		require.Equal(t, []bool{false, false, true}, []bool{p.hasCell("offline"), p.hasCell("silent"), p.hasCell("a")})
	})
}

// problem returns what the node tells kith doctor.
func (p *plaza) problem() string {
	p.wait(p.settings.StatsEvery + time.Second)
	var stats struct{ Node struct{ Problem string } }
	p.adminGet("/v1/stats", &stats)
	return stats.Node.Problem
}

func TestStrangers_AFailedReadIsNamedAndRetried(t *testing.T) {
	for _, table := range []string{"listing", "lookout"} {
		t.Run(table, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				p := newPlaza(tw)
				p.visit(stayListed, "a", "b")
				p.choose("viewer", nil)
				for range 3 { // the cell stops
					p.tick()
				}
				s := p.user("viewer")
				p.later(2 * time.Second)
				db, err := sql.Open("sqlite", database.File(&p.cfg)+"?_pragma=busy_timeout(5000)")
				require.NoError(t, err)
				defer db.Close()
				rename := func(from, to string) {
					_, err := db.Exec("ALTER TABLE " + from + " RENAME COLUMN " + to)
					require.NoError(t, err)
				}
				column := map[string]string{"listing": "heard", "lookout": "day"}[table]
				rename(table, column+" TO lost")
				lat, lng := p.centre.Degrees()
				s.send(msg{"type": "fix", "seq": 1, "lat": lat, "lng": lng})
				s.until(`"status":"unavailable","cause":"database"`)
				require.Equal(t, []any{"unavailable", "database", 0}, p.answer("viewer"))
				require.Regexp(t, `strangers: .*"cause":"database".*no such column`, p.log.String())
				require.Regexp(t, "lists of strangers.*database", p.problem())

				rename(table, "lost TO "+column)
				p.later(time.Minute)
				require.Equal(t, []any{"ok", "", 2}, p.answer("viewer"), "within the same tick")
				p.tick()
				p.tick()
				require.Empty(t, p.problem())
			})
		})
	}
}
