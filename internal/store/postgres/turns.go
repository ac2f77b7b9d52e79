package postgres

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// effortShare is the part of Options.Timeout for which a transaction should delay later commits.
const effortShare = 40

// ordering is the state of a session as a sqlstore.SharedTx.
type ordering struct {
	busy string // the keys of the owners that were not locked
	last []sqlstore.Statement
	turn bool // last includes AwaitTurn

	reserved, ready, admitted float64 // by the server's clock, in seconds; 0 = not reached
}

var _ sqlstore.SharedTx = (*session)(nil)

// lockOwners returns the statement, if any, that locks owners in the order of their keys. With
// try, it skips those that are busy.
func (s *session) lockOwners(owners []sqlstore.Owner, try bool) []sqlstore.Statement {
	if len(owners) == 0 {
		return nil
	}
	var keys []byte
	for _, o := range slices.Compact(slices.Sorted(slices.Values(owners))) {
		keys = strconv.AppendInt(append(keys, ' '), int64(o), 10)
	}
	const from = " FROM string_to_table(?2, ' ') key"
	args := []any{s.db.schema, string(keys[1:])}
	if try {
		return []sqlstore.Statement{{
			Query: "SELECT coalesce(string_agg(key, ' '), '')" + from + " WHERE NOT pg_try_advisory_xact_lock(?1::integer, key::integer)",
			Args:  args, Into: []any{&s.busy},
		}}
	}
	return []sqlstore.Statement{{Query: "SELECT count(" + exclusive + "(?1::integer, key::integer))" + from, Args: args}}
}

// Busy implements sqlstore.SharedTx.
func (s *session) Busy() (owners []sqlstore.Owner) {
	for key := range strings.FieldsSeq(s.busy) {
		n, _ := strconv.ParseInt(key, 10, 32) // lockOwners has formatted it
		owners = append(owners, sqlstore.Owner(n))
	}
	return owners
}

// LockAccounts implements sqlstore.SharedTx. It cannot deadlock: only one erasure runs at a time,
// and no other holder of the shared lock waits for an owner.
func (s *session) LockAccounts() sqlstore.Statement {
	return sqlstore.Statement{Query: s.db.lockSQL(exclusive, accountsKey)}
}

const serverClock = "date_part('epoch', clock_timestamp())"

// Reserve implements sqlstore.SharedTx.
func (s *session) Reserve(n uint64, base *uint64) sqlstore.Statement {
	return sqlstore.Statement{Query: "SELECT reserve_revs(?), " + serverClock, Args: []any{n}, Into: []any{base, &s.reserved}}
}

// AwaitTurn implements sqlstore.SharedTx.
func (s *session) AwaitTurn(base, n uint64) sqlstore.Statement {
	s.turn = true
	return sqlstore.Statement{
		Query: "SELECT " + serverClock + ", await_turn(?, ?), " + serverClock,
		Args:  []any{base, n}, Into: []any{&s.ready, nil, &s.admitted},
	}
}

// Finish implements sqlstore.SharedTx.
func (s *session) Finish(last []sqlstore.Statement) { s.last = last }

// Effort implements sqlstore.SharedTx.
func (s *session) Effort() float64 {
	return max(0, s.ready-s.reserved) * effortShare / s.db.o.Timeout.Seconds()
}
