package sqlite

import (
	"bytes"
	"database/sql"
	"fmt"
	"log/slog"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// damaged returns a closed database in which two friends have 300 fixes, after damage ran on it.
func damaged(t *testing.T, o Options, damage func(t *testing.T, path string, raw *sql.DB)) (string, []presence.UserID) {
	path := emptyFile(t, "kith.db")
	db := openAt(t, path, o)
	ids := fillRuns(t, db, 2, 300)
	_, err := db.Do(t.Context(), store.Befriend, ids[0], ids[1], 1)
	require.NoError(t, err)
	settled(t, db)
	require.NoError(t, db.Close())
	raw, err := sql.Open("sqlite", path)
	require.NoError(t, err)
	damage(t, path, raw)
	require.NoError(t, raw.Close())
	return path, ids
}

func overwriteRootPage(table string) func(*testing.T, string, *sql.DB) {
	return func(t *testing.T, path string, raw *sql.DB) {
		var page int
		require.NoError(t, raw.QueryRow("SELECT rootpage FROM sqlite_schema WHERE name = ?", table).Scan(&page))
		file, err := os.ReadFile(path)
		require.NoError(t, err)
		clear(file[(page-1)*pageSize:][:pageSize])
		require.NoError(t, os.WriteFile(path, file, 0o600))
	}
}

func TestDamagedBlockCostsOnlyItsOwnFixes(t *testing.T) {
	logOnly := tiny
	logOnly.RecentRows = 1000
	for table, o := range map[string]Options{"log": logOnly, "pack": tiny, "mark": tiny} {
		t.Run(table, func(t *testing.T) {
			var lost int
			path, ids := damaged(t, o, func(t *testing.T, _ string, raw *sql.DB) {
				fixes := "rows"
				if table == "mark" {
					fixes = "0"
				}
				require.NoError(t, raw.QueryRow(fmt.Sprintf(
					"UPDATE %[1]s SET body = x'0102030405060708' WHERE id = (SELECT min(id) FROM %[1]s) RETURNING %s", table, fixes)).Scan(&lost))
			})
			var log bytes.Buffer
			o.Logger = slog.New(slog.NewTextHandler(&log, nil))
			db := openAt(t, path, o)
			if table == "pack" {
				_, err := db.Query(t.Context(), store.HistoryQuery{User: ids[0], Limit: 1000})
				require.ErrorIs(t, err, ErrDamaged)
			} else {
				require.Equal(t, 300-lost, countRows(t, db, ids[0])+countRows(t, db, ids[1]))
			}
			skipped, err := db.DumpHistory(t.Context(), func(presence.UserID, store.HistoryRow) error { return nil })
			require.NoError(t, err)
			require.Equal(t, lost, skipped)

			fillRuns(t, db, 2, 300) // the same fixes again
			settled(t, db)
			stored := 0
			_, err = db.DumpHistory(t.Context(), func(presence.UserID, store.HistoryRow) error { stored++; return nil })
			require.NoError(t, err)
			require.Equal(t, 300, stored)
			for _, id := range ids {
				_, err := db.Erase(t.Context(), id)
				require.NoError(t, err)
				require.NoError(t, db.EraseHistory(t.Context(), id))
			}
			require.Zero(t, count(t, db, "SELECT (SELECT count(*) FROM log) + (SELECT count(*) FROM pack)"))
			require.NoError(t, db.Close())
			require.Contains(t, log.String(), "restore a backup")
		})
	}
}

func TestCorruptHistoryLeavesFriendshipsServed(t *testing.T) {
	for _, table := range []string{"log", "run", "mark"} {
		path, ids := damaged(t, tiny, overwriteRootPage(table))
		db := openAt(t, path, tiny)
		require.NoError(t, db.Ping(t.Context()))
		_, err := db.SetShare(t.Context(), ids[0], ids[1], presence.None, 0, nil)
		require.NoError(t, err)
		require.ErrorIs(t, db.Append(t.Context(), []*model.Batch{testBatch(ids[0], 999)}), ErrDamaged)
		_, err = db.Query(t.Context(), store.HistoryQuery{User: ids[0]})
		require.ErrorIs(t, err, ErrDamaged)
		_, err = db.Erase(t.Context(), ids[0])
		require.NoError(t, err)
		require.ErrorIs(t, db.EraseHistory(t.Context(), ids[0]), ErrDamaged)
	}
}

func TestCorruptUsersAreRefusedWithAdvice(t *testing.T) {
	path, _ := damaged(t, tiny, overwriteRootPage("user"))
	require.ErrorIs(t, openErr(t, path), ErrDamaged)
}
