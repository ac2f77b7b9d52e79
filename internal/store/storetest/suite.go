package storetest

import (
	"context"
	"fmt"
	"hash/crc32"
	"os"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/revtest"
	"github.com/kith-nearby/kith/presence"
)

type group struct {
	name  string
	tests []test
}

var (
	generalGroups = []group{{"ends", endTests}, {"users", userTests}, {"friendships", friendshipTests}, {"counters", counterTests}, {"places", placeTests}, {"events", eventTests}, {"strangers", strangerTests}, {"rooms", roomTests}}
	historyGroups = []group{{"erase", eraseTests}, {"history", historyTests}, {"pages", pageTests}, {"prune", pruneTests}, {"delete", deleteTests}}
)

// Run tests the stores that open gives: each call a new, empty one, which open
// closes at the end of t.
func Run(t *testing.T, open func(t *testing.T) store.Database) {
	runGroups(t, open, generalGroups)
	runGroups(t, open, historyGroups)
}

// RunHistory is the part of Run that concerns history, for other settings of a
// store that Run has tested.
func RunHistory(t *testing.T, open func(t *testing.T) store.Database) {
	runGroups(t, open, historyGroups)
}

func runGroups(t *testing.T, open func(t *testing.T) store.Database, groups []group) {
	for _, g := range groups {
		t.Run(g.name, func(t *testing.T) {
			for _, test := range g.tests {
				t.Run(test.name, func(t *testing.T) { test.run(t, (&fixture{Database: open(t)}).aged(t)) })
			}
		})
	}
}

type test struct {
	name string
	run  func(t *testing.T, s *fixture)
}

// fixture is a store with short forms of what tests do all the time.
type fixture struct {
	store.Database
	names atomic.Int64

	aging sync.Mutex
	age   *revtest.Age // nil = the store's revisions have no gaps
}

// aging is a store whose test can use up revisions. See revtest.Skip.
type aging interface {
	SkipRevisions(t *testing.T, n uint64) uint64
}

// aged gives the store an age that depends on the name of t and on KITH_SEED.
func (s *fixture) aged(t *testing.T) *fixture {
	if db, ok := s.Database.(aging); ok {
		seed := crc32.ChecksumIEEE([]byte(t.Name() + os.Getenv("KITH_SEED")))
		s.age = revtest.Begin(uint64(seed), func(n uint64) uint64 { return db.SkipRevisions(t, n) })
	}
	return s
}

// pass may leave a gap in the revisions.
func (s *fixture) pass() {
	s.aging.Lock()
	defer s.aging.Unlock()
	if s.age != nil {
		s.age.Pass()
	}
}

// now is the time of the tests.
const now presence.Millis = 1_760_000_000_000

// repetitions is n, or five times as many in make soak.
func repetitions(n int) int {
	if os.Getenv("KITH_SOAK") != "" {
		return 5 * n
	}
	return n
}

// tb is what *testing.T and *rapid.T have in common.
type tb interface {
	require.TestingT
	Helper()
}

// name returns a public id that was not used before.
func (s *fixture) name() presence.PublicID {
	return presence.PublicID(fmt.Sprintf("user-%d", s.names.Add(1)))
}

// user creates a user.
func (s *fixture) user(t tb) store.User {
	t.Helper()
	return s.create(t, s.name(), now)
}

// create creates a user whose public id must be free.
func (s *fixture) create(t tb, name presence.PublicID, at presence.Millis) store.User {
	t.Helper()
	u, created, err := s.Ensure(context.Background(), name, at)
	require.NoError(t, err)
	require.True(t, created, name)
	return u
}

// do carries out an operation that must work, so a Befriend also restores what a user has ended.
func (s *fixture) do(t tb, op store.Op, a, b presence.UserID) store.Outcome {
	t.Helper()
	out, err := s.Do(ending.Restore(context.Background()), op, a, b, now)
	require.NoError(t, err)
	s.pass()
	return out
}

// friend returns a friendship that must exist.
func (s *fixture) friend(t tb, id, friend presence.UserID) model.Friendship {
	t.Helper()
	f, err := s.Friend(context.Background(), id, friend)
	require.NoError(t, err)
	return f
}

// requests returns who asked id.
func (s *fixture) requests(t tb, id presence.UserID) []presence.PublicID {
	t.Helper()
	all, err := s.Requests(context.Background(), id, 1000)
	require.NoError(t, err)
	return names(all)
}

func names(all []store.Asker) (public []presence.PublicID) {
	for _, a := range all {
		public = append(public, a.User)
	}
	return public
}

// friends returns the user and the friendships.
func (s *fixture) friends(t tb, id presence.UserID) (store.User, []model.Friendship) {
	t.Helper()
	r, err := s.Friends(context.Background(), id)
	require.NoError(t, err)
	return r.User, r.Friends
}
