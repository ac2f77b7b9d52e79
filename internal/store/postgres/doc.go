// Package postgres keeps the store in a PostgreSQL database that several processes share.
// It supplies connections, locks and history; the rest is internal/store/internal/sqlstore.
//
// Invariants, besides those of package store:
//
//	G1  A write takes its advisory locks before it reads, and runs at READ COMMITTED,
//	    so it sees every earlier write under the same lock.
//	G2  Locks are awaited in one order: erase, owners by key, accounts, and then the turn. A
//	    transaction that has reserved revisions waits only for earlier reservations.
//	G3  A process that stalls in a transaction delays the others for less than 5 s.
//	G4  Errors contain no password and no stored value.
//	G5  A write that is not Unsynced succeeds only once the synchronous standby has
//	    everything that it wrote or read, even if it changed nothing.
//	G6  Writers that wait, for a lock or the standby, cannot take all connections of a pool, nor can logins.
//	    Those that wait for an owner take at most half of the writers' connections.
//	G7  Behind a pooler, no setting, lock or prepared statement outlives its transaction.
//	G8  Appends to history take no lock that packing, archiving or an erasure holds.
//	G9  A pg_dump that succeeds has every fix that was acknowledged before it began, or its object's key.
//	G10 Only the database that owns an archive changes its objects.
//	G11 In every snapshot, a user's friend list with its pending changes equals the table friendship.
//	G12 Only the store that owns a separate history database reads or changes its history.
//	G13 A migration that cannot get a lock within 1.5 s releases all others, and tries again.
//	G14 Open migrates neither schema if it refuses one of them, or their pairing.
//	G15 New tables, sequences, functions and partitions get the owner and the common grants of the old ones.
//	G16 A user id that history or this process has seen is not issued again, even after a restore.
//	G17 An old snapshot, such as a dump's, adds no pages to a read of the revision counter.
//	G18 A write that is not Unsynced is flushed before it succeeds, even if the server has synchronous_commit off.
//	G19 The server logs no parameter of a statement if the role may prevent that. Otherwise Inspect reports it.
//	G20 An object outside the catalog is given up only if history has all its fixes, or has erased or expired them.
//	G21 No fix enters an archive that was last found readable without credentials.
package postgres
