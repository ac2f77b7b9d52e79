package sqlite

import (
	"database/sql"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/catalog"
)

var rewrite = flag.Bool("rewrite", false, "write catalog.json anew")

func openRaw(t *testing.T, path string) *sql.DB {
	pool, err := sql.Open("sqlite", fileURL(path, nil)+"?_synchronous=OFF")
	require.NoError(t, err)
	pool.SetMaxIdleConns(0)
	t.Cleanup(func() { require.NoError(t, pool.Close()) })
	return pool
}

func TestCatalogIsCurrent(t *testing.T) {
	pool := openRaw(t, filepath.Join(t.TempDir(), "kith.db"))
	p, err := migrator(pool)
	require.NoError(t, err)
	_, err = p.Up(t.Context())
	require.NoError(t, err)
	objects, err := readObjects(t.Context(), pool)
	require.NoError(t, err)
	lines := make([]string, len(objects))
	for i, o := range objects {
		line, err := json.Marshal(o)
		require.NoError(t, err)
		lines[i] = string(line)
	}
	if *rewrite {
		catalogFile = []byte("[\n" + strings.Join(lines, ",\n") + "\n]\n")
		require.NoError(t, os.WriteFile("catalog.json", catalogFile, 0o644))
		wantedObjects = func() []catalog.Object { return objects }
	}
	require.Equal(t, objects, catalog.Decode(catalogFile), "run make golden")
}

func TestO3_MissingObjectsAreRepairedOrRefused(t *testing.T) {
	ctx, path := t.Context(), emptyFile(t, "kith.db")
	raw := openRaw(t, path)
	exec := func(statements string) {
		_, err := raw.ExecContext(ctx, statements)
		require.NoError(t, err, statements)
	}
	defects := func() string {
		all, err := Defects(ctx, path)
		require.NoError(t, err)
		return strings.Join(all, "\n")
	}
	want, err := readObjects(ctx, raw)
	require.NoError(t, err)
	var drops []string
	for _, o := range want {
		if o.Create != "" {
			drops = append(drops, "DROP "+o.Kind+" "+o.Name)
		}
	}
	exec(strings.Join(drops, ";") + `; CREATE TRIGGER event_comes AFTER INSERT ON event BEGIN SELECT 1; END;
		INSERT INTO webhook (name, waiting, resync_at) VALUES ('all', 7, 0); INSERT INTO device_key VALUES ('a', 1, 'kept', 1, 1, 1);
		INSERT INTO push_subscription (id, "user", device, endpoint, p256dh, auth, created, service) VALUES ('a', 1, 'kept', '', '', '', 1, ''), ('b', 1, 'revoked', '', '', '', 1, '');
		INSERT INTO push_message (subscription, about, body, at) VALUES ('a', 1, '', 1), ('b', 1, '', 1)`)
	require.Equal(t, len(drops), strings.Count(defects(), catalog.AtStartup))
	require.NoFileExists(t, path+"-shm")

	require.NoError(t, openErr(t, path))
	have, err := readObjects(ctx, raw)
	require.NoError(t, err)
	require.ElementsMatch(t, want, have)
	var derived string
	require.NoError(t, raw.QueryRow(`SELECT concat_ws(' ', (SELECT waiting FROM webhook), (SELECT group_concat(id) FROM push_subscription),
		(SELECT group_concat(subscription) FROM push_message), (SELECT group_concat(subscription) FROM push_queue))`).Scan(&derived))
	require.Equal(t, "0 a a a", derived)

	exec("CREATE TABLE notes (user); ALTER TABLE kept ADD note")
	running := openAt(t, path, tiny)
	require.Empty(t, defects())
	require.NoError(t, running.Close())
	exec("ALTER TABLE tracker DROP rests; DROP TABLE kept")
	require.ErrorContains(t, openErr(t, path), "table kept is missing: restore a backup")
	require.Contains(t, defects(), "column rests of tracker is missing")
}
