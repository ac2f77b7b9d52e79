package sqlstore_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// chooser is a user with a friend, an opt-in to strangers and a room. All choices are off.
type chooser struct {
	*cleanup
	me, friend presence.UserID
	room       presence.RoomID
}

// epoch is the time of all choices, to which commandAt adds seconds.
var epoch = time.Now()

func second(n int) presence.Millis {
	return presence.Millis(epoch.UnixMilli()) + presence.Millis(n)*1000
}

func (c *cleanup) commandAt(n int, late bool) context.Context {
	made := func() time.Time { return epoch.Add(time.Duration(n) * time.Second) }
	return fence.WithChoice(fence.New(time.Second, made).Command(c.t.Context(), 0, func() bool { return late }), fence.Choice{Read: made()})
}

// stated is a command that is read at second n, with a key and an age in seconds.
func (c *cleanup) stated(n int, key string, age int, awaited bool) context.Context {
	ctx := c.commandAt(n, false)
	return fence.WithChoice(ctx, fence.Choice{Key: key, Age: time.Duration(age) * time.Second, Awaited: awaited, Read: fence.ChoiceOf(ctx).Read})
}

func errorOf[T any](_ T, err error) error { return err }

func (c *cleanup) chooser() chooser {
	ctx, n := c.t.Context(), c.count(`"user"`)
	user := func(name string) presence.UserID {
		u, _, err := c.db.Ensure(ctx, presence.PublicID(fmt.Sprint(name, n)), 1)
		require.NoError(c.t, err)
		return u.ID
	}
	u := chooser{c, user("me"), user("friend"), presence.RoomID(fmt.Sprint("room", n))}
	require.NoError(c.t, errorOf(c.db.Do(ctx, store.Befriend, u.me, u.friend, 1)))
	require.NoError(c.t, errorOf(c.db.OptIn(ctx, u.me, store.OptIn{Until: 9})))
	_, _, err := c.db.CreateRoom(ctx, store.NewRoom{ID: u.room, Owner: u.me, Open: true, Capacity: 2, Until: 9, Here: true}, 1)
	require.NoError(c.t, err)
	return u
}

// pick returns one of two values.
func pick[T any](on bool, yes, no T) T { return map[bool]T{true: yes, false: no}[on] }

var protections = map[string]struct {
	holds string // selects a row while the user %d has made the choice
	set   func(ctx context.Context, u chooser, on bool) error
}{
	"hide": {`"user" WHERE id = %d AND mode = 2`, func(ctx context.Context, u chooser, on bool) error {
		return errorOf(u.db.SetAll(ctx, u.me, pick(on, presence.None, presence.Exact), 0, nil))
	}},
	"hide from a friend": {`friendship WHERE "user" = %d AND mode = 2`, func(ctx context.Context, u chooser, on bool) error {
		return errorOf(u.db.SetShare(ctx, u.me, u.friend, pick(on, presence.None, presence.Exact), 0, nil))
	}},
	"block": {`blocked WHERE "user" = %d`, func(ctx context.Context, u chooser, on bool) error {
		return errorOf(u.db.Do(ctx, pick(on, store.Block, store.Unblock), u.me, u.friend, 1))
	}},
	"block a stranger": {`blocked WHERE "user" = %d`, func(ctx context.Context, u chooser, on bool) error {
		return errorOf(u.db.Do(ctx, pick(on, store.Shun, store.Greet), u.me, u.friend, 1))
	}},
	"remove": {`"user" u WHERE id = %d AND id NOT IN (SELECT friend FROM friendship)`, func(ctx context.Context, u chooser, on bool) error {
		return errorOf(u.db.Do(ctx, pick(on, store.Remove, store.Request), u.me, u.friend, 1))
	}},
	"strangers off": {`meeting WHERE "user" = %d AND until = 0`, func(ctx context.Context, u chooser, on bool) error {
		return errorOf(u.db.OptIn(ctx, u.me, store.OptIn{Until: pick[presence.Millis](on, 0, 9)}))
	}},
	"position off": {`stay WHERE "user" = %d AND hidden = 1`, func(ctx context.Context, u chooser, on bool) error {
		return errorOf(u.db.HideIn(ctx, u.room, u.me, on, 1))
	}},
	"leave": {`"user" WHERE id = %d AND id NOT IN (SELECT "user" FROM stay)`, func(ctx context.Context, u chooser, on bool) error {
		if on {
			return errorOf(u.db.Leave(ctx, u.room, u.me, 1))
		}
		_, _, err := u.db.Join(ctx, u.room, u.me, nil, 1)
		return err
	}},
	"sos": {`sos WHERE "user" = %d`, func(ctx context.Context, u chooser, on bool) error {
		return errorOf(u.db.SetSOS(ctx, &model.Observation{User: u.me, On: on}, store.AlertRules{Now: 1}))
	}},
}

func TestLateChoice_IsDroppedOnlyForALaterOne(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		for name, p := range protections {
			u := c.chooser()
			holds := func() bool { return c.count(fmt.Sprintf(p.holds, u.me)) == 1 }
			if name == "leave" { // only a join that lets the user in is a choice
				require.NoError(t, p.set(t.Context(), u, true))
			}
			require.NoError(t, p.set(c.commandAt(2, false), u, false), name)
			require.ErrorIs(t, p.set(c.commandAt(1, true), u, true), fence.ErrReplaced, name)
			require.False(t, holds(), "%s: the later choice counts although it changed nothing", name)

			require.NoError(t, p.set(c.commandAt(9, false), c.chooser(), false), name)
			require.NoError(t, errorOf(c.db.SetAll(c.commandAt(9, false), u.friend, presence.Exact, 0, nil)))
			require.NoError(t, p.set(c.commandAt(3, true), u, true), name)
			require.True(t, holds(), name)
			require.ErrorIs(t, p.set(c.commandAt(4, true), u, false), store.ErrUnavailable, name)
			require.True(t, holds(), "%s: the opposite is fenced", name)
		}
	})
}

func TestLateChoice_OutlivesChoicesAboutOtherThings(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		u := c.chooser()
		for _, name := range []string{"hide from a friend", "block", "strangers off", "leave", "sos"} {
			require.NoError(t, protections[name].set(c.commandAt(2, false), u, false), name)
		}
		for _, name := range []string{"hide", "position off", "remove"} {
			require.NoError(t, protections[name].set(c.commandAt(1, true), u, true), name)
		}
	})
}

func TestLateShare_NeverRevealsMore(t *testing.T) {
	const exact, area, none = presence.Exact, presence.Area, presence.None
	lasting := func(mode presence.Mode) model.Share { return model.Share{Mode: mode} }
	timed := func(mode presence.Mode, until int, then presence.Mode) model.Share {
		return model.Share{Mode: mode, Until: second(until), Then: then}
	}
	onBoth(t, func(t *testing.T, c *cleanup) {
		u := c.chooser()
		for _, row := range []struct{ was, late, want model.Share }{
			{lasting(exact), lasting(area), lasting(area)},
			{lasting(exact), timed(exact, 10, none), timed(exact, 10, none)},
			{lasting(none), lasting(area), lasting(none)},
			{lasting(none), timed(none, 10, exact), lasting(none)},
			{lasting(area), timed(exact, 10, none), lasting(area)},
			{lasting(area), timed(none, 10, exact), timed(none, 10, area)},
			{timed(none, 10, exact), lasting(area), timed(none, 10, area)},
			{timed(none, 20, exact), timed(none, 10, exact), timed(none, 20, exact)},
			{timed(exact, 10, none), lasting(area), timed(area, 10, none)},
			{timed(exact, 10, none), timed(none, 20, exact), lasting(none)},
			{timed(area, 20, exact), timed(none, 10, exact), timed(none, 20, exact)},
			{timed(area, 20, area), timed(none, 10, exact), timed(none, 10, area)},
			{timed(none, -1, exact), timed(area, 10, exact), timed(area, 10, exact)},
		} {
			require.NoError(t, errorOf(c.db.SetAll(t.Context(), u.me, row.was.Mode, row.was.Until, &row.was.Then)))
			_, refusal := c.db.SetAll(c.commandAt(0, true), u.me, row.late.Mode, row.late.Until, &row.late.Then)
			is, err := c.db.UserByID(t.Context(), u.me)
			require.NoError(t, err)
			require.Equal(t, row.want, is.All, "%+v", row)
			require.Equal(t, row.want == row.was && row.late.Mode != none, refusal != nil, "%+v: %v", row, refusal)
		}
	})
}

func TestKeyedChoice_TakesEffectOnce(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		for name, p := range protections {
			u := c.chooser()
			holds := func() bool { return c.count(fmt.Sprintf(p.holds, u.me)) == 1 }
			require.NoError(t, p.set(c.stated(10, "k", 5, false), u, true), name)
			require.True(t, holds(), name)
			if name == "remove" {
				require.NoError(t, errorOf(c.db.Do(ending.Restore(t.Context()), store.Befriend, u.me, u.friend, 1)))
			}
			require.NoError(t, p.set(c.commandAt(11, false), u, false), name)
			if err := p.set(c.stated(12, "k", 0, false), u, true); name != "sos" {
				require.ErrorIs(t, err, fence.ErrRepeated, name)
			}
			require.False(t, holds(), name)
		}
	})
}

// A command that was slow in the network seems to be later than it is.
func TestKeyedChoices_OfOneClientAreOrderedByTheirNumbers(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		for name, p := range protections {
			u := c.chooser()
			holds := func() bool { return c.count(fmt.Sprintf(p.holds, u.me)) == 1 }
			require.NoError(t, p.set(c.stated(10, "a#9", 0, true), u, false), name)
			require.NoError(t, p.set(c.stated(11, "a#11", 5, false), u, true), name)
			require.True(t, holds(), name)
			require.ErrorIs(t, p.set(c.stated(12, "a#10", 0, true), u, false), fence.ErrReplaced, name)
			require.ErrorIs(t, p.set(c.stated(13, "b#99", 9, true), u, false), fence.ErrReplaced, name)
			if name != "sos" {
				require.ErrorIs(t, p.set(c.stated(14, "", 1, false), u, false), fence.ErrReveals, name)
			}
			require.True(t, holds(), name)
			require.NoError(t, p.set(c.stated(15, "b#100", 1, true), u, false), name)
		}
	})
}

func TestChoiceRecords_AreBounded(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		u, set := c.chooser(), protections["hide"].set
		for n := range 70 {
			require.NoError(t, set(c.stated(n/2, fmt.Sprint("k", n), 0, false), u, true))
		}
		require.Equal(t, 64, c.count("choice"))
		require.NoError(t, protections["block"].set(c.stated(0, "old", 31*24*3600, false), u, true))
		require.NoError(t, protections["remove"].set(c.stated(0, "new", 1, false), u, true))
		require.NoError(t, c.db.TrimChanges(t.Context(), time.Hour))
		require.Equal(t, 66, c.count("choice"), "the removal, and the end of the friendship")
		require.NoError(t, errorOf(c.db.Erase(t.Context(), u.friend)))
		require.Equal(t, 64, c.count("choice"))
		require.NoError(t, errorOf(c.db.Erase(t.Context(), u.me)))
		require.Zero(t, c.count("choice"))
	})
}

// waited is a command that is read at second n, and reaches the store at second 100.
func (c *cleanup) waited(n int, backdated time.Duration) context.Context {
	clock := epoch.Add(time.Duration(n) * time.Second)
	ctx := fence.New(time.Second, func() time.Time { return clock }).Command(c.t.Context(), 0, func() bool { return false })
	ctx = fence.WithChoice(fence.Backdate(ctx, backdated, 0), fence.Choice{Read: clock})
	clock = epoch.Add(100 * time.Second)
	return ctx
}

func TestOvertakenChoice_DoesNotUndoOneWhoseClientHasGone(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		for name, p := range protections {
			u := c.chooser()
			require.NoError(t, p.set(c.commandAt(2, true), u, true), name)
			require.ErrorIs(t, p.set(c.waited(1, 0), u, false), fence.ErrReplaced, name)
			require.Equal(t, 1, c.count(fmt.Sprintf(p.holds, u.me)), name)
		}
	})
}

// The second choice was made between the seconds 1 and 3.
func TestChoicesInUnknownOrder_TheMoreProtectiveWins(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		shares := []model.Share{{}, {Until: second(900)}, {Mode: presence.Area}, {Mode: presence.None}}
		for _, a := range shares {
			for _, b := range shares {
				u := c.chooser()
				require.NoError(t, errorOf(c.db.SetAll(c.commandAt(2, false), u.me, a.Mode, a.Until, nil)))
				_, refusal := c.db.SetAll(c.waited(3, 2*time.Second), u.me, b.Mode, b.Until, nil)
				is, err := c.db.UserByID(t.Context(), u.me)
				require.NoError(t, err)
				require.Equal(t, max(a.Mode, b.Mode), is.All.Mode, "%+v, %+v: %v", a, b, refusal)
			}
		}
	})
}

func TestLateChoice_EndsALinkOnce(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		u, db := c.chooser(), c.db.(interface {
			CreateLink(context.Context, presence.UserID, followlink.Link, presence.Millis) error
			EndLink(context.Context, presence.UserID, string, presence.Millis) error
		})
		links := func() int { return c.count("room WHERE public LIKE 'link:%'") }
		for _, id := range []string{"a", "b"} {
			require.NoError(t, db.CreateLink(t.Context(), u.me, followlink.Link{ID: id, Until: 9}, 1))
		}
		require.ErrorIs(t, db.EndLink(c.stated(1, "k#1", 0, true), u.friend, "a", 1), store.ErrNotFound)
		require.ErrorIs(t, db.EndLink(c.stated(1, "k#1", 0, true), u.friend, "a", 1), store.ErrNotFound, "a refusal is not recorded")
		require.Equal(t, 2, links())

		require.NoError(t, db.EndLink(c.stated(1, "k#1", 60, false), u.me, "a", 1))
		require.ErrorIs(t, db.EndLink(c.stated(2, "k#1", 61, false), u.me, "a", 1), fence.ErrRepeated)
		require.ErrorIs(t, db.EndLink(c.stated(2, "k#2", 0, true), u.me, "a", 1), store.ErrNotFound)
		require.NoError(t, db.EndLink(c.commandAt(3, true), u.me, "b", 1), "the fence lets it pass")
		require.Zero(t, links())
	})
}
