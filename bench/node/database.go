//go:build linux

package main

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	_ "github.com/jackc/pgx/v5/stdlib" // registers the driver

	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// database returns the directory of a SQLite file or of PostgreSQL's data, which it fills unless
// an earlier run has done so.
func (r *run) database() string {
	kind := "sqlite"
	if r.nodes > 1 {
		kind = "postgres"
	}
	kept := must(filepath.Abs(filepath.Join(r.cache, fmt.Sprintf("%s-%d-%d-%d", kind, r.users, r.near, r.offline))))
	if _, err := os.Stat(kept); err == nil {
		return kept
	}
	r.say("filling %s", kept)
	dir := filepath.Join(r.dir, "fill")
	if r.nodes > 1 {
		r.fillPostgres(dir)
	} else {
		check(os.MkdirAll(filepath.Join(dir, "data"), 0o700))
		file := filepath.Join(dir, "data", "kith.db")
		check(must(sqlite.Open(background, file, sqlite.Options{})).Close())
		r.fill(must(sql.Open("sqlite", file)), "json_each($1)", "SELECT 1")
	}
	check(os.MkdirAll(r.cache, 0o700))
	check(exec.Command("mv", "-T", filepath.Join(dir, "data"), kept).Run())
	return kept
}

func (r *run) fillPostgres(dir string) {
	server, url, err := servers.Postgres(background, dir, servers.Options{})
	check(err)
	defer server.Stop()
	check(must(postgres.Open(background, url, postgres.Options{})).Close())
	r.fill(must(sql.Open("pgx", url+"&session_replication_role=replica")), // without triggers
		"(SELECT value::bigint FROM json_array_elements_text($1::text::json)) numbers",
		fmt.Sprintf(`INSERT INTO friend_list SELECT "user", 0, string_agg(concat_ws(' ', 'u' || friend + 99999999, friend, rev), ',' ORDER BY friend)
			FROM friendship WHERE "user" <= %d GROUP BY 1`, r.users), "VACUUM ANALYZE", "CHECKPOINT")
}

// fill stores the accounts, their friendships, and a home for each user who rests. It writes the tables
// directly and in order, since an import takes ten times as long. A login reads adjacent rows or one list
// in any case. numbers is the SQL for the values of a JSON array.
func (r *run) fill(db *sql.DB, numbers string, finally ...string) {
	defer db.Close()
	const chunk = 1000
	for from := 0; from < 2*r.users; from += chunk {
		var users, homes []string
		var pairs []int
		for user := from; user < min(from+chunk, 2*r.users); user++ {
			alertsRev := 0
			if at := r.people.At(user, 0); user < r.users && !moves(user) {
				alertsRev = 1
				homes = append(homes, fmt.Sprintf("(%d, 'home', 'Home', %d, %d, 150, 1, 1, %d, 1, 1)", user+1, at.Lat, at.Lng, model.Inside))
			}
			users = append(users, fmt.Sprintf("('%s', 1, %d)", name(user), alertsRev))
			for _, friend := range r.allFriends(user) {
				pairs = append(pairs, (user+1)<<32|(friend+1))
			}
		}
		slices.Sort(pairs)
		must(db.Exec(`INSERT INTO "user" (public, created, alerts_rev) VALUES ` + strings.Join(users, ",")))
		must(db.Exec(`INSERT INTO friendship ("user", friend, rev) SELECT value >> 32, value & 4294967295, 1 FROM `+numbers, string(must(json.Marshal(pairs)))))
		if homes != nil {
			must(db.Exec(`INSERT INTO geofence ("user", id, name, lat, lng, radius, created, rev, side, ts, shares) VALUES ` + strings.Join(homes, ",")))
		}
	}
	must(db.Exec("UPDATE counter SET value = 1 WHERE name = 'rev'"))
	for _, statement := range finally {
		must(db.Exec(statement))
	}
}

// allFriends is friends for any account, and includes those who stay offline.
func (o *options) allFriends(account int) (all []int) {
	if account < o.users {
		all = o.friends(account)
	}
	for k := range o.offline {
		if account >= o.users {
			if user := (account - k*(o.users/o.offline)) % o.users; user != celebrity {
				all = append(all, user)
			}
		} else if account != celebrity {
			all = append(all, o.absentFriend(account, k))
		}
	}
	return all
}

// The celebrity is the user with as many friends as Kith allows, or a fifth of a small population.
const celebrity = 0

// friends returns the friends of a user who are in the crowd. The celebrity has none offline.
func (o *options) friends(user int) []int {
	most := min(store.MaxFriends, o.users/5)
	if step := o.users / most; user == celebrity {
		all := make([]int, most)
		for i := range all {
			all[i] = i*step + 1
		}
		return all
	}
	var all []int
	for _, friend := range o.people.Friends(user) {
		if friend != celebrity {
			all = append(all, friend)
		}
	}
	if step := o.users / most; (user-1)%step == 0 && (user-1)/step < most {
		all = append(all, celebrity)
	}
	return all
}

// absentFriend is one of as many further accounts as there are users.
func (o *options) absentFriend(user, k int) int {
	return o.users + (user+k*(o.users/o.offline))%o.users
}

func name(user int) presence.PublicID { return presence.PublicID(population.Name(user)) }

func moves(user int) bool { return population.Speed(user) > 1 }
