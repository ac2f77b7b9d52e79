package sqlstore

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/domain/revision"
	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// audience is a user, and the friends who might learn of an observation.
type audience struct {
	public    presence.PublicID
	rev       uint64 // taken for this alert
	all       model.Share
	allRevs   shareRevs
	suspended bool
	lifted    string // as an idList: the friends, or 0 for everyone, whose restriction ended after the fix of a crossing
	viewers
}

// viewers is the part of an audience that grows with the number of friends. Where lists have
// versions, it is read before the user is locked.
type viewers struct {
	friends     []friend
	version     int64
	restricted  map[presence.UserID]restriction
	subscribers []presence.UserID // who want notifications of the observation's kind, in order
}

type viewersOf map[*model.Observation]*viewers

// readAhead returns nil for a database whose lists have no versions.
func (db *DB) readAhead(ctx context.Context, all ...*model.Observation) (ahead viewersOf, err error) {
	if db.dialect.FriendLists && slices.ContainsFunc(all, needsAudience) {
		err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
			ahead, err = db.readViewers(ctx, tx, all...)
			return err
		})
	}
	return ahead, err
}

// scope returns the users of an observation and its known subscribers.
func (ahead viewersOf) scope(o *model.Observation) scope {
	users := []presence.UserID{o.User, o.Friend}
	if v := ahead[o]; v != nil {
		users = append(users, v.ids(func(f *friend) bool {
			_, subscribed := slices.BinarySearch(v.subscribers, f.Friend)
			return subscribed
		})...)
	}
	return ofUsers(users...)
}

// restriction describes a friend who is suspended, or does not share exactly with everyone.
type restriction struct {
	all       model.Share
	suspended bool
}

// needsAudience reports whether recording o may tell friends.
func needsAudience(o *model.Observation) bool {
	return o.Kind == model.SOSAlert || o.Kind == model.PlaceAlert && !o.Stays && !o.Quiet || o.Kind == model.BatteryAlert && o.On
}

// choiceColumns are the columns of alert_choice that select the subscribers.
var choiceColumns = map[model.AlertKind]string{model.PlaceAlert: "places", model.BatteryAlert: "battery"}

// readViewers reads the viewers of each observation that needs them, in two round trips.
func (db *DB) readViewers(ctx context.Context, tx Tx, all ...*model.Observation) (viewersOf, error) {
	of := make(viewersOf, len(all))
	var lists, details []Query
	for _, o := range all {
		if needsAudience(o) {
			of[o] = &viewers{restricted: map[presence.UserID]restriction{}}
			lists = append(lists, of[o].readList(db, o))
		}
	}
	if err := readAll(ctx, tx, lists...); err != nil {
		return nil, err
	}
	for o, v := range of {
		if len(v.friends) == 0 {
			continue
		}
		details = append(details, v.readRestrictions(db))
		if column := choiceColumns[o.Kind]; column != "" && !o.Covered {
			details = append(details, collect(&v.subscribers, idField, "SELECT user FROM alert_choice WHERE friend = ? AND "+column+" = 1 ORDER BY user", int64(o.User)))
		}
	}
	return of, readAll(ctx, tx, details...)
}

func (v *viewers) readList(db *DB, o *model.Observation) Query {
	var keep func(presence.UserID) bool
	if o.Kind != model.SOSAlert && !o.Everywhere {
		keep = func(id presence.UserID) bool {
			_, inRange := slices.BinarySearch(o.InRange, id)
			return inRange
		}
	}
	list, version := db.friendList()
	return Query{"SELECT " + list + ", " + version, []any{int64(o.User)}, func(row Row) (err error) {
		var text string
		if err = row.Scan(&text, &v.version); err == nil {
			v.friends, err = parseFriends(text, keep)
		}
		return err
	}}
}

// readRestrictions repeats the condition of the small index user_restricted.
func (v *viewers) readRestrictions(db *DB) Query {
	among, ids := db.amongFriends(v.friends)
	return Query{"SELECT id, mode, until, then_mode, suspended <> 0 FROM user WHERE (mode | until | suspended) <> 0 AND id " + among, []any{0, ids}, func(row Row) error {
		var id presence.UserID
		var r restriction
		err := row.Scan(&id, &r.all.Mode, &r.all.Until, &r.all.Then, &r.suspended)
		v.restricted[id] = r
		return err
	}}
}

// audience runs the queued writes, and returns the audience of o.
func (tx *alertTx) audience(o *model.Observation) (a audience, err error) {
	tx.queueAudience(&a, o)
	if err := tx.flush(tx.ctx); err != nil {
		return a, err
	}
	err = tx.completeAudience(&a, o)
	return a, err
}

// liftedAfter is audience.lifted for user ?1 and the time ?2. Revisions do not cover a fix that was
// taken during a restriction, and is still current when it arrives after its end.
const liftedAfter = `(SELECT ',' || coalesce(string_agg(CAST(coalesce(other, 0) AS TEXT), ','), '') || ',' FROM choice
	WHERE user = ?1 AND ` + IsLift + ` AND subject LIKE '% 0' AND made / 1000 > ?2)`

// takenBy returns the latest time at which the earlier fix of a crossing may have been taken. A crossing also
// reveals the previous side, which the revisions of a restored backup do not protect. No lift applies to other observations.
func takenBy(o *model.Observation) presence.Millis {
	if o.Kind != model.PlaceAlert {
		return math.MaxInt64
	}
	earlier := o.TS
	if o.Before != 0 {
		earlier = min(earlier, o.Before)
	}
	if earlier%1000 == 0 { // many apps send whole seconds
		return earlier + 999
	}
	return earlier
}

func (a *audience) wasRestricted(friend presence.UserID) bool {
	return a.lifted != ",," && strings.Contains(a.lifted, idList(friend))
}

// queueAudience queues the reads of an audience, which completeAudience needs.
func (tx *alertTx) queueAudience(a *audience, o *model.Observation) {
	_, version := tx.db.friendList()
	tx.pending = append(tx.pending, Statement{
		"SELECT public, mode, until, then_mode, area_rev, exact_rev, suspended <> 0, " + version + ", " + liftedAfter + " FROM user WHERE id = ?1",
		[]any{int64(o.User), int64(takenBy(o))},
		[]any{&a.public, &a.all.Mode, &a.all.Until, &a.all.Then, &a.allRevs.area, &a.allRevs.exact, &a.suspended, &a.version, &a.lifted},
	})
	if tx.lastRev == nil { // one statement takes the revisions for all observations
		tx.lastRev = tx.takeRevs(tx.unusedRevs)
	}
}

// completeAudience adds the revision and the viewers. The user's own shares are those of this
// transaction: viewers that were read before a change of a friendship are read again.
// The friends' own settings may be a moment older, which reveals nothing of the user.
func (tx *alertTx) completeAudience(a *audience, o *model.Observation) (err error) {
	tx.unusedRevs--
	a.rev = *tx.lastRev - tx.unusedRevs
	if a.public == "" {
		return store.ErrNotFound
	}
	read := tx.ahead
	if v := read[o]; v == nil || v.version != a.version {
		if read, err = tx.db.readViewers(tx.ctx, tx.Tx, o); err != nil {
			return err
		}
	}
	a.viewers = *read[o]
	return nil
}

// sharing is the view of a user with these shares, for everyone and for the viewer.
func sharing(all, one model.Share) visibility.Pair {
	return visibility.Pair{User: visibility.Shares{All: all, One: one}}
}

// exact reports whether a view is exact now, and has been since its shares were stored.
func exact(view visibility.Pair, now presence.Millis) bool {
	return view.ModeOf(visibility.Earliest, now) == presence.Exact
}

// revOf restores the high bits of an observation's revision.
func (a *audience) revOf(o *model.Observation) uint64 {
	return revision.Full(uint32(o.Shares), cmp.Or(o.AsOf, a.rev))
}

// shown reports whether the share with everyone has been exact since the observation.
func (a *audience) shown(o *model.Observation, now presence.Millis) bool {
	return exact(sharing(a.all, model.Share{}), now) && a.allRevs.exact <= a.revOf(o) && !a.wasRestricted(0)
}

// witnesses returns the friends who may know of o: they have been allowed the user's exact
// position from then until now.
func (tx *alertTx) witnesses(a *audience, o *model.Observation) []presence.UserID {
	if !a.shown(o, tx.Now) {
		return nil
	}
	return a.ids(func(f *friend) bool {
		view := sharing(a.all, f.Mine)
		view.Suspended = a.suspended // a pending crossing can become due during a suspension
		view.Mutual, view.Viewer = tx.Mutual, visibility.Shares{All: a.restricted[f.Friend].all, One: f.Theirs}
		return exact(view, tx.Now) && f.exactSince() <= a.revOf(o) && !a.wasRestricted(f.Friend)
	})
}

func (v *viewers) ids(match func(*friend) bool) (ids []presence.UserID) {
	for i := range v.friends {
		if match(&v.friends[i]) {
			ids = append(ids, v.friends[i].Friend)
		}
	}
	return ids
}
