package sqlstore

import (
	"context"
	"encoding/json/v2"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/store"
)

// A webhook's name follows from its URL, so a corrected URL is a new webhook. The node that first
// lists it records it as the heir of the old one. Both get events until no node lists the old one,
// which then hands over those that it got before its heir existed.

// endpoint is a row of the table webhook, with what links it to its heir.
type endpoint struct {
	id        int64
	name      string
	secrets   string // "" in all rows but those of main queues, and in those of release 0.11
	heir      int64  // the id of a main queue, which may be gone; 0 = none
	heirAfter int64  // the last event before the heir existed
}

func endpoints(ctx context.Context, q Queryer) ([]endpoint, error) {
	return ScanRows(ctx, q, func(e *endpoint) []any {
		return []any{&e.id, &e.name, &e.secrets, &e.heir, &e.heirAfter}
	}, "SELECT id, name, secrets, heir, heir_after FROM webhook WHERE listed >= 0 ORDER BY id")
}

func (e *endpoint) sharesSecret(w *store.Webhook) bool {
	return slices.ContainsFunc(strings.Fields(e.secrets), func(s string) bool { return slices.Contains(w.Secrets, s) })
}

// recordHeirs compares the rows that a node lists, which have ids, with those that were stored before.
func recordHeirs(ctx context.Context, tx Tx, before []endpoint, listed []store.Webhook, ids []int64) error {
	existed := func(id int64) bool { return slices.ContainsFunc(before, func(e endpoint) bool { return e.id == id }) }
	var removed []endpoint
	for _, e := range before {
		stays := slices.Contains(ids, e.id)
		if besideHeir := e.heir != 0 && slices.Contains(ids, e.heir); stays && besideHeir { // they are two services
			if _, err := tx.ExecContext(ctx, "UPDATE webhook SET heir = 0 WHERE id = ?", e.id); err != nil {
				return err
			}
		}
		if !stays && !existed(e.heir) {
			removed = append(removed, e)
		}
	}
	// matches has the added rows for each removed one, and claims counts the reverse.
	matches, claims := map[int64][]int64{}, map[int64]int{}
	for _, e := range removed {
		for i, id := range ids {
			if !existed(id) && e.sharesSecret(&listed[i]) {
				matches[e.id] = append(matches[e.id], id)
				claims[id]++
			}
		}
	}
	for id, added := range matches {
		if ambiguous := len(added) > 1 || claims[added[0]] > 1; ambiguous {
			continue
		}
		if _, err := tx.ExecContext(ctx, "UPDATE webhook SET heir = ?2, heir_after = (SELECT coalesce(max(id), 0) FROM event) WHERE id = ?1", id, added[0]); err != nil {
			return err
		}
	}
	return nil
}

// handOver moves the events of a webhook to its heir, if it has one. Each transaction takes whole
// pairs, so that each queue keeps exactly one due event per pair. After an error it can be repeated.
func (db *DB) handOver(ctx context.Context, id int64) error {
	for after, last := int64(-1), int64(0); after != end; after = last {
		if err := db.backend.Write(ctx, Write{Lock: Accounts, Background: true}, func(ctx context.Context, tx Tx) error {
			moves, err := plannedMoves(ctx, tx, id)
			if last = end; err != nil || len(moves) == 0 {
				return err
			}
			if err := tx.QueryRowContext(ctx, "SELECT coalesce((SELECT user FROM event WHERE user > ?1 ORDER BY user LIMIT 1 OFFSET ?2), ?3)",
				after, cleanupBatch-1, end).Scan(&last); err != nil {
				return err
			}
			for _, m := range moves {
				if err := db.moveEvents(ctx, tx, &m, after, last); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// queueMove is the handover of one queue.
type queueMove struct {
	queue     int
	from      int64
	to        subscriber
	lastEvent int64
}

// plannedMoves lists the queues that both a webhook and its heir have.
func plannedMoves(ctx context.Context, tx Tx, id int64) (moves []queueMove, err error) {
	all, err := endpoints(ctx, tx)
	if err != nil {
		return nil, err
	}
	byID := map[int64]endpoint{}
	for _, e := range all {
		byID[e.id] = e
	}
	old := byID[id]
	heir, found := byID[old.heir]
	if !found {
		return nil, nil
	}
	rows, err := subscribers(ctx, tx)
	byName := map[string]subscriber{}
	for _, s := range rows {
		byName[s.Name] = s
	}
	for queue, kind := range queueKinds {
		from, had := byName[old.name+kind.suffix]
		if to, wants := byName[heir.name+kind.suffix]; had && wants {
			moves = append(moves, queueMove{queue, from.id, to, old.heirAfter})
		}
	}
	return moves, err
}

// moveEvents carries out m for the users in (after, last]. It deletes the events that the heir does not take.
func (db *DB) moveEvents(ctx context.Context, tx Tx, m *queueMove, after, last int64) error {
	const inRange = " WHERE user > ?1 AND user <= ?2 AND webhook + 0 = ?3"
	events, err := ScanRows(ctx, tx, func(e *queuedEvent) []any {
		return []any{&e.id, &e.near, &e.body}
	}, "SELECT id, near, body FROM event"+inRange, after, last, m.from)
	if err != nil || len(events) == 0 {
		return err
	}
	var unwanted batch
	for _, e := range events {
		if e.id > m.lastEvent || !e.wantedBy(&m.to.Webhook, m.queue) {
			unwanted.add(e.id)
		}
	}
	var all []Statement
	if len(unwanted) > 0 {
		all = append(all, Statement{Args: []any{unwanted.json()}, Query: db.withBatch("id") + "DELETE FROM event WHERE id " + db.among("SELECT id FROM batch")})
	}
	const follows = "EXISTS (SELECT 1 FROM event e WHERE e.user = event.user AND e.friend = event.friend AND e.webhook = ?3 AND e.id < event.id)"
	moved := len(events) - len(unwanted)
	writes := loggedTx{Tx: tx, pending: append(all,
		Statement{Args: []any{after, last, m.from, m.to.id}, Query: "UPDATE event SET webhook = ?4, tries = 0, due = NULL" + inRange},
		Statement{Args: []any{after, last, m.to.id}, Query: "UPDATE event SET due = CASE WHEN NOT " + follows + " THEN coalesce(due, " + dueOfNext(m.queue) + ") END" + inRange},
		// The triggers count only insertions and deletions.
		Statement{Args: []any{m.from, moved}, Query: "UPDATE webhook SET waiting = waiting - ?2 WHERE id = ?1"},
		Statement{Args: []any{m.to.id, moved}, Query: "UPDATE webhook SET waiting = waiting + ?2 WHERE id = ?1"},
	)}
	return writes.flush(ctx)
}

// queuedEvent is the part of a row of event that shows its type.
type queuedEvent struct {
	id   int64
	near bool
	body string
}

// wantedBy reports whether the row w of a queue takes the event. None takes one that cannot be read.
func (e *queuedEvent) wantedBy(w *store.Webhook, queue int) bool {
	switch {
	case queue == friendshipQueue:
		return w.Alerts&friendshipEventOf(e.body) != 0
	case queue == strangerQueue:
		var stranger store.StrangerEvent
		return json.Unmarshal([]byte(e.body), &stranger) == nil && w.Alerts&stranger.Kind != 0
	case queue != mainQueue: // it has one type
		return true
	case e.body != "":
		alert, err := decodeAlert(e.body)
		return err == nil && w.Alerts&store.AlertEventOf(alert) != 0
	case e.near:
		return w.Near
	}
	return w.Gone
}
