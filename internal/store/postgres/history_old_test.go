package postgres

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

// unconverted opens a store in the state in which the migration leaves one of schema 2. appendOld fills its table.
func unconverted(t *testing.T, address string) *DB {
	require.NoError(t, must(Open(t.Context(), address, Options{})).Close())
	pgtest.Exec(t, address, "DROP VIEW history; ALTER TABLE old_history RENAME TO history; UPDATE store_history SET phase = 0")
	return open(t, address, Options{})
}

// appendOld stores fixes as release 0.3 did.
func (db *DB) appendOld(ctx context.Context, batches []*model.Batch) error {
	return db.write(ctx, db.appendPool, transact(func(t *tx) error {
		t.exec(db.lockSQL(shared, eraseKey))
		for _, r := range rowsOf(batches, nil) {
			f := r.Fix
			t.exec(`INSERT INTO old_history ("user", ts, seq, stamp, lat, lng, accuracy, altitude, speed, heading, battery, sent, mock, device)
				SELECT id, $2, $3, $4, $5, $6, nullif($7::real, 'NaN'), nullif($8::real, 'NaN'), nullif($9::real, 'NaN'), nullif($10::real, 'NaN'),
					nullif($11::real, 'NaN'), $12, $13, $14 FROM "user" WHERE id = $1 ON CONFLICT DO NOTHING`,
				int64(r.User), int64(f.TS), int64(f.Seq), int64(f.Stamp()), f.At.Lat, f.At.Lng,
				f.Accuracy, f.Altitude, f.Speed, f.Heading, f.Battery, f.Sent != 0, f.Mock, string(r.Device))
		}
		return nil
	}, "COMMIT"))
}

func TestTheOldTableIsConvertedBeforeHistoryIsUsed(t *testing.T) {
	t.Parallel()
	for name, use := range map[string]func(w *walkers, address string){
		"ByANode":    func(w *walkers, address string) { open(w.t, address, Options{Wait: true}) },
		"ByAQuery":   func(w *walkers, _ string) { w.requireAll() },
		"ByAnAppend": func(w *walkers, _ string) { w.add(50) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address := pgtest.Empty(t)
			w := newWalkers(t, unconverted(t, address), 2)
			w.addWith(w.db.appendOld, 50)
			require.True(t, must(open(t, address, Options{}).HistoryStatus(t.Context())).Converting, "a command that needs no history")
			use(w, address)
			require.Zero(t, w.count("old_history"))
			w.requireAll()
		})
	}
}
