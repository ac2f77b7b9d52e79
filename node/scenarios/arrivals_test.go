package scenarios

import (
	"database/sql"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

type listedArrival struct {
	User, Event string
	Place       struct{ ID, Name string }
	TS          int64
}

type arrivalsPage struct {
	Arrivals []listedArrival
	Next     string
}

// schoolRun is a town in which bob goes to school and back, and ann is his friend.
type schoolRun struct {
	*town
	seq int
}

const bobsHome, bobsSchool = 0, 2000 // metres north

func newSchoolRun(tw *town, changes ...func(*config.Config)) *schoolRun {
	tw.start(append([]func(*config.Config){instantPlaces, func(c *config.Config) {
		c.Presence.Far, c.Presence.KeepArrivals, c.Presence.MaxSpeedMPS = true, 168*time.Hour, 0
	}}, changes...)...).befriend("ann", "bob")
	r := &schoolRun{town: tw}
	r.report("phone", r.millis(), bobsHome)
	r.addSchool()
	return r
}

func (r *schoolRun) millis() int64 { return r.now.now().UnixMilli() }

func (r *schoolRun) addSchool() {
	r.ask("bob", http.MethodPut, "/v1/me/places/school", msg{"name": "School", "lat": latNorth(bobsSchool), "lng": 13.4, "radius_m": 100})
	r.syncChanges()
	eventually(r.t, func() bool { return r.fence().Side == model.Outside })
}

func (r *schoolRun) fence() model.Fence {
	list, err := r.nodes()[0].Store.Watchlist(r.t.Context(), r.id("bob"))
	require.NoError(r.t, err)
	return list.Fences[0]
}

func (r *schoolRun) report(device string, ts int64, metres float64) {
	r.seq++
	r.ask("bob", http.MethodPost, "/v1/fixes", msg{"device": device, "fixes": []msg{{"seq": r.seq, "ts": ts, "lat": latNorth(metres), "lng": 13.4, "acc": 10}}})
}

// cross takes bob to the other side of the school's edge, and returns the time of that event.
// He first reports from where he is, since a departure is told only to those who have seen the stay.
func (r *schoolRun) cross() (ts int64) {
	from, to := float64(bobsHome), float64(bobsSchool)
	if r.fence().Side == model.Inside {
		from, to = to, from
	}
	for _, metres := range []float64{from + float64(r.seq%7), to} {
		r.later(20 * time.Second)
		ts = r.millis()
		r.report("phone", ts, metres)
	}
	eventually(r.t, func() bool { return (r.fence().Side == model.Inside) == (to == bobsSchool) })
	r.later(time.Second)
	return ts
}

func (r *schoolRun) share(on bool) { r.ask("bob", http.MethodPut, "/v1/me", msg{"share_arrivals": on}) }

func (r *schoolRun) choose(user string, frame msg) {
	s := r.as(user, anyNode).connect("laptop")
	defer s.hangUp()
	require.Equal(r.t, "ok", s.request(frame)["type"])
}

// listed returns the times in the viewer's list of bob's events.
func (r *schoolRun) listed(viewer string) (times []int64) {
	for _, e := range decodeAs[arrivalsPage](r.t, r.ask(viewer, http.MethodGet, "/v1/me/arrivals?user=bob", nil)).Arrivals {
		times = append(times, e.TS)
	}
	return times
}

// database opens a direct connection.
func (r *schoolRun) database() *sql.DB {
	driver, address := "sqlite", filepath.Join(r.cfg.Node.Data, "kith.db")+"?_busy_timeout=30000&_pragma=foreign_keys(1)"
	if r.cfg.Store.Postgres() {
		driver, address = "pgx", r.cfg.Store.URL
	}
	db, err := sql.Open(driver, address)
	require.NoError(r.t, err)
	return db
}

func (r *schoolRun) stored() (n int) {
	db := r.database()
	defer db.Close()
	require.NoError(r.t, db.QueryRow("SELECT count(*) FROM arrival").Scan(&n))
	return n
}

func (r *schoolRun) exec(statement string) {
	db := r.database()
	defer db.Close()
	_, err := db.Exec(statement)
	require.NoError(r.t, err)
}

func TestArrivals_AreListedAtEveryNode(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		r := newSchoolRun(tw)
		r.befriend("bob", "cyd")
		require.Contains(t, r.ask("bob", http.MethodGet, "/v1/me", nil), `"share_arrivals":false}`)
		private := r.cross()
		require.JSONEq(t, `{"arrivals":[]}`, r.ask("ann", http.MethodGet, "/v1/me/arrivals?user=bob", nil))
		r.share(true)
		require.Contains(t, r.ask("bob", http.MethodGet, "/v1/me", nil), `"share_arrivals":true,"arrivals_chosen":true`)
		left, arrived := r.cross(), r.cross()
		r.share(true) // a repeat withdraws nothing
		for slot := range r.slots {
			require.JSONEq(t, fmt.Sprintf(`{"arrivals":[{"user":"bob","place":{"id":"school","name":"School"},"event":"arrived","ts":%d},
				{"user":"bob","place":{"id":"school","name":"School"},"event":"left","ts":%d}]}`, arrived, left),
				r.as("ann", slot).ok(http.MethodGet, "/v1/me/arrivals?user=bob", nil))
			require.Len(t, decodeAs[arrivalsPage](t, r.as("bob", slot).ok(http.MethodGet, "/v1/me/arrivals", nil)).Arrivals, 3)
		}
		require.Equal(t, 3, r.stored(), "an event is stored once for both friends")
		r.as("ann", anyNode).expect(http.StatusNotFound, "GET /v1/me/arrivals?user=cyd", nil)
		r.as("ann", anyNode).expect(http.StatusNotFound, "GET /v1/me/arrivals?user=nobody", nil)
		r.as("ann", anyNode).expect(http.StatusBadRequest, "GET /v1/me/arrivals?cursor=x", nil)

		r.ask("bob", http.MethodDelete, "/v1/history?device=import", nil)
		require.Equal(t, []int64{arrived, left, private}, r.listed("bob"), "they are from another device")
		r.ask("bob", http.MethodDelete, fmt.Sprintf("/v1/history?from=%d&to=%d", private, left), nil)
		require.Equal(t, []int64{arrived, left}, r.listed("bob"))

		r.ask("bob", http.MethodDelete, "/v1/history?device=phone", nil)
		require.Zero(t, r.stored())

		require.Equal(t, []int64{r.cross()}, r.listed("ann"))
		require.NoError(t, r.nodes()[0].Store.ExpirePlaceEvents(t.Context(), presence.Millis(r.millis())))
		require.Zero(t, r.stored())
	})
}

// Each restriction empties the list, which afterwards has only later events.
func TestArrivals_ARestrictionEmptiesTheListForGood(t *testing.T) {
	t.Parallel()
	share := func(friend, mode string) [2]func(*schoolRun) {
		set := func(mode string) func(*schoolRun) {
			frame := msg{"type": "share", "mode": mode}
			if friend != "" {
				frame["user"] = friend
			}
			return func(r *schoolRun) { r.choose("bob", frame) }
		}
		return [2]func(*schoolRun){set(mode), set("exact")}
	}
	for name, c := range map[string][2]func(*schoolRun){
		"hide": share("", "none"), "area": share("", "area"), "hide from ann": share("ann", "none"), "area for ann": share("ann", "area"),
		"turned off": {func(r *schoolRun) { r.share(false) }, func(r *schoolRun) { r.share(true) }},
		"timed hide": {func(r *schoolRun) {
			r.choose("bob", msg{"type": "share", "mode": "none", "until": r.millis() + 90_000, "then": "exact"})
		}, func(r *schoolRun) { r.later(time.Minute); r.wait(5 * time.Second) }},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				r := newSchoolRun(tw)
				r.share(true)
				none := r.ask("ann", http.MethodGet, "/v1/me/arrivals?user=bob", nil)
				require.Equal(t, []int64{r.cross()}, r.listed("ann"))
				c[0](r)
				require.Equal(t, none, r.ask("ann", http.MethodGet, "/v1/me/arrivals?user=bob", nil))
				r.cross()
				c[1](r)
				require.Empty(t, r.listed("ann"))
				require.Equal(t, []int64{r.cross()}, r.listed("ann"))
				require.Len(t, r.listed("bob"), 3)
			})
		})
	}
}

func TestArrivals_OnlyThoseThatTheFriendCouldHaveBeenTold(t *testing.T) {
	t.Parallel()
	t.Run("a friend who hides", func(t *testing.T) {
		onOneNode(t, func(t *testing.T, tw *town) {
			r := newSchoolRun(tw)
			r.befriend("bob", "cyd", "dan")
			r.share(true)
			seen := r.cross()
			r.choose("ann", msg{"type": "share", "mode": "none"})
			missed := r.cross()
			require.Empty(t, r.listed("ann"))
			r.choose("ann", msg{"type": "share", "mode": "exact"})
			require.Equal(t, []int64{seen}, r.listed("ann"))
			require.Equal(t, []int64{missed, seen}, r.listed("cyd"))
			r.befriend("bob", "eve")
			require.Empty(t, r.listed("eve"))
		})
	})
	t.Run("a friend out of range", func(t *testing.T) {
		onOneNode(t, func(t *testing.T, tw *town) {
			r := newSchoolRun(tw, func(c *config.Config) { c.Presence.Far = false })
			r.befriend("bob", "cyd")
			r.share(true)
			r.user("ann").at(1000)
			r.user("cyd").at(90_000)
			require.Equal(t, []int64{r.cross()}, r.listed("ann"))
			require.Empty(t, r.listed("cyd"))
		})
	})
}

// The fix is still current when it arrives, so the user's actor dates it by the present shares.
func TestArrivals_OneFromARestrictionThatHasJustEndedIsNotTold(t *testing.T) {
	t.Parallel()
	for name, audience := range map[string]msg{"everyone": {}, "ann": {"user": "ann"}} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				r := newSchoolRun(tw)
				r.befriend("bob", "cyd")
				r.share(true)
				ann := r.user("ann").at(0)
				share := func(mode string) {
					audience["type"], audience["mode"] = "share", mode
					r.choose("bob", audience)
					r.later(5 * time.Second)
				}
				share("none")
				taken := r.millis()
				r.later(5 * time.Second)
				share("exact")
				r.report("phone", taken, bobsSchool)
				r.wait(time.Second)
				require.Equal(t, []int64{taken}, r.listed("bob"))
				require.Empty(t, ann.all("place"))
				require.Empty(t, r.listed("ann"))
				require.Equal(t, name == "ann", len(r.listed("cyd")) == 1)
				require.Equal(t, []int64{r.cross()}, r.listed("ann"))
			})
		})
	}
}

// The arrival has the time of its first fix, and is recorded three minutes later.
func TestArrivals_APendingOneIsFromBeforeTheChoice(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		do  func(*schoolRun)
		own int
	}{
		"turned on": {func(r *schoolRun) { r.share(false); r.share(true) }, 1},
		"history deleted": {func(r *schoolRun) {
			r.holder(nodetest.Key, anyNode).ok(http.MethodDelete, "/v1/users/bob/history", nil)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				r := newSchoolRun(tw, func(c *config.Config) { c.Presence.Dwell = 3 * time.Minute })
				r.share(true)
				r.later(time.Minute)
				r.report("phone", r.millis(), bobsSchool)
				r.later(time.Minute)
				c.do(r)
				r.later(10 * time.Minute)
				eventually(t, func() bool { return r.fence().Side == model.Inside })
				require.Empty(t, r.listed("ann"))
				require.Len(t, r.listed("bob"), c.own)
			})
		})
	}
}

func TestArrivals_AreDeleted(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(*schoolRun){
		"with the place": func(r *schoolRun) {
			r.ask("bob", http.MethodDelete, "/v1/me/places/school", nil)
			r.ask("bob", http.MethodPut, "/v1/me/places/school", msg{"name": "School", "lat": latNorth(bobsSchool), "lng": 13.4, "radius_m": 100})
		},
		"with the user":            func(r *schoolRun) { r.ask("bob", http.MethodDelete, "/v1/me", nil) },
		"with the place, by 0.6":   func(r *schoolRun) { r.exec("DELETE FROM geofence") },
		"when the feature is off":  func(r *schoolRun) { r.cfg.Presence.KeepArrivals = 0; r.restart(); r.cross() },
		"with history that is off": func(r *schoolRun) { r.ask("bob", http.MethodDelete, "/v1/history?device=phone", nil) },
		"when they expire": func(r *schoolRun) {
			r.later(168*time.Hour - time.Minute)
			require.Len(r.t, r.listed("ann"), 1)
			r.later(time.Minute)
			require.Empty(r.t, r.listed("ann"), "reads do not wait for the job")
			r.wait(10 * time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				r := newSchoolRun(tw, func(c *config.Config) { c.History.Enabled = new(!strings.Contains(name, "history")) })
				r.share(true)
				r.cross()
				require.Equal(t, 1, r.stored())
				remove(r)
				r.wait(time.Second)
				require.Zero(t, r.stored())
			})
		})
	}
}

func TestArrivals_SurviveARestartWithoutHistory(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		r := newSchoolRun(tw, func(c *config.Config) { c.History.Enabled = new(false) })
		r.share(true)
		arrived := r.cross()
		r.restart()
		require.Equal(t, []int64{arrived}, r.listed("ann"))
	})
}

func TestArrivals_ARestoreBringsBackNoEventAndNoConsent(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		r := newSchoolRun(tw)
		r.share(true)
		r.cross()
		file, backup := filepath.Join(r.cfg.Node.Data, "kith.db"), filepath.Join(t.TempDir(), "backup.db")
		require.NoError(t, sqlite.Backup(t.Context(), file, backup))
		r.share(false)
		r.close()
		report, err := sqlite.Restore(t.Context(), backup, file, sqlite.RestoreOptions{Aside: backup + ".replaced", Now: r.now.now()})
		require.NoError(t, err)
		require.Equal(t, []sqlite.Restriction{{Kind: "lists of arrivals turned off", Count: 1}}, report.Applied)
		r.open()
		require.Zero(t, r.stored())
		require.Contains(t, r.ask("bob", http.MethodGet, "/v1/me", nil), `"share_arrivals":false,"arrivals_chosen":true`)
	})
}

// Three events share each time, so a page of 100 would end among them.
func TestArrivals_PagesHaveEachEventOnce(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		r := newSchoolRun(tw)
		for _, id := range []string{"gym", "town"} {
			r.ask("bob", http.MethodPut, "/v1/me/places/"+id, msg{"name": id, "lat": latNorth(bobsSchool), "lng": 13.4, "radius_m": 200})
		}
		r.exec(fmt.Sprintf(`WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 80)
			INSERT INTO arrival SELECT user, %d - i, i %% 2, id, 1, 0, ',' FROM s, geofence`, r.millis()))
		var sizes []int
		seen := map[string]bool{}
		for cursor := ""; cursor != "" || sizes == nil; {
			page := decodeAs[arrivalsPage](t, r.ask("bob", http.MethodGet, "/v1/me/arrivals?cursor="+cursor, nil))
			for _, e := range page.Arrivals {
				seen[fmt.Sprint(e)] = true
			}
			sizes, cursor = append(sizes, len(page.Arrivals)), page.Next
		}
		require.Equal(t, []int{102, 102, 36}, sizes)
		require.Len(t, seen, 240)
		r.ask("bob", http.MethodDelete, "/v1/history?device=phone", nil)
		require.Zero(t, r.stored())
	})
}

func TestArrivals_TurningOffIsNotLimitedLikeRenaming(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		r := newSchoolRun(tw)
		r.ask("bob", http.MethodPut, "/v1/me", msg{"name": "Bob", "share_arrivals": true})
		for range 9 {
			r.ask("bob", http.MethodPut, "/v1/me", msg{"color": "#3b62c4"})
		}
		r.as("bob", anyNode).expect(http.StatusTooManyRequests, "PUT /v1/me", msg{"name": "Robert"})
		require.Regexp(t, `"name":"Bob".*"share_arrivals":true`, r.ask("bob", http.MethodGet, "/v1/me", nil))
		r.share(false)
		require.Contains(t, r.ask("bob", http.MethodGet, "/v1/me", nil), `"share_arrivals":false`)
	})
}
