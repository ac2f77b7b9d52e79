package sqlstore

import (
	"context"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/internal/domain/revision"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// watchColumns are the part of a watchlist that is read with the row of user ?1.
const watchColumns = `alerts_rev, coalesce((SELECT requested || ' ' || device FROM sos WHERE user = ?1), ''),
	EXISTS (SELECT 1 FROM alert_choice WHERE friend = ?1 AND battery = 1),
	NOT EXISTS (SELECT 1 FROM alert_choice WHERE friend = ?1 AND is_low = 1), exact_rev`

// ownFriendships is joinedFriends with only the user's side, and with empty public ids.
// The join would read two more pages for each friend.
// An ordinary friend is one number, because SQLite spends most of its time on making text.
const ownFriendships = `(SELECT coalesce(' ' || string_agg(CASE
		WHEN f.began IS NOT NULL OR ` + hasShares + ` OR f.friend >> 27 OR f.rev >> 36
		THEN concat_ws(' ', f.friend, f.rev, ` + shareColumns + `, coalesce(f.began, f.rev), f.area_rev, f.exact_rev, 0, 0, 0, 0)
		ELSE f.rev << 27 | f.friend END, ', '), '')
	FROM friendship f WHERE f.user = ?1)`

// watchlistRead collects a Watchlist.
type watchlistRead struct {
	model.Watchlist
	fences     []storedFence
	sos        string // its time and device, in one column to save each login two lookups; "" = none is on
	allWidened uint64 // when the share with everyone last became exact
	// The latest revisions at which any share became exact: overall, and up to the floor of AsOf.
	widened, widenedByFloor uint64
}

type storedFence struct {
	model.Fence
	shares uint64
}

// fields returns the destinations for watchColumns.
func (w *watchlistRead) fields() []any {
	return []any{&w.Rev, &w.sos, &w.Battery, &w.BatteryFine, &w.allWidened}
}

// rest returns the remaining queries. They follow that of watchColumns, so they are at least as new as the revision.
func (w *watchlistRead) rest(user presence.UserID) []Query {
	return []Query{
		collect(&w.fences, func(f *storedFence) []any {
			return []any{&f.ID, &f.At.Lat, &f.At.Lng, &f.Radius, &f.Rev, &f.Side, &f.TS, &f.shares, &f.Pending, &f.Due, &f.SavedDue}
		}, "SELECT id, lat, lng, radius, rev, side, "+greatest("ts", "seen")+", "+storedShares+", CASE WHEN "+stillPending+" THEN pending ELSE 0 END, due, due "+
			"FROM geofence WHERE user = ? ORDER BY id", int64(user)),
		collect(&w.Near, func(n *model.NearWatch) []any { return []any{&n.Friend, &n.Near} },
			"SELECT friend, is_near = 1 FROM alert_choice WHERE user = ? AND near = 1 ORDER BY friend", int64(user)),
	}
}

func (w *watchlistRead) addFriend(f *friend) {
	w.addWidening(f.exactSince())
	w.Hides = w.Hides || f.Mine.Mode != presence.Exact || f.Mine.Until != 0
}

func (w *watchlistRead) addWidening(rev uint64) {
	w.widened = max(w.widened, rev)
	if rev <= revision.Floor(w.AsOf) {
		w.widenedByFloor = max(w.widenedByFloor, rev)
	}
}

func (w *watchlistRead) result() *model.Watchlist {
	if requested, device, on := strings.Cut(w.sos, " "); on {
		at, _ := strconv.ParseInt(requested, 10, 64) // the column is an integer
		w.SOS, w.SOSDevice, w.SOSRequested = true, model.DeviceID(device), presence.Millis(at)
	}
	w.addWidening(w.allWidened)
	w.Widened, w.Hides = revision.Shares(w.widened, 0, w.AsOf), w.Hides && w.SOS
	for _, f := range w.fences { // they were read after AsOf
		f.Shares = revision.Shares(min(f.shares, w.AsOf), w.widenedByFloor, w.AsOf)
		f.Saved = f.Shares
		w.Fences = append(w.Fences, f.Fence)
	}
	return &w.Watchlist
}

// Watchlist implements store.Alerts.
func (db *DB) Watchlist(ctx context.Context, user presence.UserID) (*model.Watchlist, error) {
	var w watchlistRead
	var friends string
	var exists bool
	list := ownFriendships
	if db.dialect.FriendLists {
		list = storedFriends
	}
	first := Query{"SELECT " + watchColumns + ", (" + selectRev + "), " + list + " FROM user WHERE id = ?1", []any{int64(user)}, func(row Row) error {
		exists = true
		return row.Scan(append(w.fields(), &w.AsOf, &friends)...)
	}}
	err := db.readBatch(ctx, append([]Query{first}, w.rest(user)...)...)
	if err == nil && !exists {
		err = store.ErrNotFound
	}
	if err == nil {
		err = scanFriends(friends, w.addFriend)
	}
	if err != nil {
		return nil, err
	}
	return w.result(), nil
}

// changeWatchlist has a user's actor read its list again.
func changeWatchlist(ctx context.Context, tx Tx, user presence.UserID) (rev uint64, err error) {
	if rev, err = nextRev(ctx, tx); err != nil {
		return 0, err
	}
	_, err = tx.ExecContext(ctx, "UPDATE user SET alerts_rev = ? WHERE id = ?", int64(rev), int64(user))
	logChange(tx, store.Change{Watchlist: user})
	return rev, err
}
