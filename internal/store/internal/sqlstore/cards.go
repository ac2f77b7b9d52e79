package sqlstore

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// SetCard implements store.Users.
func (db *DB) SetCard(ctx context.Context, id presence.UserID, change model.CardChange) (s store.Shown, err error) {
	// The rooms are locked because the viewers include everybody who is present in them.
	err = db.change(ctx, ofUsers(id).searching(roomsOfUser, int64(id)), func(ctx context.Context, tx Tx) error {
		if err := needRows(ctx, tx, roomsOfUser, int64(id)); err != nil {
			return err
		}
		if s.User, err = byID(ctx, tx, id); err != nil {
			return err
		}
		card := change.On(s.User.Card)
		if s.Changed = card != s.User.Card; !s.Changed {
			return nil
		}
		s.User.Card = card
		if _, err = tx.ExecContext(ctx, "UPDATE user SET name = ?, color = ? WHERE id = ?", card.Name, card.Color, int64(id)); err != nil {
			return err
		}
		if s.Stays, err = ScanRows(ctx, tx, stayFields, selectStay+"s.user = ? AND s.here = 1", int64(id)); err != nil {
			return err
		}
		s.Viewers, err = ScanColumn[presence.UserID](ctx, tx,
			`SELECT asker FROM request r WHERE asked = ?1 AND stranger <> 1 AND `+wasIntroduced+`
			UNION SELECT user FROM blocked b WHERE other = ?1 AND stranger = 0 AND `+wasFriend+`
			EXCEPT SELECT asked FROM greeting WHERE asker = ?1 AND state = 1
			UNION SELECT friend FROM friendship WHERE user = ?1 UNION SELECT asked FROM request WHERE asker = ?1 AND stranger = 0
			UNION SELECT o.user FROM stay s JOIN stay o ON o.room = s.room AND o.here = 1 AND o.user <> ?1 WHERE s.user = ?1 AND s.here = 1`, int64(id))
		logChange(tx, store.Change{Card: &store.CardChange{Change: change, Shown: s}})
		if err != nil {
			return err
		}
		return noteRenamed(ctx, tx, id)
	})
	if err != nil {
		return store.Shown{}, err
	}
	return s, nil
}

// Cards implements store.Users.
func (db *DB) Cards(ctx context.Context, users []presence.PublicID) (all []model.Person, err error) {
	const selectCard, hasCard = "SELECT public, name, color FROM ", " AND (name <> '' OR color <> '')"
	var query, arg string
	if len(users) == 1 { // the usual case: a friend has come into range
		query, arg = selectCard+"user WHERE public = ?"+hasCard, string(users[0])
	} else {
		var ids batch
		for _, public := range slices.Compact(slices.Sorted(slices.Values(users))) {
			ids.add(string(public))
		}
		// CROSS JOIN fixes SQLite's join order and, unlike IN, needs no temporary table.
		query, arg = selectCard+db.dialect.JSONArray+" CROSS JOIN user WHERE public = value ->> 0"+hasCard, ids.json()
		if db.dialect.Arrays { // PostgreSQL would join a few thousand users by reading them all
			query = selectCard + "user WHERE public " + db.among("SELECT value ->> 0 FROM "+db.dialect.JSONArray) + hasCard
		}
	}
	return lookUp(ctx, db, func(p *model.Person) []any { return []any{&p.User, &p.Card.Name, &p.Card.Color} }, query, arg)
}
