//go:build linux

package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
)

// fill makes the rows for the table op, which has one row per write. A room has the id of its only
// member. Its arguments are the number of users, the epoch and the factor of slow motion.
const fill = `SET session_replication_role = replica; -- skips triggers and foreign keys
	INSERT INTO "user" (public, created) SELECT 'u' || n, 1 FROM generate_series(1, %[1]d) n;
	UPDATE "user" SET mode = 2 FROM op WHERE id = u AND 'hidden' = ANY (needs);

	INSERT INTO friendship ("user", friend, rev) SELECT a, b, 0 FROM op, generate_series(u + 1, u + friends) f, LATERAL (VALUES (u, f), (f, u)) p (a, b)
		WHERE 'apart' <> ALL (needs);
	UPDATE friendship SET mode = 1, until = due FROM op WHERE "user" = u AND friend = u + 1 AND 'timed' = ANY (needs);
	UPDATE friendship SET their_mode = 1, their_until = due FROM op WHERE "user" = u + 1 AND friend = u AND 'timed' = ANY (needs);
	ANALYZE "user", friendship;
	INSERT INTO friend_list SELECT u, 0, friend_entries(u) FROM op WHERE friends > 0;
	INSERT INTO request (asker, asked) SELECT u + 1, u FROM op WHERE 'asked' = ANY (needs);

	INSERT INTO geofence ("user", id, name, lat, lng, radius, created, rev, side, ts, shares) SELECT u, 'home', 'Home', 0, 0, 100, 1, 1, 1, 1, 0
		FROM op WHERE 'place' = ANY (needs);
	UPDATE geofence SET pending = %[2]d, due = op.due FROM op WHERE "user" = u AND 'pending' = ANY (needs);
	INSERT INTO alert_choice ("user", friend, near, places, silent, battery) SELECT u + 1, u, 0, 1, 0, 0 FROM op WHERE 'place' = ANY (needs);
	INSERT INTO sos ("user", since, fix, cell, viewers) SELECT u, %[2]d, '', '', '{}' FROM op WHERE 'sos' = ANY (needs);

	INSERT INTO friendship ("user", friend, rev) SELECT DISTINCT a, b, 0 FROM op, LATERAL (VALUES (u, u + 1 - i %% 2 * 2), (u + 1 - i %% 2 * 2, u)) p (a, b)
		WHERE 'silence' = ANY (needs);
	INSERT INTO alert_choice ("user", friend, near, places, silent, battery, due) SELECT u, u + 1 - i %% 2 * 2, 0, 0, 1, 0, due FROM op WHERE 'silence' = ANY (needs);

	INSERT INTO stay (room, "user", role, here, visit, since) SELECT u, u, 1, ('present' = ANY (needs))::integer, 0, 0
		FROM op WHERE 'room' = ANY (needs) OR friends > 0 AND i %% 10 = 9;
	INSERT INTO room (id, public, name, owner, open, capacity, created, until, rev, keep) SELECT room, 'r' || room, '', "user", 0, 100, 1, %[2]d + 86400000, 0, 1 FROM stay;
	SELECT setval(pg_get_serial_sequence('room', 'id'), %[1]d);

	-- Records of choices expire by the wall clock, about as fast as they are made.
	INSERT INTO choice ("user", subject, key, protective, late, made)
		SELECT u, 'share 0 ', 'old#1', 1, 0, (extract(epoch FROM clock_timestamp()) - 30 * 86400) * 1e6 + (due - %[2]d) * 1000 * %[3]f
		FROM op WHERE 'choices' = ANY (needs) AND i %% 5 = 0;
	RESET session_replication_role`

// slowRows makes each written row take its time. A sleep is too coarse for the rows of large
// batches, so only some of those take that of a single row.
const slowRows = `CREATE FUNCTION work() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(%[1]f); RETURN NULL; END';
	DO $$ DECLARE t text; BEGIN
		FOREACH t IN ARRAY '{friendship, request, blocked, geofence, sos, room, stay}'::text[] LOOP
			EXECUTE 'CREATE TRIGGER work AFTER INSERT OR UPDATE OR DELETE ON ' || t || ' FOR EACH ROW EXECUTE FUNCTION work()';
		END LOOP;
	END $$;
	CREATE TRIGGER work AFTER INSERT OR UPDATE OF mode OR DELETE ON "user" FOR EACH ROW EXECUTE FUNCTION work();
	CREATE TRIGGER bulk AFTER UPDATE OF seen ON "user" FOR EACH ROW WHEN (random() < %[2]f) EXECUTE FUNCTION work();
	CREATE TRIGGER work AFTER INSERT ON alert_choice FOR EACH ROW EXECUTE FUNCTION work();
	CREATE TRIGGER bulk AFTER UPDATE ON alert_choice FOR EACH ROW WHEN (random() < %[2]f) EXECUTE FUNCTION work();
	CREATE TRIGGER bulk AFTER INSERT OR UPDATE ON room_position FOR EACH ROW WHEN (random() < %[2]f) EXECUTE FUNCTION work();
	CREATE TRIGGER bulk AFTER DELETE ON choice FOR EACH ROW WHEN (random() < %[2]f) EXECUTE FUNCTION work()`

// populate writes the tables directly, which takes seconds where the store would take minutes.
func (w *workload) populate(ctx context.Context, conn *pgx.Conn) error {
	var rows [][]any
	for _, k := range w.kinds {
		needs := append([]string{}, strings.Fields(k.needs)...)
		for i, at := range k.offered {
			rows = append(rows, []any{i, int64(k.user(i)), k.friends, needs, w.epoch.Add(at).UnixMilli()})
		}
	}
	if _, err := conn.Exec(ctx, "SET jit = off; CREATE TEMPORARY TABLE op (i integer, u bigint, friends integer, needs text[], due bigint)"); err != nil {
		return err
	}
	if _, err := conn.CopyFrom(ctx, pgx.Identifier{"op"}, []string{"i", "u", "friends", "needs", "due"}, pgx.CopyFromRows(rows)); err != nil {
		return err
	}
	_, err := conn.Exec(ctx, "ANALYZE op;"+fmt.Sprintf(fill, w.users, w.epoch.UnixMilli(), w.slow)+";"+
		fmt.Sprintf(slowRows, w.stretch(rowWork).Seconds(), float64(bulkWork)/float64(rowWork)))
	if err == nil { // otherwise autovacuum would compete with the measurement
		_, err = conn.Exec(ctx, "VACUUM (ANALYZE)")
	}
	return err
}
