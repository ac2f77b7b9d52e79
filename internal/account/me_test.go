package account

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// mine is what a client knows that keeps what `me` messages say.
type mine struct {
	share model.Share
	card  presence.Card
	lists map[model.Relation]map[presence.PublicID]model.Share
}

func (r *accountsRig) mineOf(user presence.PublicID) *mine {
	if r.mine[user] == nil {
		r.mine[user] = &mine{lists: map[model.Relation]map[presence.PublicID]model.Share{
			model.Friends: {}, model.Asking: {}, model.Asked: {}, model.Blocked: {},
		}}
	}
	return r.mine[user]
}

func (m *mine) apply(me *model.Me) {
	if me.Share != nil {
		m.share = *me.Share
	}
	m.card = me.Card.On(m.card)
	for _, row := range me.Rows {
		if row.Removed {
			delete(m.lists[row.List], row.User)
		} else {
			m.lists[row.List][row.User] = row.Share
		}
	}
}

// requireMine compares what `me` messages have said with what Me says.
func (r *accountsRig) requireMine(t *testing.T, user presence.PublicID) {
	t.Helper()
	me, err := r.Me(t.Context(), r.ids[user], "")
	require.NoError(t, err)
	want := &mine{share: me.Share, card: me.Card, lists: map[model.Relation]map[presence.PublicID]model.Share{model.Friends: {}}}
	for _, f := range me.Friends {
		want.lists[model.Friends][f.User] = f.Share
	}
	for list, names := range map[model.Relation][]model.Person{model.Asking: me.Requests, model.Asked: me.Asked, model.Blocked: me.Blocked} {
		want.lists[list] = map[presence.PublicID]model.Share{}
		for _, p := range names {
			want.lists[list][p.User] = model.Share{}
		}
	}
	require.Equal(t, want, r.mineOf(user), "%s", user)
}

// TestAccounts_DevicesKnowWhatIsSo: whoever changes something, and by whichever way,
// a device that goes by `me` messages knows what GET /v1/me says (P1, P2).
func TestAccounts_DevicesKnowWhatIsSo(t *testing.T) {
	users := []presence.PublicID{"alice", "bob", "eve"}
	r := newRig(t, users...)
	ctx := t.Context()
	steps := []struct {
		name string
		do   func() error
	}{
		{"ask", func() error { return r.friend("alice", ports.OpRequest, "bob") }},
		{"accept", func() error { return r.friend("bob", ports.OpAccept, "alice") }},
		{"hide from one", func() error { return r.Share(ctx, r.ids["alice"], "bob", presence.None, 1_800_000_000_000, nil) }},
		{"take a name", func() error { return r.SetCard(ctx, r.ids["alice"], named("Alice")) }},
		{"get another", func() error { _, err := r.PutUser(ctx, "alice", ports.UserChange{Card: named("Alicia")}); return err }},
		{"ghost", func() error { return r.Share(ctx, r.ids["alice"], "", presence.None, 0, nil) }},
		{"operator makes friends", func() error { return r.SetFriends(ctx, "eve", "alice", true) }},
		{"operator ends it", func() error { return r.SetFriends(ctx, "alice", "eve", false) }},
		{"ask, to be declined", func() error { return r.friend("eve", ports.OpRequest, "alice") }},
		{"decline", func() error { return r.friend("alice", ports.OpDecline, "eve") }},
		{"ask, to be withdrawn", func() error { return r.friend("eve", ports.OpRequest, "alice") }},
		{"withdraw", func() error { return r.friend("eve", ports.OpRemove, "alice") }},
		{"block a friend", func() error { return r.friend("bob", ports.OpBlock, "alice") }},
		{"unblock", func() error { return r.friend("bob", ports.OpUnblock, "alice") }},
		{"friends as before", func() error { return r.SetFriends(ending.Restore(ctx), "alice", "bob", true) }},
		{"block a stranger", func() error { return r.friend("alice", ports.OpBlock, "eve") }},
		{"ask", func() error { return r.friend("bob", ports.OpRequest, "eve") }},
	}
	for _, step := range steps {
		require.NoError(t, step.do(), step.name)
		for _, user := range users {
			r.requireMine(t, user)
		}
	}
	require.NoError(t, r.EraseUser(ctx, "eve"))
	r.requireMine(t, "alice")
	r.requireMine(t, "bob")
}

// TestAccounts_NoBlockIsUndoneByTheOperator is S3.
func TestAccounts_NoBlockIsUndoneByTheOperator(t *testing.T) {
	r := newRig(t, "h1", "h2")
	require.NoError(t, r.friend("h1", ports.OpBlock, "h2"))
	require.ErrorIs(t, r.SetFriends(t.Context(), "h1", "h2", true), ports.ErrConflict)
	require.ErrorIs(t, r.SetFriends(t.Context(), "h2", "h1", true), ports.ErrConflict)
	require.Empty(t, r.tellings())
	me, err := r.Me(t.Context(), r.ids["h1"], "")
	require.NoError(t, err)
	require.Equal(t, []model.Person{{User: "h2"}}, me.Blocked)
	require.Empty(t, me.Friends)
}

// TestAccounts_ChangesAtOnceAreToldInOrder: two devices change the same at the same
// time, and what was written last is told last.
func TestAccounts_ChangesAtOnceAreToldInOrder(t *testing.T) {
	r := newRig(t, "alice", "bob")
	require.NoError(t, r.SetFriends(t.Context(), "alice", "bob", true))
	var devices sync.WaitGroup
	for device := range 4 {
		devices.Go(func() {
			for i := range 25 {
				mode := presence.Mode((i + device) % 3)
				_ = r.Share(context.Background(), r.ids["alice"], []presence.PublicID{"", "bob"}[i%2], mode, 0, nil)
			}
		})
	}
	devices.Wait()
	r.requireMine(t, "alice")
}

// TestAccounts_AttachedRepairsWhatWasReadTooEarly: a share changes between the
// reading for `connected` and the moment from which the connection hears of changes.
func TestAccounts_AttachedRepairsWhatWasReadTooEarly(t *testing.T) {
	r := newRig(t, "alice")
	_, told, err := r.Login(t.Context(), "alice")
	require.NoError(t, err)
	require.NoError(t, r.Share(t.Context(), r.ids["alice"], "", presence.None, 0, nil))
	delete(r.mine, "alice") // nobody heard
	require.NoError(t, r.Attached(t.Context(), r.ids["alice"], told))
	require.Equal(t, presence.None, r.mineOf("alice").share.Mode)
	delete(r.mine, "alice")
	require.NoError(t, r.Attached(t.Context(), r.ids["alice"], ports.Self{Share: model.Share{Mode: presence.None}}))
	require.Empty(t, r.mine, "nothing has changed")
}

func TestAccounts_MeHasAllFriendsByPages(t *testing.T) {
	r := newRig(t, "alice")
	var want, got []presence.PublicID
	_, err := r.store.Database.ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) {
		for i := range 2*friendPage + 1 {
			want = append(want, presence.PublicID(fmt.Sprintf("friend%03d", i)))
			if !yield(store.Pair{A: want[i], B: "alice"}, nil) {
				return
			}
		}
	}, 1, nil)
	require.NoError(t, err)
	pages := 0
	for cursor := ""; pages == 0 || cursor != ""; pages++ {
		me, err := r.Me(t.Context(), r.ids["alice"], cursor)
		require.NoError(t, err)
		for _, f := range me.Friends {
			got = append(got, f.User)
		}
		cursor = me.Next
	}
	require.Equal(t, 3, pages)
	require.True(t, slices.Equal(want, got))
	_, err = r.Me(t.Context(), r.ids["alice"], "no id")
	require.ErrorIs(t, err, ports.ErrBadCursor)
}

// TestAccounts_MeShowsOnlyWhoShares: a friend who hides is offline, in whichever way,
// and last seen when they shared; so is every friend hidden from.
func TestAccounts_MeShowsOnlyWhoShares(t *testing.T) {
	ctx := t.Context()
	r := newRig(t, "alice", "bob")
	require.NoError(t, r.SetFriends(ctx, "alice", "bob", true))
	r.Mutual = true
	now := presence.Millis(1_700_000_000_000)
	r.Now = func() time.Time { return time.UnixMilli(int64(now)) }
	online := true
	heard, shown := now, user.AreaLook{State: presence.Stale}
	r.Inspect = func(context.Context, presence.UserID, bool) (user.Snapshot, bool, error) {
		if !online {
			return user.Snapshot{}, false, nil
		}
		return user.Snapshot{State: presence.Live, Heard: heard, Area: shown}, true, nil
	}
	report := func() { now += 1000; heard = now; now += 10 }
	is := func(state presence.State, seen presence.Millis, why string, args ...any) {
		t.Helper()
		me, err := r.Me(ctx, r.ids["alice"], "")
		require.NoError(t, err)
		seen = presence.Area.TimeFor(seen)
		require.Equal(t, fmt.Sprint(state, seen), fmt.Sprint(me.Friends[0].State, me.Friends[0].LastSeen), append([]any{why}, args...)...)
	}
	report()
	is(presence.Live, heard, "both share")
	for _, with := range []presence.PublicID{"", "alice"} {
		last := heard
		require.NoError(t, r.Share(ctx, r.ids["bob"], with, presence.None, 0, nil))
		report()
		is(presence.Offline, last, "bob hides from %q", with)
		require.NoError(t, r.Share(ctx, r.ids["bob"], with, presence.Exact, 0, nil))
		is(presence.Live, now, "he is back, and what he did meanwhile is not told")
		report()
		is(presence.Live, heard, "as before")
	}
	for _, with := range []presence.PublicID{"", "bob"} {
		require.NoError(t, r.Share(ctx, r.ids["alice"], with, presence.None, 0, nil))
		is(presence.Offline, 0, "alice hides from %q, and so does not see him", with)
		r.Mutual = false
		is(presence.Live, heard, "unless the node lets her")
		r.Mutual = true
		require.NoError(t, r.Share(ctx, r.ids["alice"], with, presence.Exact, 0, nil))
	}

	// What ends by itself, seen and heard of by all devices.
	require.NoError(t, r.Share(ctx, r.ids["bob"], "", presence.Exact, now+500, nil))
	require.NoError(t, r.Share(ctx, r.ids["bob"], "alice", presence.None, now+9000, nil))
	require.NoError(t, r.Share(ctx, r.ids["bob"], "alice", presence.Exact, now+9000, nil))
	end := now + 500
	report()
	is(presence.Offline, end-510, "it has ended, and nobody has written that yet")
	require.NoError(t, r.endShares(ctx))
	is(presence.Offline, end, "seen to the end")
	require.Equal(t, model.Share{Mode: presence.None}, r.mineOf("bob").share)
	now += 9000
	require.NoError(t, r.endShares(ctx))
	require.Equal(t, model.Share{Mode: presence.None}, r.mineOf("bob").lists[model.Friends]["alice"])
	r.requireMine(t, "bob")

	// Who has left is remembered.
	require.NoError(t, r.Share(ctx, r.ids["bob"], "", presence.Exact, 0, nil))
	require.NoError(t, r.Share(ctx, r.ids["bob"], "alice", presence.Exact, 0, nil))
	report()
	r.leaving.by(r.ids["bob"], now+5)
	require.Empty(t, r.leaving.take(now))
	require.NoError(t, r.Flush(ctx))
	online = false
	now += 1_000_000
	is(presence.Offline, heard, "offline since")

	// Of an area nothing tells when he reported, or began to move.
	require.NoError(t, r.Share(ctx, r.ids["bob"], "alice", presence.Area, 0, nil))
	is(presence.Offline, heard, "as before")
	online, now = true, now+presence.AreaTick
	is(presence.Offline, heard, "alice is not shown him yet")
	report()
	shown = user.AreaLook{State: presence.Idle, Heard: presence.Area.TimeFor(heard)}
	report()
	is(presence.Idle, shown.Heard, "his phone moves since, which the next tick tells")
}

// TestAccounts_WhoHidesGoesOfflineAsWhoHangsUp is S12 for GET /v1/me.
func TestAccounts_WhoHidesGoesOfflineAsWhoHangsUp(t *testing.T) {
	ctx := t.Context()
	r := newRig(t, "alice", "bob")
	require.NoError(t, r.SetFriends(ctx, "alice", "bob", true))
	now := int64(1_700_000_000_000)
	r.Now = func() time.Time { return time.UnixMilli(now) }
	r.Grace = 30 * time.Second
	var view []model.Near
	r.Inspect = func(_ context.Context, id presence.UserID, _ bool) (user.Snapshot, bool, error) {
		if id == r.ids["alice"] {
			return user.Snapshot{State: presence.Live, Near: view}, true, nil
		}
		return user.Snapshot{State: presence.Live, Heard: 1_700_000_000_000}, true, nil
	}
	state := func() presence.State {
		me, err := r.Me(ctx, r.ids["alice"], "")
		require.NoError(t, err)
		require.Equal(t, presence.Area.TimeFor(1_700_000_000_000), me.Friends[0].LastSeen)
		return me.Friends[0].State
	}
	now += 10_000
	require.Equal(t, presence.Live, state())
	require.NoError(t, r.Share(ctx, r.ids["bob"], "", presence.None, 0, nil))
	require.Equal(t, presence.Live, state(), "he may come back")
	now += 20_000
	require.Equal(t, presence.Offline, state())
	view = []model.Near{{Position: &presence.Position{User: "bob", State: presence.Idle}}}
	require.Equal(t, presence.Idle, state(), "not before he leaves the view")
}
