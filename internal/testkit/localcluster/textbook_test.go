//go:build faults

package localcluster

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// Each person of the textbook population has 400 friends: 40 online, and 4 of those in range.
const village, farFriends, offlineFriends = 5, 36, 360

// textbookCrowd is 4,000 people who send a fix every 30 s, behind a round-robin balancer.
func textbookCrowd(t *testing.T, opt Options) *crowd {
	opt.RoundRobin = true
	return startTextbook(t, opt, setting(t, "USERS", 4000), 30*time.Second)
}

// busyCrowd is 500 people of the same population who send a fix every 5 s, so that a stalled
// view shows quickly. Its balancer has the example configuration.
func busyCrowd(t *testing.T, opt Options) *crowd {
	c := startTextbook(t, opt, setting(t, "USERS", 500), 5*time.Second)
	eventually(t, patience, c.seenMoving)
	return c
}

// setting returns a number that `make faults` passes on.
func setting(t *testing.T, name string, otherwise int) int {
	n, err := strconv.Atoi(cmp.Or(os.Getenv("KITH_TEST_"+name), strconv.Itoa(otherwise)))
	require.NoError(t, err, name)
	return n
}

// startTextbook starts a crowd in which 1 person in 50 has two devices, and 1 in 50 reports over HTTP.
func startTextbook(t *testing.T, opt Options, users int, interval time.Duration) *crowd {
	if users < 200 || users > 50_000 || users%village != 0 {
		t.Fatal("USERS must be a multiple of 5 from 200 to 50000")
	}
	people := textbookPeople(users)
	opt.Servers.Template = textbookDatabase(t, opt.Binary, people)
	c := emptyCrowd(t, opt, interval)
	c.populate(people, func(i int) (sockets int, stationary bool) {
		switch i % 50 {
		case 1:
			return 2, false
		case 28:
			return 0, false
		}
		return 1, i%7 == 3
	})
	require.Len(t, c.people[0].friends, village-1+farFriends)
	return c
}

// textbookPeople live in villages of five, on a grid with at least 14 km between them.
func textbookPeople(users int) []sim.Human {
	people := make([]sim.Human, users)
	for i := range people {
		v := i / village
		people[i] = sim.Human{Name: fmt.Sprint("u", i), Lat: 30 + 0.2*float64(v/100) + 0.002*float64(i%village), Lng: 0.2 * float64(v%100)}
	}
	befriend := func(a, b int) {
		people[a].Friends, people[b].Friends = append(people[a].Friends, int32(b)), append(people[b].Friends, int32(a))
	}
	for i := range people {
		for neighbour := i - i%village; neighbour < i; neighbour++ {
			befriend(i, neighbour)
		}
		for k := 1; k <= farFriends/2; k++ {
			befriend(i, (i+k*village)%users)
		}
	}
	return people
}

func textbookPairs(people []sim.Human) (pairs [][2]string) {
	offline := max(offlineFriends, len(people)*offlineFriends/400) // these have about 400 friends too
	for i, p := range people {
		for _, f := range p.Friends {
			if int(f) > i {
				pairs = append(pairs, [2]string{p.Name, people[f].Name})
			}
		}
		for k := range offlineFriends {
			pairs = append(pairs, [2]string{p.Name, fmt.Sprint("offline", (i*offlineFriends+k)%offline)})
		}
	}
	return pairs
}

var importing sync.Mutex

// textbookDatabase returns a PostgreSQL data directory with the people's friendships. It is
// kept in bin/, by population and schema. release is a past release's binary, or "".
func textbookDatabase(t *testing.T, release string, people []sim.Human) string {
	importing.Lock()
	defer importing.Unlock()
	pairs, hash := textbookPairs(people), sha256.New()
	fmt.Fprint(hash, pairs, run(t, "postgres", "--version"), filepath.Base(release))
	if release == "" {
		migrations, err := filepath.Glob("../../store/postgres/migrations/*.sql")
		require.NoError(t, err)
		require.NotEmpty(t, migrations)
		fmt.Fprint(hash, run(t, "cat", migrations...))
	}
	path, err := filepath.Abs(fmt.Sprintf("../../../bin/textbook-%d-%.4x", len(people), hash.Sum(nil)))
	require.NoError(t, err)
	if _, err := os.Stat(path); err == nil {
		return path
	}

	began := time.Now()
	c := &Cluster{Dir: servers.Dir(t), opt: Options{Binary: release}}
	defer c.Close()
	if release == "" {
		c.opt.Binary = currentBinary(t)
	}
	url, err := c.startPostgres(t.Context())
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(c.Config(), fmt.Appendf(nil, "store: {url: %q}\n", url), 0o600))
	require.NoError(t, c.Import(pairs))
	c.sql(t, "VACUUM (FREEZE, ANALYZE)") // or autovacuum would run during the faults
	c.sql(t, "CHECKPOINT")
	c.Postgres.Stop()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.RemoveAll(path+".tmp"))
	run(t, "mv", filepath.Join(c.Dir, "postgres", "data"), path+".tmp")
	require.NoError(t, os.Rename(path+".tmp", path))
	t.Logf("imported %d friendships into %s in %v", len(pairs), path, time.Since(began).Round(time.Second))
	return path
}

// allHomes returns the name of each person's home node.
func (c *crowd) allHomes() map[string]string {
	homes := map[string]string{}
	for names := range slices.Chunk(slices.Collect(maps.Keys(c.byName)), 1000) {
		maps.Copy(homes, c.homes(c.t, names...))
	}
	return homes
}
