package sqlite

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// reapplier applies the restrictions of a replaced database to the copy of a backup. It uses
// the store's own operations where a change affects several tables.
type reapplier struct {
	ctx     context.Context
	db      *DB
	now     presence.Millis
	byHash  map[string]presence.UserID // the copy's users by the SHA-256 of their public id; loaded on demand
	erased  []presence.UserID
	applied []Restriction

	expected map[subscription]bool
}

// difference is a row of a step's query.
type difference []any

func (d difference) int(i int) int64            { n, _ := d[i].(int64); return n }
func (d difference) text(i int) string          { s, _ := d[i].(string); return s }
func (d difference) user(i int) presence.UserID { return presence.UserID(d.int(i)) }
func (d difference) room(i int) presence.RoomID { return presence.RoomID(d.text(i)) }

func (d difference) share(i int) model.Share {
	return model.Share{Mode: presence.Mode(d.int(i)), Until: presence.Millis(d.int(i + 1)), Then: presence.Mode(d.int(i + 2))}
}

// step finds one kind of difference and applies each. In query, :now is the time, and :user
// and the like are the horizon. apply returns errUnchanged if the copy already has the restriction.
type step struct {
	kind  string // for the report; "" = not reported
	query string
	apply func(difference) error
}

var errUnchanged = errors.New("unchanged")

func (r *reapplier) run(conn *sql.Conn, known horizon) error {
	if err := createViews(r.ctx, conn); err != nil {
		return err
	}
	r.byHash = nil
	bounds := []string{":now", fmt.Sprint(int64(r.now))}
	for _, name := range []string{"rev", "user", "request", "room", "invite", "key"} {
		bounds = append(bounds, ":"+name, fmt.Sprint(known[name]))
	}
	_, unsure := known[unverified]
	for _, s := range slices.Concat(r.userSteps(), r.optInSteps(), r.poolSteps(), r.lockoutSteps(), r.pairSteps(), r.greetingSteps(), r.roomSteps(), r.choiceSteps(), r.deletionSteps(), r.subscriptionSteps(unsure), r.tenureSteps()) {
		var found []difference
		if err := sqlstore.ScanAll(r.ctx, conn, func(rows *sql.Rows) error {
			columns, err := rows.Columns()
			d, targets := make(difference, len(columns)), make([]any, len(columns))
			for i := range d {
				targets[i] = &d[i]
			}
			found = append(found, d)
			return errors.Join(err, rows.Scan(targets...))
		}, strings.NewReplacer(bounds...).Replace(s.query)); err != nil {
			return fmt.Errorf("%s: %w", s.kind, err)
		}
		for _, d := range found {
			switch err := s.apply(d); {
			case errors.Is(err, errUnchanged):
			case err != nil:
				return fmt.Errorf("%s: %w", s.kind, err)
			case s.kind != "":
				r.count(s.kind)
			}
		}
	}
	return nil
}

func (r *reapplier) count(kind string) {
	i := slices.IndexFunc(r.applied, func(a Restriction) bool { return a.Kind == kind })
	if i < 0 {
		i, r.applied = len(r.applied), append(r.applied, Restriction{Kind: kind})
	}
	r.applied[i].Count++
}

// exec returns an apply that runs a statement with a difference as its arguments.
func (r *reapplier) exec(statement string) func(difference) error {
	return func(d difference) error {
		return r.db.change(r.ctx, func(ctx context.Context, tx *sql.Tx) error {
			n, err := sqlstore.Affected(ctx, tx, statement, d...)
			if err == nil && n == 0 {
				return errUnchanged
			}
			return err
		})
	}
}

func errorOf[T any](_ T, err error) error { return err }

// tenureSteps keep the tenures of durable actors from being issued twice. Other systems may have
// seen those of the replaced database.
func (r *reapplier) tenureSteps() []step {
	return []step{{
		"", "SELECT value FROM old_counter WHERE name = 'tenure'",
		r.exec("INSERT INTO counter (name, value) VALUES ('tenure', ?) ON CONFLICT (name) DO UPDATE SET value = max(value, excluded.value)"),
	}}
}

func (r *reapplier) userSteps() []step {
	return []step{{
		// A user who was created again under the same public id has another row id.
		"users erased", `SELECT id FROM main.user u WHERE id <= :user
			AND NOT EXISTS (SELECT 1 FROM old_user o WHERE (o.id, o.public) = (u.id, u.public))`,
		func(d difference) error {
			r.erased = append(r.erased, d.user(0))
			// The next step has the time. That of the restore would end the tokens of a later account.
			undated := job.WithClock(r.ctx, func() time.Time { return time.UnixMilli(0) })
			return errorOf(r.db.Erase(undated, d.user(0)))
		},
	}, {
		"", "SELECT former, not_before FROM old_erased_id EXCEPT SELECT former, not_before FROM main.erased_id", r.exec(sqlstore.RecordErasedID),
	}, {
		"newer users kept for their restrictions", `SELECT public, created FROM old_user o WHERE public NOT IN (SELECT public FROM main.user) AND (
			mode <> 0 OR until <> 0 OR suspended <> 0 OR not_before <> 0 AND lockouts <> 0
			OR id IN (SELECT user FROM old_blocked UNION SELECT user FROM old_kept UNION SELECT user FROM old_barred)
			OR id IN (SELECT user FROM old_removal UNION SELECT other FROM old_removal)
			OR EXISTS (SELECT 1 FROM old_friendship f WHERE f.user = o.id AND (f.mode <> 0 OR f.until <> 0))) ORDER BY id`,
		func(d difference) error {
			_, _, err := r.db.Ensure(r.ctx, presence.PublicID(d.text(0)), presence.Millis(d.int(1)))
			if errors.Is(err, presence.ErrPublicID) { // reserved ids cannot be created, here or later
				return errUnchanged
			}
			return err
		},
	}, {
		// The backup's positions may be from friendships that have ended and begun again since.
		"", "SELECT DISTINCT user FROM main.last_known", r.exec("DELETE FROM last_known WHERE user = ?"),
	}, {
		"keys revoked", `SELECT user, device FROM main.device_key k WHERE user <= :user AND created <= :key
			AND NOT EXISTS (SELECT 1 FROM old_device_key WHERE hash = k.hash)`,
		func(d difference) error { return r.db.RevokeKey(r.ctx, d.user(0), model.DeviceID(d.text(1))) },
	}, {
		"sign-in invites used or cancelled", `SELECT hash FROM main.sign_in s WHERE user <= :user AND expires > :now
			AND NOT EXISTS (SELECT 1 FROM old_sign_in WHERE hash = s.hash)`,
		r.exec("DELETE FROM sign_in WHERE hash = ?"),
	}, {
		// An account that was claimed after the backup has neither key nor invite now, and must not be erased.
		"", `SELECT n.user FROM main.unclaimed n JOIN same_user u ON u.id = n.user WHERE NOT EXISTS (SELECT 1 FROM old_unclaimed WHERE user = u.old_id)`,
		r.exec("DELETE FROM unclaimed WHERE user = ?"),
	}, {
		"shares reduced", `SELECT u.id, u.mode, u.until, u.then_mode, o.mode, o.until, o.then_mode
			FROM main.user u JOIN old_user o USING (public) WHERE o.mode <> 0 OR o.until <> 0`,
		func(d difference) error {
			s, changed := tighten(d.share(1), d.share(4), r.now)
			if !changed {
				return errUnchanged
			}
			return errorOf(r.db.SetAll(r.ctx, d.user(0), s.Mode, s.Until, &s.Then))
		},
	}, {
		// A database without the table has never known a place, so it has deleted none.
		"places deleted", `SELECT g.user, g.id FROM main.geofence g JOIN same_user u ON u.id = g.user WHERE g.user <= :user AND g.rev <= :rev
			AND EXISTS (SELECT 1 FROM pragma_table_info('geofence', 'old'))
			AND NOT EXISTS (SELECT 1 FROM old_geofence WHERE user = u.old_id AND id = g.id)`,
		r.exec("DELETE FROM geofence WHERE user = ? AND id = ?"),
	}, {
		"names removed", "SELECT u.id FROM main.user u JOIN old_user o USING (public, created) WHERE u.id <= :user AND u.name <> '' AND o.name = ''",
		func(d difference) error {
			return errorOf(r.db.SetCard(r.ctx, d.user(0), model.CardChange{Name: new(string)}))
		},
	}}
}

// Kinds of restrictions that older schemas cannot hold.
const usersSuspended, usersDisconnected = "users suspended", "users disconnected"

func (r *reapplier) lockoutSteps() []step {
	return []step{{
		usersSuspended, "SELECT u.id FROM main.user u JOIN old_user o USING (public) WHERE o.suspended > u.suspended",
		func(d difference) error { return errorOf(r.db.Suspend(r.ctx, d.user(0))) },
	}, {
		usersDisconnected, `SELECT u.id, o.not_before, iif(o.spared_for = o.not_before, o.spared, '')
			FROM main.user u JOIN old_user o USING (public) WHERE o.not_before > u.not_before`,
		func(d difference) error {
			var spare *store.Secret
			if hash, _ := hex.DecodeString(d.text(2)); len(hash) == sha256.Size {
				spare = (*store.Secret)(hash)
			}
			_, _, err := r.db.RevokeAll(r.ctx, d.user(0), presence.Millis(d.int(1)), spare)
			return err
		},
	}}
}

func (r *reapplier) pairSteps() []step {
	return []step{{
		// This step is first because reducing a share raises the friendship's rev.
		"friendships ended", `SELECT f.user, f.friend FROM main.friendship f JOIN same_user a ON a.id = f.user JOIN same_user b ON b.id = f.friend
			WHERE f.user < f.friend AND f.friend <= :user AND f.rev <= :rev
			AND NOT EXISTS (SELECT 1 FROM old_friendship WHERE user = a.old_id AND friend = b.old_id)`,
		func(d difference) error { return errorOf(r.db.Do(r.ctx, store.Separate, d.user(0), d.user(1), r.now)) },
	}, {
		// A trigger copies these rows to unfriending.
		"", "SELECT a.id, b.id, :now * 1000 FROM old_removal c JOIN same_user a ON a.old_id = c.user JOIN same_user b ON b.old_id = c.other",
		r.exec(`INSERT INTO choice (user, subject, key, protective, late, made, other) VALUES (?1, '` + sqlstore.RemovalSubject + `' || ?2, '', 1, 0, ?3, ?2)
			ON CONFLICT DO UPDATE SET made = max(made, ?3)`),
	}, {
		"shares reduced", `SELECT u.id, o.public, s.mode, s.until, s.then_mode
			FROM (SELECT * FROM old_friendship WHERE mode <> 0 OR until <> 0 UNION ALL SELECT * FROM old_kept) s
				JOIN same_user u ON u.old_id = s.user JOIN old_user o ON o.id = s.friend
			UNION ALL SELECT u.id, former, mode, until, then_mode FROM old_barred b JOIN same_user u ON u.old_id = b.user WHERE mode IS NOT NULL`,
		r.reduceShare,
	}, {
		"blocks", `SELECT u.id, o.public, b.stranger FROM old_blocked b JOIN same_user u ON u.old_id = b.user JOIN old_user o ON o.id = b.other
			UNION ALL SELECT u.id, former, stranger FROM old_barred b JOIN same_user u ON u.old_id = b.user WHERE mode IS NULL`,
		r.block,
	}, {
		"", "SELECT u.id, b.former, b.id, b.name, b.created, b.named FROM old_stranger_block b JOIN same_user u ON u.old_id = b.user",
		func(d difference) error {
			other, _, err := r.other(d[1])
			if err != nil {
				return err
			}
			return r.exec(`INSERT INTO stranger_block (user, former, id, name, created, named, other) VALUES (?, ?, ?, ?, ?, ?, ?)
				ON CONFLICT (user, id) DO UPDATE SET named = max(named, excluded.named)`)(append(d, int64(other)))
		},
	}, {
		"", `SELECT a.id, b.id, g.quiet FROM old_greeting g JOIN same_user a ON a.old_id = g.asker JOIN same_user b ON b.old_id = g.asked WHERE g.quiet > :now`,
		r.exec(`INSERT INTO greeting (asker, asked, quiet, expires) VALUES (?1, ?2, ?3, ?3)
			ON CONFLICT (asker, asked) DO UPDATE SET quiet = max(quiet, ?3), expires = max(expires, ?3)`),
	}, {
		"friend requests withdrawn or declined", `SELECT q.id FROM main.request q JOIN same_user a ON a.id = q.asker JOIN same_user b ON b.id = q.asked
			WHERE q.id <= :request AND NOT EXISTS (SELECT 1 FROM old_request WHERE asker = a.old_id AND asked = b.old_id)
			AND NOT EXISTS (SELECT 1 FROM old_friendship WHERE user = a.old_id AND friend = b.old_id)`,
		r.exec("DELETE FROM request WHERE id = ?"),
	}}
}

func (r *reapplier) roomSteps() []step {
	const stays = " FROM same_stay s JOIN old_stay o ON (o.room, o.user) = (s.old_room, s.old_user) WHERE s.until > :now AND "
	return []step{{
		"rooms closed", "SELECT public FROM main.room WHERE id <= :room AND until > :now AND id NOT IN (SELECT id FROM same_room)",
		func(d difference) error { return errorOf(r.db.CloseRoom(r.ctx, d.room(0), store.Operator, r.now)) },
	}, {
		"room members removed", `SELECT public, user FROM same_stay s WHERE since <= :rev AND until > :now
			AND NOT EXISTS (SELECT 1 FROM old_stay o WHERE (o.room, o.user) = (s.old_room, s.old_user))`,
		func(d difference) error { return errorOf(r.db.Leave(r.ctx, d.room(0), d.user(1), r.now)) },
	}, {
		"room bans", "SELECT r.id, k.former FROM same_room r JOIN old_kicked k ON k.room = r.old_id",
		r.exec("INSERT INTO kicked (room, former) VALUES (?, ?) ON CONFLICT DO NOTHING"),
	}, {
		"room members hidden", "SELECT s.public, s.user" + stays + "o.hidden > s.hidden",
		func(d difference) error { return errorOf(r.db.HideIn(r.ctx, d.room(0), d.user(1), true, r.now)) },
	}, {
		// A member who counts as present would return to the room without joining.
		"", "SELECT s.room, s.user, min(s.role, o.role), min(s.here, o.here)" + stays + "(o.role < s.role OR o.here < s.here)",
		r.exec("UPDATE stay SET role = ?3, here = ?4 WHERE room = ?1 AND user = ?2"),
	}, {
		"room invites revoked or used", "SELECT id FROM main.invite i WHERE id <= :invite AND NOT EXISTS (SELECT 1 FROM old_invite WHERE secret = i.secret)",
		r.exec("DELETE FROM invite WHERE id = ?"),
	}, {
		"room invites revoked or used", "SELECT i.id, o.uses FROM main.invite i JOIN old_invite o USING (secret) WHERE o.uses < i.uses",
		r.exec("UPDATE invite SET uses = ?2 WHERE id = ?1"),
	}, {
		"room pins removed", `SELECT p.room, p.key FROM main.spot p JOIN same_room r ON r.id = p.room WHERE r.id <= :room
			AND NOT EXISTS (SELECT 1 FROM old_spot WHERE room = r.old_id AND key = p.key)`,
		r.exec("DELETE FROM spot WHERE room = ? AND key = ?"),
	}, {
		"rooms made private or shortened", `SELECT r.id, min(r.open, o.open), min(r.until, o.until)
			FROM main.room r JOIN old_room o USING (public, created) WHERE o.open < r.open OR o.until < r.until`,
		r.exec("UPDATE room SET open = ?2, until = ?3 WHERE id = ?1"),
	}}
}

// other resolves a public id, or its SHA-256 from the table barred, to a user of the copy (0
// if there is none) and to that hash.
func (r *reapplier) other(name any) (id presence.UserID, hash []byte, err error) {
	hashOf := func(public string) []byte { sum := sha256.Sum256([]byte(public)); return sum[:] }
	if r.byHash == nil {
		r.byHash = map[string]presence.UserID{}
		err = sqlstore.ScanAll(r.ctx, r.db.read, func(rows *sql.Rows) error {
			var public string
			err := rows.Scan(&id, &public)
			r.byHash[string(hashOf(public))] = id
			return err
		}, "SELECT id, public FROM user")
	}
	hash, _ = name.([]byte)
	if public, ok := name.(string); ok {
		hash = hashOf(public)
	}
	return r.byHash[string(hash)], hash, err
}

// block applies (user, other, stranger). If the copy lacks the other user, the block takes effect
// when that user is created.
func (r *reapplier) block(d difference) error {
	other, hash, err := r.other(d[1])
	if err != nil {
		return err
	}
	if other == 0 {
		return r.exec(`INSERT INTO barred (former, user, stranger) SELECT ?1, ?2, ?3
			WHERE NOT EXISTS (SELECT 1 FROM barred WHERE former = ?1 AND user = ?2 AND mode IS NULL)`)(difference{hash, d[0], d.int(2)})
	}
	var blocked bool
	if err := r.db.read.QueryRowContext(r.ctx, "SELECT EXISTS (SELECT 1 FROM blocked WHERE user = ? AND other = ?)", d[0], int64(other)).Scan(&blocked); err != nil {
		return err
	} else if blocked {
		return errUnchanged
	}
	// Unlike Block, Shun also works if the other user blocks this one.
	if _, err := r.db.Do(r.ctx, store.Shun, d.user(0), other, sqlstore.LongAgo); err != nil {
		return err
	}
	return r.exec("UPDATE blocked SET stranger = ? WHERE user = ? AND other = ?")(difference{d.int(2), d[0], int64(other)})
}

// reduceShare applies (user, other, share) to a friendship, or to the share with which the
// next friendship of the two begins.
func (r *reapplier) reduceShare(d difference) error {
	other, hash, err := r.other(d[1])
	if err != nil {
		return err
	}
	var table string
	var was model.Share
	if err := r.db.read.QueryRowContext(r.ctx, `SELECT 'friendship', mode, until, then_mode FROM friendship WHERE user = ?1 AND friend = ?2
		UNION ALL SELECT 'kept', mode, until, then_mode FROM kept WHERE user = ?1 AND friend = ?2
		UNION ALL SELECT 'barred', mode, until, then_mode FROM barred WHERE user = ?1 AND former = ?3 AND mode IS NOT NULL`,
		d[0], int64(other), hash).Scan(&table, &was.Mode, &was.Until, &was.Then); err != nil && !errors.Is(err, sql.ErrNoRows) {
		return err
	}
	s, changed := tighten(was, d.share(2), r.now)
	statement, key := "INSERT INTO barred (user, former, mode, until, then_mode) VALUES (?, ?, ?, ?, ?)", any(hash)
	switch {
	case !changed:
		return errUnchanged
	case table == "friendship":
		return errorOf(r.db.SetShare(r.ctx, d.user(0), other, s.Mode, s.Until, &s.Then))
	case table == "barred":
		statement = "UPDATE barred SET mode = ?3, until = ?4, then_mode = ?5 WHERE user = ?1 AND former = ?2 AND mode IS NOT NULL"
	case other != 0:
		statement, key = "REPLACE INTO kept (user, friend, mode, until, then_mode) VALUES (?, ?, ?, ?, ?)", int64(other)
	}
	return r.exec(statement)(difference{d[0], key, s.Mode, int64(s.Until), s.Then})
}

// tighten returns a share that from now on never reveals more than a or b, and whether it
// differs from a. A share has only one end, so if the two have different ends, the period
// between them may be merged with the first period at the tighter of their modes.
func tighten(a, b model.Share, now presence.Millis) (s model.Share, changed bool) {
	given := []model.Share{a, b}
	a, b = a.From(now), b.From(now)
	at := func(t presence.Millis) presence.Mode { return model.Tighter(a.At(t), b.At(t)) }
	first, last := max(now, min(a.Until, b.Until)), max(now, a.Until, b.Until)
	if at(first) == at(last) {
		s = model.Share{Mode: at(now), Until: first, Then: at(last)}
	} else {
		s = model.Share{Mode: model.Tighter(at(now), at(first)), Until: last, Then: at(last)}
	}
	if s.Mode == s.Then {
		s = model.Share{Mode: s.Mode}
	}
	if s.Mode == presence.None && s.Until == 0 { // Then is the mode that is offered on unhiding
		for _, from := range given {
			if from.Mode != presence.None {
				from.Then = from.Mode
			}
			s.Then = model.Tighter(s.Then, from.Then)
		}
	}
	same := true
	for _, t := range []presence.Millis{now, first, last} {
		same = same && s.At(t) == a.At(t)
	}
	return s, !same
}
