package sqlstore

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The statements on told and event look rows up with scalar subqueries and among, not with
// joins. These tables grow from nothing within seconds, and PostgreSQL keeps the plan for
// an empty table until the next ANALYZE.

// among returns the condition that a value is in the result of a query.
func (db *DB) among(query string) string { return fmt.Sprintf(db.dialect.Among, query) }

// firstEvent is the id of the oldest event of the batch's pair for webhook ?2, or NULL.
// The addition keeps the planner from walking the primary key.
const firstEvent = "(SELECT min(e.id + 0) FROM event e WHERE e.user = batch.user AND e.friend = batch.friend AND e.webhook = ?2)"

// toldPair is a row of told while a group of transitions is applied to it.
type toldPair struct {
	user, friend         presence.UserID
	userName, friendName sql.NullString // NULL if there is no such user

	n        int64
	near     bool
	distance float32
	at       presence.Millis
	session  model.Session
	home     store.Home

	stored, changed bool
}

// news is a transition that changed its pair.
type news struct {
	*model.Transition
	pair *toldPair
	n    int64
}

// apply reports whether t is news. It ignores what a former home of the user publishes late.
func (p *toldPair) apply(t *model.Transition, home store.Home) bool {
	late := t.Session != 0 && t.Session < p.session && (p.near || t.At <= p.at)
	if late || !p.userName.Valid || !p.friendName.Valid || !p.stored && !t.Near {
		return false
	}
	session, isNews := cmp.Or(t.Session, p.session), t.Near != p.near
	p.changed = p.changed || isNews || session != p.session || t.Near && home != p.home
	p.stored, p.session, p.home = true, session, home
	if isNews {
		p.n, p.near, p.distance, p.at = p.n+1, t.Near, t.Distance, t.At
	}
	return isNews
}

// Publish implements store.Events.
func (db *DB) Publish(ctx context.Context, all []*model.Transition, most int) (events int, err error) {
	return db.PublishFrom(ctx, 0, all, most)
}

// PublishFrom implements store.StoredViews.
func (db *DB) PublishFrom(ctx context.Context, home store.Home, all []*model.Transition, most int) (events int, err error) {
	err = inChunks(db, all, maxOwners, func(t *model.Transition) scope { return ofUsers(t.User) }, func(some []*model.Transition, owners []Owner) error {
		n, err := db.publishTransitions(ctx, home, some, owners, most)
		events += n
		return err
	})
	return events, err
}

// publishTransitions is one transaction. The number of its statements does not depend on that of the transitions.
func (db *DB) publishTransitions(ctx context.Context, home store.Home, all []*model.Transition, owners []Owner, most int) (events int, err error) {
	var pairs []*toldPair
	pairOf, known := make([]*toldPair, len(all)), make(map[[2]presence.UserID]*toldPair, len(all))
	for i, t := range all {
		key := [2]presence.UserID{t.User, t.Friend}
		if known[key] == nil {
			known[key] = &toldPair{user: t.User, friend: t.Friend}
			pairs = append(pairs, known[key])
		}
		pairOf[i] = known[key]
	}
	err = db.backend.Write(ctx, Write{Lock: Owners, Owners: owners, Background: true}, func(ctx context.Context, tx Tx) error {
		to, err := subscribers(ctx, tx)
		if err != nil || len(to) == 0 {
			return err
		}
		if err := db.readPairs(ctx, tx, pairs); err != nil {
			return err
		}
		var made []news
		for i, t := range all {
			if p := pairOf[i]; p.apply(t, home) {
				made = append(made, news{t, p, p.n})
			}
		}
		if err := db.writePairs(ctx, tx, pairs); err != nil {
			return err
		}
		for _, w := range to {
			if !w.Near && !w.Gone { // a full queue would lose its other events of the pair
				continue
			}
			n, err := db.enqueue(ctx, tx, &w, made, w.waiting >= most)
			if err != nil {
				return err
			}
			events += n
		}
		return nil
	})
	return events, err
}

// readPairs fills in the stored state. A new pair counts on from the erased ones.
func (db *DB) readPairs(ctx context.Context, tx Tx, pairs []*toldPair) error {
	keys := make(batch, 0, len(pairs))
	for i, p := range pairs {
		keys.add(i, p.user, p.friend)
	}
	with, arg := db.withRows(keys, "i", "user", "friend")
	return ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var i int
		var userName, friendName sql.NullString
		var text sql.RawBytes
		var state [5]int64
		if err := rows.Scan(&i, &userName, &friendName, &state[0], &text); err != nil {
			return err
		}
		p := pairs[i]
		if p.stored = text != nil; p.stored {
			if err := json.Unmarshal(text, &state); err != nil {
				return err
			}
		}
		p.userName, p.friendName = userName, friendName
		p.n, p.near, p.at, p.session, p.home = state[0], state[1] == 1, presence.Millis(state[2]), model.Session(state[3]), store.Home(state[4])
		return nil
	}, with+`SELECT i,
		(SELECT public FROM user WHERE id = batch.user), (SELECT public FROM user WHERE id = batch.friend),
		(SELECT value FROM counter WHERE name = 'told'),
		(SELECT '[' || n || ',' || near || ',' || at || ',' || session || ',' || home || ']' FROM told t WHERE t.user = batch.user AND t.friend = batch.friend)
		FROM batch`, arg)
}

// writePairs stores the pairs that have changed.
func (db *DB) writePairs(ctx context.Context, tx Tx, pairs []*toldPair) error {
	var rows batch
	for _, p := range pairs {
		if p.changed {
			rows.add(p.user, p.friend, p.n, bit(p.near), p.distance, p.at, p.session, p.home)
		}
	}
	if len(rows) == 0 {
		return nil
	}
	with, arg := db.withRows(rows, "user", "friend", "n", "near", "distance DOUBLE PRECISION", "at", "session", "home")
	_, err := tx.ExecContext(ctx, with+`INSERT INTO told (user, friend, n, near, distance, at, session, home) SELECT * FROM batch WHERE true
		ON CONFLICT (user, friend) DO UPDATE SET n = excluded.n, near = excluded.near, at = excluded.at, session = excluded.session, home = excluded.home,
			distance = CASE WHEN told.n = excluded.n THEN told.distance ELSE excluded.distance END`, arg)
	return err
}

// enqueue adds events to those that wait for a webhook. If its queue is full, the last
// transition of each pair replaces all events of the pair.
func (db *DB) enqueue(ctx context.Context, tx Tx, w *subscriber, made []news, full bool) (int, error) {
	if full {
		made = slices.DeleteFunc(slices.Clone(made), func(e news) bool { return e.n != e.pair.n })
		var keys batch
		for _, e := range made {
			keys.add(e.User, e.Friend)
		}
		if _, err := tx.ExecContext(ctx, db.withBatch("user", "friend")+
			"DELETE FROM event WHERE (user, friend, webhook) IN (SELECT user, friend, ?2 FROM batch)", keys.json(), w.id); err != nil {
			return 0, err
		}
	}
	var rows batch
	queued := make(map[*toldPair]bool, len(made))
	for _, e := range made {
		if p := e.pair; e.Near && w.Near || !e.Near && w.Gone {
			rows.add(len(rows), p.user, p.friend, p.userName.String, p.friendName.String, e.n, bit(e.Near), e.Distance, e.At, bit(queued[p]))
			queued[p] = true
		}
	}
	if len(rows) == 0 {
		return 0, nil
	}
	with, arg := db.withRows(rows, "i", "user", "friend", "user_name TEXT", "friend_name TEXT", "n", "near", "distance DOUBLE PRECISION", "at", "follows")
	_, err := tx.ExecContext(ctx, with+`INSERT INTO event (webhook, user, friend, user_name, friend_name, message, n, near, distance, at, due)
			SELECT ?2, user, friend, user_name, friend_name, `+db.dialect.RandomID+`, n, near, distance, at,
				CASE WHEN follows = 0 AND `+firstEvent+` IS NULL THEN at END
			FROM batch ORDER BY i`, arg, w.id)
	return len(rows), err
}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}
