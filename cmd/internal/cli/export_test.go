package cli

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

func exportFrom(url string, args ...string) *exec.Cmd {
	return exec.Command("kith", append([]string{"export", "history", "--url", url, "--set", "auth.api_keys=" + nodetest.Key}, args...)...)
}

func exportedRows(t *testing.T, url string, args ...string) []parquetRow {
	t.Helper()
	file := filepath.Join(t.TempDir(), "out.parquet")
	out, err := exportFrom(url, append(args, file)...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode().Perm())
	rows, err := parquet.ReadFile[parquetRow](file)
	require.NoError(t, err)
	return rows
}

// storeHistories returns the rows that it stored. The first page ends inside a user, and
// the second among users without fixes.
func storeHistories(t *testing.T, cfg *config.Config, start int64) (rows []parquetRow) {
	db, err := database.Open(t.Context(), cfg, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer db.Close()
	_, err = db.ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) {
		for i := 0; i < 500 && yield(store.Pair{A: "idle", B: presence.PublicID(fmt.Sprint("idle", i))}, nil); {
			i++
		}
	}, presence.Millis(start), func(int) {})
	require.NoError(t, err)
	for k, name := range []string{"..", "auth0|a+b", "erased", "zed"} {
		user, _, err := db.Ensure(t.Context(), presence.PublicID(name), presence.Millis(start))
		require.NoError(t, err)
		batch, unset := &model.Batch{User: user.ID, Device: "=Zoë’s"}, presence.Unset()
		for i := range []int64{4, 5001, 4, 4}[k] {
			row := parquetRow{User: name, Device: "=Zoë’s", Seq: uint64(i), TS: start + i, Lat: -33.5, Lng: 151.25}
			fix := model.Fix{
				At: geo.Point{Lat: -335_000_000, Lng: 1_512_500_000}, Seq: row.Seq, TS: presence.Millis(row.TS),
				Accuracy: unset, Altitude: unset, Speed: unset, Heading: unset, Battery: unset,
			}
			if i%3 == 1 {
				fix.Accuracy, fix.Altitude, fix.Speed, fix.Heading, fix.Battery, fix.Mock, fix.Sent = 8, -2.5, 0, 90, 0.8, true, fix.TS+90_000
				row.Accuracy, row.Altitude, row.Speed, row.Heading, row.Battery = &fix.Accuracy, &fix.Altitude, &fix.Speed, &fix.Heading, &fix.Battery
				row.Mock, row.Sent = true, int64(fix.Sent)
			}
			batch.Fixes, rows = append(batch.Fixes, fix), append(rows, row)
		}
		batch.Fixes = append(batch.Fixes, model.Fix{Seq: 9999, TS: presence.Millis(start + 2)}) // at 0, 0: not exported
		require.NoError(t, db.Append(t.Context(), []*model.Batch{batch}))
	}
	return rows
}

func TestExportEqualsTheStoredHistory(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	for _, database := range []string{"SQLite", "PostgreSQL"} {
		t.Run(database, func(t *testing.T) {
			cfg, start := nodetest.Config(t), time.Now().Add(-time.Hour).UnixMilli()
			if database == "PostgreSQL" {
				cfg.Store.URL = pgtest.URL(t)
			}
			want := storeHistories(t, &cfg, start)
			n, err := node.Open(t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
			require.NoError(t, err)
			defer func() { require.NoError(t, n.Close(context.Background())) }()
			api := &simSetup{base: n.PublicURL(), key: nodetest.Key, http: http.DefaultClient, console: &console{now: time.Now}}
			require.NoError(t, api.call(t.Context(), http.MethodDelete, "/v1/users/erased", nil))

			want = slices.DeleteFunc(want, func(r parquetRow) bool { return r.User == "erased" })
			require.Equal(t, want, exportedRows(t, api.base))
			require.Equal(t, want[:5005], exportedRows(t, api.base, "--user", "auth0|a+b, ..", "--user", ".."))
			want = slices.DeleteFunc(want, func(r parquetRow) bool { return r.TS < start+1 || r.TS >= start+3 })
			require.Equal(t, want, exportedRows(t, api.base, "--from", fmt.Sprint(start+1), "--to", fmt.Sprint(start+3)))
			require.Empty(t, exportedRows(t, api.base, "--user", "idle"))

			api.key = "not-the-key"
			require.ErrorContains(t, api.call(t.Context(), http.MethodGet, "/v1/histories", nil), "API key")
		})
	}
}

// faultyNode serves a first page, and leaves the second to the test.
func faultyNode(t *testing.T, second http.HandlerFunc) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("cursor") {
			second(w, r)
			return
		}
		fmt.Fprint(w, `{"users":[{"user":"ann","fixes":[{"seq":1,"lat":1}]}],"next":"2"}`)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestExportRetriesAPageWithoutDuplicates(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	const page = `{"users":[{"user":"ann","fixes":[{"seq":2,"lat":1}]}]}`
	var attempts atomic.Int32
	url := faultyNode(t, func(w http.ResponseWriter, _ *http.Request) {
		switch attempts.Add(1) {
		case 1:
			w.WriteHeader(http.StatusServiceUnavailable)
		case 2:
			fmt.Fprint(w, page[:len(page)-2])
		default:
			fmt.Fprint(w, page)
		}
	})
	require.Equal(t, []parquetRow{{User: "ann", Seq: 1, Lat: 1}, {User: "ann", Seq: 2, Lat: 1}}, exportedRows(t, url))
}

func TestExportThatFailsLeavesNothingReadable(t *testing.T) {
	servers.Integration(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "out.parquet")
	left := func() []string {
		names, _ := filepath.Glob(filepath.Join(dir, "*"))
		return names
	}
	broken := faultyNode(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) })
	require.Error(t, exportFrom(broken, file).Run())
	require.Empty(t, left())
	piped, err := exportFrom(broken, "-").Output()
	require.Error(t, err)
	_, err = parquet.OpenFile(bytes.NewReader(piped), int64(len(piped)))
	require.Error(t, err)

	for files, signal := range []os.Signal{os.Interrupt, os.Kill} {
		var midway atomic.Bool
		cmd := exportFrom(faultyNode(t, func(_ http.ResponseWriter, r *http.Request) {
			midway.Store(true)
			<-r.Context().Done()
		}), file)
		require.NoError(t, cmd.Start())
		require.Eventually(t, midway.Load, patience, poll)
		require.NoError(t, cmd.Process.Signal(signal))
		require.Error(t, cmd.Wait())
		require.NoFileExists(t, file)
		require.Len(t, left(), files)
	}
	_, err = parquet.ReadFile[parquetRow](left()[0])
	require.Error(t, err)
}
