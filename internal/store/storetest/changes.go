package storetest

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// logReader reads a change log from the position at which it was made.
type logReader struct {
	store.ChangeLog
	t        *testing.T
	position store.LogPosition
}

func readLog(t *testing.T, db store.Database) *logReader {
	r := &logReader{ChangeLog: db, t: t}
	var err error
	r.position, err = r.LastChange(t.Context())
	require.NoError(t, err)
	return r
}

func (r *logReader) next() (all []store.Change) {
	r.t.Helper()
	for {
		entries, more, err := r.Changes(r.t.Context(), r.position)
		require.NoError(r.t, err)
		for _, e := range entries {
			all, r.position = append(all, e.Changes...), e.LogPosition
		}
		if !more {
			return all
		}
	}
}

func testChangeLog(t *testing.T, s *fixture, db store.Database) {
	ctx, a, b := t.Context(), s.user(t), s.user(t)
	log := readLog(t, db)
	require.Empty(t, log.next())

	out := s.do(t, store.Befriend, a.ID, b.ID)
	s.do(t, store.Befriend, a.ID, b.ID)
	_, err := db.Do(ctx, store.Decline, a.ID, b.ID, now)
	require.ErrorIs(t, err, store.ErrNotFound)
	f, err := db.SetShare(ctx, a.ID, b.ID, presence.Area, 0, nil)
	require.NoError(t, err)
	require.Equal(t, []store.Change{
		{Pair: &store.PairChange{Op: store.Befriend, A: a.Ref(), B: b.Ref(), Outcome: out}},
		{Share: &store.ShareChange{User: a.ID, Friend: b.Ref(), Share: f.Mine, Rev: f.Rev}},
	}, log.next(), "a repeat and a refusal log nothing")

	card := model.CardChange{Name: new("not UTF-8: \xff")}
	shown, err := db.SetCard(ctx, a.ID, card)
	require.NoError(t, err)
	succeeds(t)(db.OptIn(ctx, a.ID, store.OptIn{Until: now}))
	succeeds(t)(db.OptIn(ctx, a.ID, store.OptIn{}))
	require.Equal(t, []store.Change{{Card: &store.CardChange{Change: card, Shown: shown}}, {StrangersOff: a.ID}}, log.next())

	s.do(t, store.Block, b.ID, a.ID)
	require.NoError(t, db.AddAppKey(ctx, a.ID, "phone", *secret("logged"), now))
	log.next()
	erased, err := db.Erase(ctx, a.ID)
	require.NoError(t, err)
	_, _, err = db.Ensure(ctx, a.Public, now)
	require.NoError(t, err)
	require.Equal(t, []store.Change{
		{Revoked: secret("logged")},
		{Erasure: &store.Erasure{User: a.Ref(), Erased: erased}},
		{Blockers: []presence.UserID{b.ID}},
		{}, // the new user
	}, log.next())
}

func testTrimChanges(t *testing.T, s *fixture, db store.Database) {
	ctx, a, b := t.Context(), s.user(t), s.user(t)
	behind, current := readLog(t, db), readLog(t, db)
	start := behind.position
	s.do(t, store.Befriend, a.ID, b.ID)
	require.NoError(t, current.TrimChanges(ctx, time.Hour))
	require.Len(t, current.next(), 1)

	require.NoError(t, current.TrimChanges(ctx, -time.Hour))
	s.do(t, store.Remove, a.ID, b.ID)
	require.Len(t, current.next(), 1)
	_, _, err := behind.Changes(ctx, start)
	require.ErrorIs(t, err, store.ErrLogGap)

	at := current.position
	for _, lost := range []store.LogPosition{{Number: at.Number + 1, At: at.At}, {Number: at.Number, At: at.At - 1}} {
		_, _, err = current.Changes(ctx, lost)
		require.ErrorIs(t, err, store.ErrLogDiverged)
	}
}

// Concurrent calls share transactions. Refusals, also after a write, must affect no other
// call, and a reader must see every revision once and in order.
func testGroupedChanges(t *testing.T, s *fixture, db store.Database) {
	const callers, rounds = 12, 15
	ctx, hub := t.Context(), s.user(t)
	_, _, err := db.CreateRoom(ctx, store.NewRoom{ID: "full", Owner: hub.ID, Open: true, Capacity: 1, Until: now + 1}, now)
	require.NoError(t, err)
	log := readLog(t, db)
	var calls sync.WaitGroup
	defer calls.Wait()
	for i := range callers {
		u, other := s.user(t), hub
		if i%2 == 0 {
			other = s.user(t)
		}
		calls.Go(func() {
			for range rounds {
				out, err := db.Do(ending.Restore(ctx), store.Befriend, u.ID, other.ID, now)
				assert.True(t, out.Became, err)
				_, _, err = db.Join(ctx, "full", u.ID, nil, now)
				assert.ErrorIs(t, err, store.ErrNoSeat)
				out, err = db.Do(ctx, store.Remove, other.ID, u.ID, now)
				assert.True(t, out.Ended, err)
			}
			_, err := db.LookAtRoom(ctx, "full", u.ID, now)
			assert.ErrorIs(t, err, store.ErrNotFound, "the refused join left a membership")
		})
	}
	var changes []store.Change
	for began, poll := time.Now(), time.Tick(time.Millisecond); len(changes) < 2*callers*rounds; <-poll {
		require.False(t, t.Failed() || time.Since(began) > 2*time.Minute)
		changes = append(changes, slices.DeleteFunc(log.next(), func(c store.Change) bool { return c.Pair == nil })...) // new users
	}
	require.Len(t, changes, 2*callers*rounds)
	for i, c := range changes[1:] {
		require.Greater(t, c.Pair.Outcome.A.Rev, changes[i].Pair.Outcome.A.Rev)
	}
}
