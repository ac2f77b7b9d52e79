package sqlstore

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// A transaction of an import holds the Accounts lock, for which an SOS waits. It has fewer pairs while a node runs.
const importBatch, busyImportBatch = 5000, 100

// ImportFriends implements store.Importer. It honours ending.Restore.
func (db *DB) ImportFriends(ctx context.Context, pairs iter.Seq2[store.Pair, error], now presence.Millis, progress func(done int)) (store.ImportStats, error) {
	var total store.ImportStats
	im := importer{db: db, restores: ending.Restores(ctx), users: map[presence.PublicID]*importedUser{}}
	chunk := make([]store.Pair, 0, importBatch)
	flush := func() error {
		size, err := db.importBatchSize(ctx)
		if err != nil {
			return err
		}
		for some := range slices.Chunk(chunk, size) {
			if err := im.importPairs(ctx, some, now, &total); err != nil {
				return err
			}
		}
		chunk = chunk[:0]
		if progress != nil {
			progress(total.Pairs)
		}
		return nil
	}
	for pair, err := range pairs {
		if err != nil {
			return total, errors.Join(err, flush())
		}
		if chunk = append(chunk, pair); len(chunk) == importBatch {
			if err := flush(); err != nil {
				return total, err
			}
		}
	}
	return total, flush()
}

// importBatchSize returns the pairs of a transaction. While any node runs, the background jobs have leases.
func (db *DB) importBatchSize(ctx context.Context) (int, error) {
	if !db.dialect.Owners { // no other process can have the database open
		return importBatch, nil
	}
	leases, err := readValue[int64](ctx, db, "SELECT count(*) FROM lease WHERE expires > "+db.dialect.NowMillis)
	if leases > 0 {
		return busyImportBatch, err
	}
	return importBatch, err
}

// importPairs imports pairs in one transaction and adds to total what it did.
func (im *importer) importPairs(ctx context.Context, pairs []store.Pair, now presence.Millis, total *store.ImportStats) error {
	im.pairs, im.created = pairs, nil
	committed := func() {
		for _, u := range im.created {
			im.db.backend.UserCreated(u.ID)
		}
		*total = im.stats
	}
	return im.db.creatingUsers(ctx, func(used presence.UserID) error {
		return im.db.logged(ctx, Write{Lock: Accounts, Committed: committed}, func(ctx context.Context, tx *loggedTx) error {
			if err := im.findUsers(ctx, tx); err != nil {
				return err
			}
			if err := im.createUsers(ctx, tx, now); err != nil {
				return err
			}
			for _, u := range im.created {
				if u.ID <= used {
					clear(im.users)
					im.stats, im.created = *total, nil
					return errUsedID
				}
			}
			return im.befriend(ctx, tx, now)
		})
	})
}

// importer imports many pairs with a few statements.
type importer struct {
	db      *DB
	pairs   []store.Pair
	stats   store.ImportStats
	created map[string]store.User // by former(Public)

	restores bool // friendships that users have ended

	// users stays valid from one transaction to the next while the store's revision is
	// still rev: every erasure and every change of a friendship raises it.
	users map[presence.PublicID]*importedUser
	rev   uint64
}

// maxImportedUsers bounds importer.users, at about 100 bytes each.
const maxImportedUsers = 500_000

type importedUser struct {
	id      presence.UserID
	friends int
	erased  bool // and so not created; id is 0
}

func (im *importer) findUsers(ctx context.Context, tx Tx) error {
	rev, err := lastRev(ctx, tx)
	if err != nil {
		return err
	}
	if othersWrote := rev != im.rev; othersWrote || len(im.users) > maxImportedUsers {
		clear(im.users)
	}
	var names batch
	listed := map[presence.PublicID]bool{}
	for _, p := range im.pairs {
		for _, public := range [...]presence.PublicID{p.A, p.B} {
			if im.users[public] == nil && !listed[public] {
				listed[public] = true
				names.add(string(public))
			}
		}
	}
	return ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var public string
		var id, friends int64
		err := rows.Scan(&public, &id, &friends)
		im.users[presence.PublicID(public)] = &importedUser{id: presence.UserID(id), friends: int(friends)}
		return err
	}, im.db.withBatch("public TEXT")+`SELECT u.public, u.id, (SELECT count(*) FROM friendship WHERE user = u.id)
		FROM batch CROSS JOIN user u WHERE u.public = batch.public`, names.json())
}

// missingUsers returns the ids of the transaction that are not users, and adds them to im.users.
func (im *importer) missingUsers() (missing []presence.PublicID, err error) {
	for i, p := range im.pairs {
		for _, public := range [...]presence.PublicID{p.A, p.B} {
			if im.users[public] != nil {
				continue
			}
			if _, err := presence.ParsePublicID(string(public)); err != nil {
				return nil, fmt.Errorf("pair %d (%q, %q): %w", im.stats.Pairs+i+1, p.A, p.B, err)
			}
			im.users[public] = &importedUser{}
			missing = append(missing, public)
		}
	}
	return missing, nil
}

func (im *importer) createUsers(ctx context.Context, tx Tx, now presence.Millis) error {
	missing, err := im.missingUsers()
	if err != nil || len(missing) == 0 {
		return err
	}
	erased, err := im.db.erasedAmong(ctx, tx, missing)
	if err != nil {
		return err
	}
	for _, public := range erased {
		im.users[public].erased = true
	}
	var names batch
	for _, public := range missing {
		if !im.users[public].erased {
			names.add(string(public))
		}
	}
	if len(names) == 0 {
		return nil
	}
	im.stats.Users += len(names)
	im.created = make(map[string]store.User, len(names))
	if err := ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var u store.User
		if err := rows.Scan(&u.ID, &u.Public); err != nil {
			return err
		}
		im.users[u.Public].id, im.created[string(former(u.Public))] = u.ID, u
		return nil
	}, im.db.withBatch("public TEXT")+"INSERT INTO user (public, created) SELECT public, ?2 FROM batch RETURNING id, public",
		names.json(), int64(now)); err != nil {
		return err
	}
	barred := "SELECT DISTINCT former FROM barred"
	if im.db.dialect.Arrays { // the table grows with each erasure
		barred += " WHERE former " + im.db.among("SELECT sha256(convert_to(value ->> 0, 'UTF8')) FROM "+im.db.dialect.JSONArray)
	} else {
		barred += " WHERE ?1 <> ''"
	}
	var returning []store.User
	if err := ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var hash []byte
		err := rows.Scan(&hash)
		if u, ok := im.created[string(hash)]; ok {
			returning = append(returning, u)
		}
		return err
	}, barred, names.json()); err != nil {
		return err
	}
	for _, u := range returning {
		if err := unbar(ctx, tx, u); err != nil {
			return err
		}
	}
	return nil
}

// edge is two users, the lower id first.
type edge [2]presence.UserID

func (im *importer) edge(p store.Pair) edge {
	a, b := im.users[p.A].id, im.users[p.B].id
	return edge{min(a, b), max(a, b)}
}

// States of an edge; 0 means that the two are unrelated.
const (
	edgeFriends = 1 + iota
	edgeBlocked
	edgeRemoved // by one of the two
	edgePending // a request, a greeting, or shares kept from an earlier friendship
)

func (im *importer) states(ctx context.Context, tx Tx) (map[edge]int, error) {
	sorted := make([]edge, len(im.pairs)) // in index order, each page is read once
	for i, p := range im.pairs {
		sorted[i] = im.edge(p)
	}
	slices.SortFunc(sorted, func(a, b edge) int { return slices.Compare(a[:], b[:]) })
	var edges batch
	for _, e := range sorted {
		edges.add(int64(e[0]), int64(e[1]))
	}
	states := make(map[edge]int, len(edges))
	// Scalar subqueries are index lookups even while the planner's statistics lag behind the import.
	return states, ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var e edge
		var state int
		err := rows.Scan(&e[0], &e[1], &state)
		states[e] = state
		return err
	}, im.db.withBatch("a", "b")+`SELECT * FROM (SELECT a, b, coalesce(
		(SELECT ?2 FROM friendship WHERE user = a AND friend = b),
		(SELECT ?3 FROM blocked WHERE user = a AND other = b), (SELECT ?3 FROM blocked WHERE user = b AND other = a),
		(SELECT ?5 WHERE ?6 = 0 AND `+removedEitherWay("a", "b")+`),
		(SELECT ?4 FROM request WHERE asker = a AND asked = b), (SELECT ?4 FROM request WHERE asker = b AND asked = a),
		(SELECT ?4 FROM kept WHERE user = a AND friend = b), (SELECT ?4 FROM kept WHERE user = b AND friend = a),
		(SELECT ?4 WHERE `+greetedEitherWay("a", "b")+`)
		) AS state FROM batch) edges WHERE state IS NOT NULL`, edges.json(), edgeFriends, edgeBlocked, edgePending, edgeRemoved, bit(im.restores))
}

// befriend makes each pair friends, or counts why not.
func (im *importer) befriend(ctx context.Context, tx *loggedTx, now presence.Millis) error {
	states, err := im.states(ctx, tx)
	if err != nil {
		return err
	}
	var unrelated batch
	var imported []store.ImportedPair
	var restored []edge
	for _, names := range im.pairs {
		im.stats.Pairs++
		a, b, e := im.users[names.A], im.users[names.B], im.edge(names)
		switch {
		case a.erased || b.erased:
			im.stats.Erased++
		case a == b:
			im.stats.Self++
		case states[e] == edgeBlocked:
			im.stats.Blocked++
		case states[e] == edgeFriends:
			im.stats.Known++
		case states[e] == edgeRemoved:
			im.stats.Removed++
		case max(a.friends, b.friends) >= store.MaxFriends:
			im.stats.TooMany++
		default:
			if states[e] != edgePending {
				unrelated.add(int64(a.id), int64(b.id), len(unrelated))
				imported = append(imported, store.ImportedPair{{ID: a.id, Public: names.A}, {ID: b.id, Public: names.B}})
			} else if err := im.befriendPending(ctx, tx, e, now); err != nil {
				return err
			}
			if im.restores {
				restored = append(restored, e)
			}
			states[e] = edgeFriends
			a.friends++
			b.friends++
			im.stats.Friends++
		}
	}
	tx.forgetRemovals(restored...)
	if imported != nil {
		logChange(tx, store.Change{Imported: imported})
	}
	if err := tx.QueryRowContext(ctx, raiseRev, len(unrelated)).Scan(&im.rev); err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, im.db.withBatch("a", "b", "n")+`INSERT INTO friendship (user, friend, rev, since)
		SELECT a, b, ?2 - n, `+sinceFriendship("?3")+`
		FROM (SELECT a, b, n FROM batch UNION ALL SELECT b, a, n FROM batch) sides ORDER BY a, b`, unrelated.json(), int64(im.rev), int64(now))
	return err
}

func (im *importer) befriendPending(ctx context.Context, tx *loggedTx, e edge, now presence.Millis) error {
	p := pair{now: now, a: store.UserRef{ID: e[0]}, b: store.UserRef{ID: e[1]}, restores: im.restores}
	m := p.member(tx.db, store.Befriend, new(store.Outcome))
	if err := tx.runWave(ctx, m); err != nil {
		return err
	}
	return errors.Join(m.err, tx.flush(ctx))
}
