package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"math"
	"strings"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// Revoking and erasing delete rows. A row of the backup that the replaced database lacks was
// therefore either deleted there, or never there: the database may be older than the backup,
// unrelated, or itself restored from an earlier backup. This file tells these cases apart.

// horizon bounds the rows that a database has known, by the highest "rev", the highest id of
// "user", "request", "room" and "invite", and the latest creation time of a "key".
type horizon map[string]int64

// forkPrefix begins the rows of the table counter in which each restore records the horizon
// of its backup, as restore/ID/NAME. Beyond it, ids and revisions are issued a second time.
const forkPrefix = "restore/"

// unverified is a name in the horizon of a restore that ended all subscriptions, and in that of any
// database that may lack subscriptions which their users have not ended. Its value is 0.
const unverified = "unverified"

// lineage is how far the history of a database has come.
type lineage struct {
	horizon  horizon
	counters map[string]int64 // never decrease, except through a restore
	forks    map[string]int64 // the rows of forkPrefix
}

func readLineage(ctx context.Context, q queryer, schema string) (lineage, error) {
	p := lineage{
		horizon:  horizon{"rev": 0, "user": 0, "request": 0, "room": 0, "invite": 0, "key": 0},
		counters: map[string]int64{"user": 0, "request": 0, "room": 0, "invite": 0},
		forks:    map[string]int64{},
	}
	err := sqlstore.ScanAll(ctx, q, func(rows *sql.Rows) error {
		var name string
		var value int64
		err := rows.Scan(&name, &value)
		if strings.HasPrefix(name, forkPrefix) {
			p.forks[name] = value
		} else {
			p.counters[name] = value
		}
		if _, bounds := p.horizon[name]; bounds {
			p.horizon[name] = value
		}
		return err
	}, fmt.Sprintf(`SELECT name, value FROM %[1]s.counter WHERE name IN ('rev', 'revocations') OR name LIKE ?
		UNION ALL SELECT name, seq FROM %[1]s.sqlite_sequence
		UNION ALL SELECT 'schema', max(version_id) FROM %[1]s.goose_db_version`, schema), forkPrefix+"%")
	const keysSince = 14 // the schema version that added device_key
	if err == nil && p.counters["schema"] >= keysSince {
		var latest int64
		err = q.QueryRowContext(ctx, "SELECT coalesce(max(created), 0) FROM "+schema+".device_key").Scan(&latest)
		p.horizon["key"] = latest
	}
	return p, err
}

// relate returns how much of the backup (schema main) the database old has known, or nil if
// old has nothing to add. gap is set unless old knew all of it.
func relate(ctx context.Context, conn *sql.Conn, backup lineage) (known horizon, gap, err error) {
	old, err := readLineage(ctx, conn, "old")
	if err != nil {
		return nil, nil, err
	}
	var lastShared int64
	var reusedID, sameAge bool
	if err := conn.QueryRowContext(ctx, `SELECT
		(SELECT coalesce(max(id), 0) FROM main.user JOIN old.user USING (id, public, created)),
		EXISTS (SELECT 1 FROM old.user o WHERE id <= ? AND NOT EXISTS
			(SELECT 1 FROM main.user u WHERE (u.id, u.public, u.created) = (o.id, o.public, o.created))),
		(SELECT min(tstamp) FROM main.goose_db_version) IS (SELECT min(tstamp) FROM old.goose_db_version)`,
		backup.horizon["user"]).Scan(&lastShared, &reusedID, &sameAge); err != nil {
		return nil, nil, err
	}
	var ahead, behind bool
	for name, was := range backup.counters {
		if is, ok := old.counters[name]; ok {
			ahead, behind = ahead || is > was, behind || is < was
		}
	}
	// Without a user in common, the two are related only if all users of the backup were erased.
	if lastShared == 0 && (!sameAge || reusedID || behind) {
		return horizon{}, errors.New("the replaced database is unrelated to the backup"), nil
	}

	known = maps.Clone(old.horizon)
	known["key"] = math.MaxInt64 // a revoked key leaves no creation time behind
	oldForked, backupForked := known.limit(old.forks, backup.forks), known.limit(backup.forks, old.forks)
	switch {
	case !oldForked && behind && !ahead:
		return nil, errors.New("the replaced database is older than the backup"), nil
	case backupForked:
		return known, errDiverged, nil
	case oldForked:
	case reusedID || behind: // one of the two was restored without a record of it
		known["user"] = lastShared
		return known, errDiverged, nil
	case !ahead:
		known["key"] = 0 // a revocation would have raised a counter
		return known, nil, nil
	}
	for name, value := range backup.horizon {
		if known[name] < value {
			return known, errDiverged, nil
		}
	}
	return known, nil, nil
}

var errDiverged = errors.New("the replaced database and the backup have diverged through an earlier restore")

// limit lowers h to each restore that is in forks and not in others, and reports whether there is one.
func (h horizon) limit(forks, others map[string]int64) (forked bool) {
	for row, value := range forks {
		if _, both := others[row]; !both {
			name := row[strings.LastIndexByte(row, '/')+1:]
			h[name], forked = min(h[name], value), true
		}
	}
	return forked
}
