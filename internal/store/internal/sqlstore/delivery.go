package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Before each attempt, on every channel, the store checks that the consent from which a notification
// came has stood since it was queued. See docs/design/delivery.md#queued-notifications.

// delivery is a queued notification that is about to be tried.
type delivery struct {
	message          *store.PushMessage // checkDeliveries sets its Alert, UserName and Withheld
	about, recipient presence.UserID
	queued           presence.Millis
	body             string
}

// standing is the present state between the user of a notification and its recipient.
type standing struct {
	name     string
	view     visibility.Pair
	exactRev uint64 // the revision that last replaced a narrower or a timed share
	began    uint64 // of the friendship, or of a match's share

	// When each kind of restriction last ended.
	hideEnded, areaEnded, blockEnded presence.Millis

	placeExists    bool
	placeRev       uint64
	placeCreated   presence.Millis
	historyCleared presence.Millis // arrivals before this time have been deleted

	requested bool // the user's friend request is open
	conversed bool // both users still have the greeting, and the recipient has not silenced it by an opt-out
	accepted  bool // that greeting
}

// checkDeliveries completes the messages of a batch, with one query.
func (db *DB) checkDeliveries(ctx context.Context, tx Tx, all []delivery, now presence.Millis) error {
	if len(all) == 0 {
		return nil
	}
	var rows batch
	stored := make([]storedAlert, len(all))
	for i, d := range all {
		var err error
		stored[i], err = decodeStored(d.body)
		d.message.Alert, d.message.Withheld = stored[i].alert(), true
		// A damaged notification stays withheld, so that it cannot stop a queue. So does one of an erased user.
		if err == nil && !stored[i].Ended {
			rows.add(i, int64(d.about), int64(d.recipient), string(stored[i].Place))
		}
	}
	return readAll(ctx, tx, Query{db.withBatch("i", "sender", "viewer", "item TEXT") + db.selectStandings(), []any{rows.json()}, func(row Row) error {
		var i int
		var c standing
		if err := row.Scan(append([]any{&i}, c.fields()...)...); err != nil {
			return err
		}
		d := &all[i] // the clock of the node that has queued it may be ahead
		d.message.UserName, d.message.Withheld = c.name, !c.allows(d, &stored[i], max(now, d.queued))
		return nil
	}})
}

// selectStandings reads a standing for each row of batch. Its item is the id of a place or a greeting.
func (db *DB) selectStandings() string {
	return `SELECT i, u.name, u.suspended <> 0 OR v.suspended <> 0, f.user IS NULL,
		(SELECT 1 FROM blocked WHERE user = sender AND other = viewer) IS NOT NULL,
		(SELECT 1 FROM blocked WHERE user = viewer AND other = sender) IS NOT NULL,
		u.mode, u.until, u.then_mode, coalesce(f.mode, 0), coalesce(f.until, 0), coalesce(f.then_mode, 0),
		v.mode, v.until, v.then_mode, coalesce(f.their_mode, 0), coalesce(f.their_until, 0), coalesce(f.their_then, 0),
		` + greatest("u.exact_rev", "coalesce(f.exact_rev, 0)") + `,
		coalesce((SELECT coalesce(began, rev) FROM friendship WHERE user = viewer AND friend = sender), 0),
		` + lastLift("'none'") + `, ` + lastLift("'area'") + `, ` + lastLift("'block', 'passive'") + `,
		g.user IS NOT NULL, coalesce(g.rev, 0), coalesce(g.created, 0), coalesce((SELECT cleared FROM arrival_setting WHERE user = sender), 0),
		coalesce((SELECT stranger = 0 FROM request WHERE asker = sender AND asked = viewer), false),
		coalesce(c.user = viewer AND c.other = sender AND c.listed = 1 AND c.muted = 0 AND ` + twinOf + ` IS NOT NULL, false), coalesce(c.accepted, 0) = 1
	FROM batch` + db.lookedUp("user", "u", "u.id = sender") + db.lookedUp("user", "v", "v.id = viewer") +
		db.lookedUpIfAny("friendship", "f", "f.user = sender AND f.friend = viewer") +
		db.lookedUpIfAny("geofence", "g", "g.user = sender AND g.id = item") +
		db.lookedUpIfAny("conversation", "c", "c.id = item")
}

// lookedUpIfAny is lookedUp as an outer join.
func (db *DB) lookedUpIfAny(table, alias, condition string) string {
	if db.dialect.Lateral {
		return fmt.Sprintf(" LEFT JOIN LATERAL (SELECT * FROM %s %s WHERE %s OFFSET 0) %[2]s ON true", table, alias, condition)
	}
	return fmt.Sprintf(" LEFT JOIN %s %s ON %s", table, alias, condition)
}

// lastLift is the time of the sender's latest lift with one of some keys, toward everyone or the viewer.
func lastLift(keys string) string {
	return fmt.Sprintf(`coalesce((SELECT max(made) / 1000 FROM choice
		WHERE user = sender AND subject IN ('lift 0 0', 'lift ' || viewer || ' 0') AND key IN (%s)), 0)`, keys)
}

func (c *standing) fields() []any {
	user, viewer := &c.view.User, &c.view.Viewer
	return []any{
		&c.name, &c.view.Suspended, &c.view.NotFriends, &c.view.Blocks, &c.view.BlockedBy,
		&user.All.Mode, &user.All.Until, &user.All.Then, &user.One.Mode, &user.One.Until, &user.One.Then,
		&viewer.All.Mode, &viewer.All.Until, &viewer.All.Then, &viewer.One.Mode, &viewer.One.Until, &viewer.One.Then,
		&c.exactRev, &c.began, &c.hideEnded, &c.areaEnded, &c.blockEnded,
		&c.placeExists, &c.placeRev, &c.placeCreated, &c.historyCleared, &c.requested, &c.conversed, &c.accepted,
	}
}

// allows reports whether the recipient may still have a notification.
func (c *standing) allows(d *delivery, a *storedAlert, now presence.Millis) bool {
	if d.about == d.recipient {
		return !c.view.Suspended
	}
	switch a.Kind {
	case model.SOSAlert, model.SilentAlert: // they have no position, and their absence would reveal a hide
		return inContact(c.view, now)
	case notify.RequestAlert:
		return c.requested && inContact(asStrangers(c.view), now)
	case notify.GreetingAlert:
		return c.allowsGreeting(d.queued, now)
	case model.NearAlert:
		return c.modeSince(d.queued, a.basis, now) != presence.None
	case model.PlaceAlert:
		return c.exactSince(d.queued, a.basis, now) && c.keepsCrossing(d.queued, a)
	}
	return c.exactSince(d.queued, a.basis, now)
}

// inContact reports whether no suspension, block or missing friendship stands between the users of a view.
func inContact(view visibility.Pair, now presence.Millis) bool {
	view.User, view.Viewer = visibility.Shares{}, visibility.Shares{}
	return view.Mode(now) != presence.None
}

// asStrangers returns a view that needs no friendship.
func asStrangers(view visibility.Pair) visibility.Pair {
	view.NotFriends = false
	return view
}

func (c *standing) allowsGreeting(queued, now presence.Millis) bool {
	// A block by name does not close a greeting that the user cannot attribute.
	if blockedSince := c.blockEnded > queued; blockedSince || !c.conversed {
		return false
	}
	if c.accepted {
		return inContact(c.view, now)
	}
	return inContact(asStrangers(c.view), now)
}

// modeSince returns the least that the recipient has been allowed to see since a notification was queued.
func (c *standing) modeSince(queued presence.Millis, b basis, now presence.Millis) presence.Mode {
	if b.precedes(c.began) {
		return presence.None
	}
	view := c.view
	view.Mutual = b.Mutual
	// The times of lifts come from several clocks, so they count only if the revisions cannot rule them out.
	if unknown := b.Rev == 0; unknown || b.precedes(c.exactRev) {
		view.Limits = []model.Share{endedAt(presence.None, max(c.hideEnded, c.blockEnded)), endedAt(presence.Area, c.areaEnded)}
	}
	return view.ModeOf(queued, now)
}

// endedAt returns a past restriction in the form of visibility.Pair.Limits. The time 0 stands for none.
func endedAt(mode presence.Mode, end presence.Millis) model.Share {
	if end == 0 {
		return model.Share{}
	}
	return model.Share{Mode: mode, Until: end}
}

// exactSince continues the rule of witnesses until now.
func (c *standing) exactSince(queued presence.Millis, b basis, now presence.Millis) bool {
	return c.modeSince(queued, b, now) == presence.Exact && exact(c.view, now) && !b.precedes(c.exactRev)
}

// keepsCrossing reports whether the user has deleted neither the place of a crossing nor the history of its time.
func (c *standing) keepsCrossing(queued presence.Millis, a *storedAlert) bool {
	replaced := a.precedes(c.placeRev)
	if a.Rev == 0 {
		replaced = c.placeCreated > queued
	}
	cleared := c.historyCleared > min(a.TS, queued) // a phone's clock may be ahead
	return c.placeExists && !replaced && !cleared
}
