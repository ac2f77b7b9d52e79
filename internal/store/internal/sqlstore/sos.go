package sqlstore

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// sosRow is a row of the table sos.
type sosRow struct {
	since, pressed             presence.Millis
	fix, cell, viewers, seenBy string
}

// keepsPosition is stored for a friend from whom the sender hides, and who still has the position from
// before the hide. Release 0.12 reads it as a share that has changed.
const keepsPosition = withoutPosition + 1

// hasPosition reports whether a friend who is stored with this mode may have a position of the SOS.
func hasPosition(told presence.Mode) bool {
	return told == presence.Exact || told == presence.Area || told == keepsPosition
}

// told returns the friends who know of the SOS, with their share when it was last spread, withoutPosition or keepsPosition.
func (s *sosRow) told() (modes map[presence.UserID]presence.Mode) {
	_ = json.Unmarshal([]byte(s.viewers), &modes) // a new SOS has none
	return modes
}

// wasTold reports whether told has a friend. Each friend may ask, so it does not decode thousands of others.
func (s *sosRow) wasTold(friend presence.UserID) bool {
	return strings.Contains(s.viewers, `"`+strconv.FormatUint(uint64(friend), 10)+`":`)
}

// alert returns the SOS as a friend with a mode may see it.
func (s *sosRow) alert(user presence.PublicID, mode presence.Mode) *model.Alert {
	a := &model.Alert{Kind: model.SOSAlert, User: user, On: true, TS: s.since, Since: s.since, Pressed: s.pressed, Precision: mode}
	locate(a, s.storedFor(mode, user))
	return a
}

func locate(a *model.Alert, p *presence.Position) {
	if p != nil {
		if a.Located, a.At, a.TS = true, p.At, p.TS; p.Accuracy > 0 {
			a.Accuracy = p.Accuracy
		}
	}
}

// withLastKnown gives an SOS without a position the last one that its sender has shared with the viewer.
func withLastKnown(a model.Alert, last *presence.Position) *model.Alert {
	if last != nil {
		locate(&a, last)
		a.Precision = last.Precision
	}
	return &a
}

func (tx *alertTx) readSOS(user presence.UserID) (s sosRow, err error) {
	err = tx.QueryRowContext(tx.ctx, "SELECT since, pressed, fix, cell, viewers, seen_by FROM sos WHERE user = ?", int64(user)).
		Scan(&s.since, &s.pressed, &s.fix, &s.cell, &s.viewers, &s.seenBy)
	return s, found(err)
}

// SetSOS implements store.Alerts.
func (db *DB) SetSOS(ctx context.Context, o *model.Observation, rules store.AlertRules) (friends int, err error) {
	call := *o
	call.Kind, o = model.SOSAlert, &call
	c := choice{caller: ctx, user: o.User, topic: sosTopic, protective: o.On}
	ahead, err := db.readAhead(ctx, o)
	if err != nil {
		return 0, err
	}
	users := []presence.UserID{o.User}
	if v := ahead[o]; v != nil {
		users = append(users, v.ids(func(*friend) bool { return true })...)
	}
	err = db.submit(c.context(), alerting(ofUsers(users...), rules, []*model.Observation{o}, ahead, func(tx *alertTx) error {
		a, err := tx.audience(o)
		if err != nil {
			return err
		}
		friends = len(a.ids(func(f *friend) bool { return !a.restricted[f.Friend].suspended && getsSOS(f.Mine, tx.Now) }))
		was, err := tx.readSOS(o.User)
		on := err == nil
		if !on && !errors.Is(err, store.ErrNotFound) {
			return err
		}
		c.idle = !on && !o.On
		switch err := c.decide(tx.ctx, tx.loggedTx); {
		case errors.Is(err, fence.ErrRepeated):
			return nil
		case err != nil:
			return err
		}
		pressed := tx.Now - presence.Millis(fence.ChoiceOf(ctx).Age.Milliseconds())
		switch {
		case on && o.On && pressed-max(was.since, was.pressed) < model.SOSRepeat:
			if err := tx.spreadSOS(&a, o, was, false); err != nil {
				return err
			}
			return tx.noteSender(o)
		case on && o.On:
			err = tx.spreadSOS(&a, o, was, true)
		case on:
			err = tx.endSOS(&a, o.User, was)
		case o.On:
			err = tx.spreadSOS(&a, o, sosRow{since: max(pressed, 1)}, false)
		default:
			friends = 0 // there is nothing to end
			return nil
		}
		if err == nil {
			err = tx.noteSender(o)
		}
		if err != nil {
			return err
		}
		return tx.publish(&model.Alert{Kind: model.SOSAlert, User: a.public, On: o.On, TS: tx.Now}, o.User, a.rev)
	}))
	return friends, err
}

// noteSender stores the device that has started or repeated an SOS. The user's actor learns it
// from the watchlist, on whichever node it runs now or starts later.
func (tx *alertTx) noteSender(o *model.Observation) error {
	if o.On {
		const update = "UPDATE sos SET device = ?2, requested = ?3 WHERE user = ?1"
		if _, err := tx.ExecContext(tx.ctx, update, int64(o.User), string(o.Device), int64(tx.Now)); err != nil {
			return err
		}
	}
	_, err := changeWatchlist(tx.ctx, tx.loggedTx, o.User)
	return err
}

func (tx *alertTx) moveSOS(o *model.Observation) error {
	was, err := tx.readSOS(o.User)
	if err != nil {
		return err
	}
	a, err := tx.audience(o)
	if err != nil || a.suspended {
		return err
	}
	return tx.spreadSOS(&a, o, was, false)
}

// later returns the encoding of p, unless that is nil or older than the stored position. Observations
// of two nodes can arrive in any order, and friends must not be sent back.
func later(stored string, p *presence.Position) string {
	was := decodeFix(stored, "")
	if p == nil || was != nil && p.TS < was.TS {
		return stored
	}
	// History adds nothing to a position that is stored already, and its mark would take it from some friends.
	if readAgain := was != nil && p.State == presence.Offline && p.TS == was.TS && p.At == was.At; readAgain {
		return stored
	}
	return encodeFix(p)
}

// movedBy returns the row with those positions of o that are not older than its own.
func (s sosRow) movedBy(o *model.Observation) sosRow {
	is := s
	is.fix, is.cell = s.fixAfter(o), later(s.cell, o.Cell)
	if o.Fix == nil {
		return is
	}
	// The times of cells are rounded, so the cell of the later fix wins a tie. A session that is restored
	// from history may give the stored fix an earlier time, and its cell is no older for that.
	newest := decodeFix(is.fix, "")
	if outdated := newest.TS > o.Fix.TS && newest.At != o.Fix.At; outdated {
		is.cell = later(is.cell, decodeFix(s.cell, ""))
	}
	// After a restart, the repair job and the restored session read the same fix back, in any order.
	// If only one cell is coarse, it is that of the session, which friends also have on their maps.
	if s.hasFixAt(o.Fix.At) && differInCoarseness(decodeFix(s.cell, ""), o.Cell) {
		if o.Cell.Coarse() {
			is.cell = encodeFix(o.Cell)
		} else {
			is.cell = s.cell
		}
	}
	return is
}

func (s *sosRow) hasFixAt(at geo.Point) bool {
	fix := decodeFix(s.fix, "")
	return fix != nil && fix.At == at
}

// differInCoarseness reports whether exactly one of two cells from history with the same time is coarse.
func differInCoarseness(a, b *presence.Position) bool {
	fromHistory := a != nil && b != nil && a.State == presence.Offline && b.State == presence.Offline
	return fromHistory && a.TS == b.TS && a.Coarse() != b.Coarse()
}

// spreadSOS stores an SOS with the positions of o. It tells the friends whose share or position
// of it has changed, so `area` friends do not hear of single fixes. again notifies all anew.
func (tx *alertTx) spreadSOS(a *audience, o *model.Observation, was sosRow, again bool) error {
	is := was.movedBy(o)
	if again {
		is.pressed, is.seenBy = tx.Now, ""
	}
	seen, waited := decodeFix(was.fix, a.public), was.waiting()
	moved := [...]bool{presence.Exact: is.shownFix() != was.shownFix(), presence.Area: is.cell != was.cell}
	var lifts []model.Lift
	mayWithhold := is.mayWithhold()
	if mayWithhold {
		if err := readAll(tx.ctx, tx.Tx, readLifts(o.User, &lifts)); err != nil {
			return err
		}
	}
	var to, withheld [presence.None][]presence.UserID
	var notified, unlocated, narrowed, narrowedFromWaiting []presence.UserID
	// No area is stored while nobody has one. A friend who has seen the stored fix learns nothing from
	// its cell, whereas the last known position could take the SOS back.
	fixGivesArea := is.cell == "" && seen != nil && !was.fromHistory()
	before, told := was.told(), map[presence.UserID]presence.Mode{}
	// Former friends stay listed. Otherwise one who returns would learn whether the position has changed meanwhile.
	for id := range before {
		told[id] = presence.None
	}
	for i := range a.friends {
		id, mode := a.friends[i].Friend, sosMode(a.all, a.friends[i].Mine, tx.Now)
		last, knew := before[id]
		if knew || mode != presence.None {
			told[id] = mode
		}
		if mode == presence.None {
			switch {
			case !knew || !hasPosition(last):
			case o.Withdraws:
				unlocated = append(unlocated, id)
			default: // a frame would reveal the hide before its grace period has ended
				told[id] = keepsPosition
			}
			continue
		}
		if !knew || again {
			notified = append(notified, id)
		}
		if mode == withoutPosition {
			if upToDate := knew && last == withoutPosition; !upToDate || again || o.Repeat {
				unlocated = append(unlocated, id)
			}
			continue
		}
		isNews := moved[mode] && !waited.has(id, is.storedFor(mode, ""))
		if !knew || again || last != mode || isNews || o.Repeat {
			sawFix := knew && last == presence.Exact
			switch {
			case mayWithhold && is.withholds(sosViewer{id, a.all, a.friends[i].Mine}, lifts, tx.Now):
				withheld[mode] = append(withheld[mode], id)
			case mode == presence.Area && sawFix && fixGivesArea && slices.Contains(waited.Told, id):
				narrowedFromWaiting = append(narrowedFromWaiting, id)
			case mode == presence.Area && sawFix && fixGivesArea:
				narrowed = append(narrowed, id)
			default:
				to[mode] = append(to[mode], id)
			}
		}
	}
	is.noteToldOfWaiting(withheld[presence.Exact])
	viewers, _ := json.Marshal(told) // cannot fail on integers
	if is.viewers = string(viewers); is == was && !o.Repeat {
		return nil
	}
	for mode, ids := range to {
		if err := tx.tellSOS(a, o.User, is.alert(a.public, presence.Mode(mode)), ids); err != nil {
			return err
		}
		if err := tx.tellSOS(a, o.User, is.withheld().alert(a.public, presence.Mode(mode)), withheld[mode]); err != nil {
			return err
		}
	}
	tx.tell(is.unlocatedAlert(a.public), unlocated)
	tx.tellAreaOf(seen, is.alert(a.public, presence.Area), narrowed)
	tx.tellAreaOf(waited.position(), is.alert(a.public, presence.Area), narrowedFromWaiting)
	if was.viewers == "" || moved[presence.Exact] || again {
		if err := tx.tellSender(store.UserRef{ID: o.User, Public: a.public}, &is); err != nil {
			return err
		}
	}
	if _, err := tx.ExecContext(tx.ctx, `INSERT INTO sos (user, since, fix, cell, viewers, pressed, seen_by) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
		ON CONFLICT (user) DO UPDATE SET fix = ?3, cell = ?4, viewers = ?5, pressed = ?6, seen_by = ?7`,
		int64(o.User), int64(is.since), is.fix, is.cell, is.viewers, int64(is.pressed), is.seenBy); err != nil {
		return err
	}
	return tx.notify(&model.Alert{Kind: model.SOSAlert, User: a.public, On: true, TS: max(is.since, is.pressed)}, o.User, notified)
}

// tellAreaOf sends alert with the cell of a fix to friends who have seen that fix.
func (tx *alertTx) tellAreaOf(fix *presence.Position, alert *model.Alert, to []presence.UserID) {
	if len(to) > 0 {
		locate(alert, fix.AsArea())
		tx.tell(alert, to)
	}
}

// tellSOS sends alert to some friends of the sender.
func (tx *alertTx) tellSOS(a *audience, sender presence.UserID, alert *model.Alert, to []presence.UserID) error {
	if alert.Located || len(to) == 0 {
		tx.tell(alert, to)
		return nil
	}
	var stored []knownRow
	if err := readAll(tx.ctx, tx.Tx, collect(&stored, (*knownRow).fields, selectKnown+"k.user = ? ORDER BY k.viewer", int64(sender))); err != nil {
		return err
	}
	var rest []presence.UserID
	for _, viewer := range to {
		i, _ := indexOf(a.friends, viewer)
		f := &a.friends[i]
		if last := rowFor(stored, viewer).position(a.public, f.began, f.Mine, f.mine.area, tx.Now); last != nil {
			tx.tell(withLastKnown(*alert, last), []presence.UserID{viewer})
		} else {
			rest = append(rest, viewer)
		}
	}
	tx.tell(alert, rest)
	return nil
}

// endSOS also tells friends who were told of the SOS before the user began to hide from them.
func (tx *alertTx) endSOS(a *audience, user presence.UserID, was sosRow) error {
	if _, err := tx.ExecContext(tx.ctx, "DELETE FROM sos WHERE user = ?", int64(user)); err != nil {
		return err
	}
	alert := &model.Alert{Kind: model.SOSAlert, User: a.public, TS: tx.Now}
	told := was.told()
	to := a.ids(func(f *friend) bool {
		_, knew := told[f.Friend]
		return knew || getsSOS(f.Mine, tx.Now)
	})
	tx.tell(alert, append(to, user))
	return tx.notify(alert, user, to)
}

// friendsInSOS returns the query for the friends of user ?1 who have an active SOS.
func (db *DB) friendsInSOS() string {
	if db.dialect.FriendLists {
		return "SELECT caller FROM sos_friend WHERE user = ?1"
	}
	// Here sos_friend is a view, which reads a page for every active SOS of the installation.
	return "SELECT c.user FROM friendship o CROSS JOIN sos c ON c.user = o.friend WHERE o.user = ?1 AND EXISTS (SELECT 1 FROM sos)"
}

// ActiveSOS implements store.Alerts.
func (db *DB) ActiveSOS(ctx context.Context, viewer presence.UserID, now presence.Millis) (active []model.Alert, err error) {
	type row struct {
		sosRow
		user        store.UserRef
		all, theirs model.Share
	}
	rows, err := lookUp(ctx, db, func(r *row) []any {
		return []any{
			&r.user.ID, &r.user.Public, &r.since, &r.pressed, &r.fix, &r.cell, &r.seenBy,
			&r.all.Mode, &r.all.Until, &r.all.Then, &r.theirs.Mode, &r.theirs.Until, &r.theirs.Then,
		}
	}, `SELECT u.id, u.public, s.since, s.pressed, s.fix, s.cell, s.seen_by, u.mode, u.until, u.then_mode,
			coalesce(f.their_mode, 0), coalesce(f.their_until, 0), coalesce(f.their_then, 0)
		FROM sos s JOIN user u ON u.id = s.user LEFT JOIN friendship f ON f.user = ?1 AND f.friend = s.user
		WHERE u.suspended = 0 AND s.user `+db.among(db.friendsInSOS()+" UNION ALL SELECT ?1")+`
			AND (s.user = ?1 OR f.user IS NOT NULL) ORDER BY s.since, u.id`, int64(viewer))
	for i := range rows {
		r, mode := &rows[i], presence.Exact
		if r.user.ID != viewer {
			mode = sosMode(r.all, r.theirs, now)
		}
		switch mode {
		case presence.None:
			continue
		case withoutPosition:
			active = append(active, *r.unlocatedAlert(r.user.Public))
			continue
		}
		if r.user.ID != viewer && r.mayWithhold() {
			var lifts []model.Lift
			if err := db.readBatch(ctx, readLifts(r.user.ID, &lifts)); err != nil {
				return nil, err
			}
			if r.withholds(sosViewer{viewer, r.all, r.theirs}, lifts, now) {
				r.sosRow = *r.withheld()
			}
		}
		a := r.alert(r.user.Public, mode)
		switch own := r.user.ID == viewer; {
		case own && r.seenBy != "":
			err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) (err error) {
				a.SeenBy, err = db.seenNames(ctx, tx, viewer, r.seenBy)
				return err
			})
		case !own && !a.Located:
			var last []model.Sighting
			if last, err = db.lastKnown(ctx, viewer, 0, now, r.user.ID); len(last) > 0 && !isWithheldSighting(last[0]) {
				a = withLastKnown(*a, last[0].Position)
			}
		}
		if err != nil {
			return nil, err
		}
		active = append(active, *a)
	}
	return active, err
}

// SOSAudience implements store.Alerts.
func (db *DB) SOSAudience(ctx context.Context) (users []presence.UserID, err error) {
	err = db.readBatch(ctx, collect(&users, idField, "SELECT user FROM sos UNION SELECT user FROM sos_friend ORDER BY 1"))
	return users, err
}

// SOSSenders returns the users whose SOS is on.
func (db *DB) SOSSenders(ctx context.Context) (users []presence.UserID, err error) {
	err = db.readBatch(ctx, collect(&users, idField, "SELECT user FROM sos"))
	return users, err
}

func idField(id *presence.UserID) []any { return []any{id} }

// withoutIdleSOS removes the SOS observations of users who have none. Every change of a share
// causes one, and most need no lock. Of those for a user's new friends, the first tells all of them.
func (db *DB) withoutIdleSOS(ctx context.Context, all []*model.Observation) ([]*model.Observation, error) {
	var ids batch
	for _, o := range all {
		if o.Kind == model.SOSAlert {
			ids.add(int64(o.User))
		}
	}
	if len(ids) == 0 {
		return all, nil
	}
	var active []presence.UserID
	err := db.readBatch(ctx, collect(&active, idField, db.withBatch("id")+"SELECT user FROM sos WHERE user "+db.among("SELECT id FROM batch"), ids.json()))
	befriended := map[presence.UserID]bool{}
	return slices.DeleteFunc(slices.Clone(all), func(o *model.Observation) bool {
		switch {
		case o.Kind != model.SOSAlert:
			return false
		case !slices.Contains(active, o.User):
			return true
		case o.Friend == 0:
			return false
		}
		repeated := befriended[o.User]
		befriended[o.User] = true
		return repeated
	}), err
}
