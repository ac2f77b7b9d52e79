package sqlite

import (
	"context"
	"database/sql"
	"math"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

func (s *site) subscribe(user presence.PublicID, id, endpoint string) {
	s.ok(s.AddPushSubscription(s.ctx, store.PushSubscription{ID: id, User: s.id(user), PushSubscription: model.PushSubscription{Endpoint: endpoint}}, s.clock))
}

func TestRestore_NamesThoseWhoseSOSItEnds(t *testing.T) {
	t.Parallel()
	s, ended := newSite(t, "safe", "calling"), new(ending.Report)
	s.ctx = ending.WithReport(s.ctx, ended)
	setSOS := func(user presence.PublicID, on bool) {
		_, err := s.SetSOS(s.ctx, &model.Observation{User: s.id(user), On: on}, store.AlertRules{Now: s.clock})
		s.ok(err)
	}
	setSOS("safe", true)
	backup := s.backup()
	setSOS("safe", false)
	setSOS("calling", true)
	s.restore(backup)
	require.Equal(t, []presence.PublicID{"calling"}, ended.Calling)
}

func TestRestore_LetsARetryStartTheSOSThatItEnds(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	press := func() {
		ctx := fence.WithChoice(fence.New(time.Second, time.Now).Command(s.ctx, 0, func() bool { return false }), fence.Choice{Key: "phone#1", Read: time.Now()})
		_, err := s.SetSOS(ctx, &model.Observation{User: s.id("ann"), On: true}, store.AlertRules{Now: s.clock})
		s.ok(err)
	}
	press()
	s.restore(s.backup())
	require.Empty(t, s.list("SELECT user FROM sos"))
	press()
	require.NotEmpty(t, s.list("SELECT user FROM sos"))
}

func TestRestore_WarnsAgainWhenItIsRepeatedAfterALoss(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	backup := s.backup()
	s.ok(s.Close())
	s.ok(os.Remove(s.file))
	for range 2 {
		require.Error(t, s.restore(backup).Gap)
	}
	require.NoError(t, s.restore(s.backup()).Gap, "a later backup lacks nothing that the database has had")
}

func TestRestore_NamesThoseWhoLoseAKey(t *testing.T) {
	t.Parallel()
	s, ended := newSite(t, "earlier", "later"), new(ending.Report)
	s.ctx = ending.WithReport(s.ctx, ended)
	s.addKey("earlier", "phone")
	backup := s.backup()
	s.addKey("later", "tablet")
	s.restore(backup)
	require.Equal(t, []presence.PublicID{"later"}, ended.Keyless)
}

func TestRestore_KeepsSubscriptionsAndNamesThoseWhoLoseOne(t *testing.T) {
	t.Parallel()
	s, ended := newSite(t), new(ending.Report)
	s.ctx = ending.WithReport(s.ctx, ended)
	for _, user := range []presence.PublicID{"kept", "renewed", "ended", "handed"} {
		s.subscribe(user, string(user), "old")
	}
	backup := s.backup()
	s.subscribe("renewed", "renewed", "new")
	s.ok(s.DeletePushSubscription(s.ctx, s.id("ended"), "ended"))
	s.subscribe("heir", "handed", "old")
	for range 2 {
		require.NoError(t, s.restore(backup, s.aside...).Gap)
		require.Equal(t, "kept old, renewed new", s.list("SELECT id || ' ' || endpoint FROM push_subscription"))
		require.Equal(t, ending.Report{Unalerted: []presence.PublicID{"heir"}}, *ended)
	}
}

func TestRestore_AfterALossEndsAccessInEverySchema(t *testing.T) {
	t.Parallel()
	for version, want := range map[int64]ending.Report{
		2:  {Unverified: true},
		12: {Unverified: true, Invites: 1, Guests: 1},
		21: {Unverified: true, Invites: 2, Guests: 1, Unalerted: []presence.PublicID{"ann"}},
	} {
		s, ended := newSite(t), new(ending.Report)
		s.ctx = ending.WithReport(s.ctx, ended)
		s.subscribe("ann", "a", "")
		s.ok(s.AddSignIn(s.ctx, s.id("ann"), secretOf("a"), restoreTime+1))
		s.ok(s.CreateRoom(s.ctx, store.NewRoom{ID: "r", Owner: s.id("ann"), Capacity: 9, Until: restoreTime + 9}, restoreTime))
		s.ok(s.Invite(s.ctx, "r", s.id("ann"), store.Invite{}, restoreTime))
		s.ok(s.GuestComes(s.ctx, store.NewGuest{Public: "guest~a"}, restoreTime))
		backup := s.backup()
		s.ok(downgrade(s.ctx, openRaw(t, backup), version))
		s.ok(s.Close())
		s.ok(os.Remove(s.file))
		s.replace(backup)
		require.Equal(t, want, *ended, "schema %d", version)
		left, err := Inspect(s.ctx, s.file)
		s.ok(err)
		require.EqualValues(t, version, left.Version)
	}
}

func TestRestore_KeepsRemovalsBetweenNewerUsers(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	backup := s.backup()
	s.do(store.Befriend, "bob", "cat")
	s.do(store.Remove, "cat", "bob")
	for range 2 {
		s.restore(backup)
		require.ErrorIs(t, errorOf(s.Do(s.ctx, store.Befriend, s.id("bob"), s.id("cat"), s.clock)), store.ErrRemoved)
	}
}

func TestRestore_KeepsWhoEndedAFriendshipInEverySchema(t *testing.T) {
	t.Parallel()
	for _, version := range []int64{30, 48, math.MaxInt64} {
		s := newSite(t, "ann")
		s.do(store.Befriend, "ann", "bob", "cat")
		backup := s.backup()
		s.ok(downgrade(s.ctx, openRaw(t, backup), version))
		s.do(store.Remove, "bob", "ann")
		s.do(store.Separate, "ann", "cat")
		s.ok(s.change(s.ctx, func(ctx context.Context, tx *sql.Tx) error {
			return errorOf(tx.ExecContext(ctx, "DELETE FROM choice")) // as after 30 days
		}))
		s.restore(backup)
		require.ErrorIs(t, errorOf(s.Do(s.ctx, store.Befriend, s.id("ann"), s.id("bob"), s.clock)), store.ErrRemoved, "schema %d", version)
		s.ok(s.Do(s.ctx, store.Befriend, s.id("ann"), s.id("cat"), s.clock))
	}
}

func TestRestore_KeepsErasedIDsInEverySchema(t *testing.T) {
	t.Parallel()
	for _, version := range []int64{30, 48, math.MaxInt64} {
		s := newSite(t, "ann", "bob", "reused")
		backup := s.backup()
		s.ok(downgrade(s.ctx, openRaw(t, backup), version))
		for _, user := range []presence.PublicID{"bob", "reused", "newer"} {
			s.ok(s.Erase(job.WithClock(s.ctx, func() time.Time { return time.UnixMilli(4500) }), s.id(user)))
		}
		s.id("reused")
		s.restore(backup)
		require.Equal(t, "ann 0 0", s.list(selectAccess), "schema %d", version)
		for _, user := range []presence.PublicID{"bob", "reused", "newer"} {
			_, _, err := s.Ensure(ending.OnBehalfOfToken(s.ctx, time.UnixMilli(4000)), user, s.clock)
			require.ErrorIs(t, err, store.ErrErased, "schema %d", version)
		}
	}
}
