package cli

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cmd/internal/trackfile"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// importHistory runs the command in this process and returns what it printed.
func importHistory(cfg *config.Config, user, file string, text []byte) string {
	var out bytes.Buffer
	run([]string{
		"import", "history", user, file, "--set", "node.data=" + cfg.Node.Data, "--set", "store.url=" + cfg.Store.URL,
		"--set", "auth.hs256_secret=" + nodetest.Secret, "--set", "auth.api_keys=" + nodetest.Key,
	}, &console{in: bytes.NewReader(text), out: &out, err: &out, now: time.Now})
	return out.String()
}

func withNode(t *testing.T, cfg config.Config, do func(api *simSetup)) {
	n, err := node.Open(t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	defer func() { require.NoError(t, n.Close(context.Background())) }()
	do(&simSetup{base: n.PublicURL(), key: nodetest.Key, http: http.DefaultClient, console: &console{now: time.Now}})
}

// storeReports stores four fixes for ann as her devices would have reported them.
func storeReports(t *testing.T, cfg *config.Config, start presence.Millis) {
	db, err := database.Open(t.Context(), cfg, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer db.Close()
	ann, _, err := db.Ensure(t.Context(), "ann", start)
	require.NoError(t, err)
	for i, device := range []model.DeviceID{"phone", "=Zoë’s; -1;", " padded ", "phone"} {
		ts := start + presence.Millis(i)
		fix := model.Fix{
			At: geo.Point{Lat: -335_000_001, Lng: int32(i)}, Seq: uint64(i), TS: ts, Sent: ts + presence.Millis(i%2)*90_000,
			Accuracy: 8, Altitude: -2.5, Speed: presence.Unset(), Heading: 359.9, Battery: 0.8, Mock: i == 3,
		}
		require.NoError(t, db.Append(t.Context(), []*model.Batch{{User: ann.ID, Device: device, Fixes: []model.Fix{fix}}}))
	}
}

func TestImportHistoryReadsKithsExports(t *testing.T) {
	for _, database := range []string{"SQLite", "PostgreSQL"} {
		t.Run(database, func(t *testing.T) {
			t.Parallel()
			cfg, exports := nodetest.Config(t), map[string][]byte{}
			if database == "PostgreSQL" {
				cfg.Store.URL = pgtest.URL(t)
			}
			storeReports(t, &cfg, presence.Millis(time.Now().Add(-time.Second).UnixMilli()))
			withNode(t, cfg, func(api *simSetup) {
				for _, format := range []string{"csv", "geojson", "gpx"} {
					status, text, err := api.once(t.Context(), http.MethodGet, "/v1/users/ann/history?format="+format)
					require.NoError(t, err)
					require.Equal(t, http.StatusOK, status)
					exports[format] = text
				}
			})
			require.Contains(t, importHistory(&cfg, "bob", "-", exports["csv"]), "4 new, 0 already stored")
			for format, text := range exports {
				require.Contains(t, importHistory(&cfg, "ann", "-", text), "0 new, 4 already stored", format)
				require.Contains(t, importHistory(&cfg, "bob", "-", text), "0 new, 4 already stored", format)
			}
			withNode(t, cfg, func(api *simSetup) {
				var ann, bob httpapi.HistoryBody
				require.NoError(t, api.call(t.Context(), http.MethodGet, "/v1/users/ann/history", &ann))
				require.NoError(t, api.call(t.Context(), http.MethodGet, "/v1/users/bob/history", &bob))
				for i, device := range []model.DeviceID{"import:phone", "import:=Zoë’s; -1;", "import:padded", "import:phone"} {
					ann.Fixes[i].Device = device
				}
				require.Equal(t, ann, bob)
			})
		})
	}
}

func TestDeletedHistoryCanBeImportedAgain(t *testing.T) {
	cfg, text := nodetest.Config(t), []byte("time,lat,lng\n2024-05-01,1,1\n2024-05-02,2,2\n2024-05-03,3,3\n")
	require.Contains(t, importHistory(&cfg, "ann", "-", text), "3 new")
	other := []byte("device,time,lat,lng\nold phone,2024-05-01,4,4\n")
	_, undo, _ := strings.Cut(importHistory(&cfg, "ann", "-", other), "DELETE ")
	withNode(t, cfg, func(api *simSetup) {
		require.NoError(t, api.call(t.Context(), http.MethodDelete, strings.TrimSpace(undo), nil))
		require.NoError(t, api.call(t.Context(), http.MethodDelete, "/v1/users/ann/history?from=2024-05-02&to=2024-05-03", nil))
		require.ErrorContains(t, api.call(t.Context(), http.MethodDelete, "/v1/users/bob/history", nil), "404")
	})
	require.Contains(t, importHistory(&cfg, "ann", "-", text), "1 new, 2 already stored")
	require.Contains(t, importHistory(&cfg, "ann", "-", other), "1 new, 0 already stored")
}

func TestImportHistory_TheUndoDeletesOnlyThatImport(t *testing.T) {
	// track has a point on each of these days of May, at a latitude.
	track := func(lat int, days ...int) []byte {
		text := []byte("time,lat,lng\n")
		for _, day := range days {
			text = fmt.Appendf(text, "2024-05-%02d,%d,%[1]d\n", day, lat)
		}
		return text
	}
	cases := map[string]struct {
		earlier, undone []byte
		calls, remains  int // remains counts the fixes of the undone import
	}{
		"later":       {track(1, 1, 2), track(1, 3, 4), 1, 0},
		"within":      {track(1, 1, 9), track(1, 3, 4), 1, 0},
		"around":      {track(1, 3, 4), track(1, 9, 1, 2), 2, 0},
		"alternating": {track(1, 2, 4), track(1, 1, 3, 5), 3, 0},
		"extended":    {track(1, 1, 2), track(1, 1, 2, 3), 1, 0},
		"repeated":    {track(1, 1, 2), track(1, 1, 2), 0, 0},
		"same-time":   {track(1, 2), track(2, 1, 2), 1, 1},
	}
	cfg, printed := nodetest.Config(t), map[string]string{}
	for user, c := range cases {
		importHistory(&cfg, user, "-", c.earlier)
		printed[user] = importHistory(&cfg, user, "-", c.undone)
	}
	withNode(t, cfg, func(api *simSetup) {
		for user, c := range cases {
			calls := regexp.MustCompile(`DELETE (\S+)`).FindAllStringSubmatch(printed[user], -1)
			for _, call := range calls {
				require.NoError(t, api.call(t.Context(), http.MethodDelete, call[1], nil))
			}
			var left httpapi.HistoryBody
			require.NoError(t, api.call(t.Context(), http.MethodGet, "/v1/users/"+user+"/history", &left))
			require.Len(t, left.Fixes, bytes.Count(c.earlier, []byte("\n"))-1+c.remains, user)
			require.Len(t, calls, c.calls, user)
			require.Equal(t, c.remains > 0, strings.Contains(printed[user], "no call deletes 1 of the new fixes"), printed[user])
		}
	})
	for user, c := range cases {
		require.Contains(t, importHistory(&cfg, user, "-", c.earlier), ": 0 new")
	}
}

func TestImportHistoryInSeveralCommits(t *testing.T) {
	cfg, text := nodetest.Config(t), []byte("ts,lat,lng\n")
	for i := range importCommit + 1 {
		text = fmt.Appendf(text, "%d,1,2\n", 1_700_000_000-i)
	}
	require.Contains(t, importHistory(&cfg, "ann", "-", text), "4001 new, 0 already stored")
	require.Contains(t, importHistory(&cfg, "ann", "-", text), "0 new, 4001 already stored")
}

func TestImportHistoryRefusesAnOversizedFile(t *testing.T) {
	cfg, file := nodetest.Config(t), filepath.Join(t.TempDir(), "Records.json")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	require.NoError(t, os.Truncate(file, trackfile.MaxSize+1)) // sparse
	require.Contains(t, importHistory(&cfg, "ann", file, nil), "limit of 8 GiB")
}

// shortPages makes findStored cross many pages with few rows.
type shortPages struct{ store.History }

func (s shortPages) Query(ctx context.Context, q store.HistoryQuery) (store.HistoryPage, error) {
	q.Limit = 3
	return s.History.Query(ctx, q)
}

func TestHistoryAppenderCountsEachRowOnceInAnyOrder(t *testing.T) {
	cfg := nodetest.Config(t)
	db, err := database.Open(t.Context(), &cfg, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	defer db.Close()
	ann, _, err := db.Ensure(t.Context(), "ann", 1)
	require.NoError(t, err)
	out, random, distinct := historyAppender{history: shortPages{db}, user: ann.ID}, rand.New(rand.NewPCG(1, 2)), map[string]bool{}
	for range 20 {
		lines := []string{"ts,lat,lng"}
		for range 1 + random.IntN(30) {
			line := fmt.Sprintf("%d,%d,9", 1_700_000_000+random.IntN(40), random.IntN(8))
			lines, distinct[line] = append(lines, line), true
		}
		in, err := trackfile.Open("-", strings.NewReader(strings.Join(lines, "\n")), trackfile.Options{Now: 1_800_000_000_000})
		require.NoError(t, err)
		_, err = in.Read(func(int64) {}, func(row trackfile.Row) error { return out.add(t.Context(), row) })
		require.NoError(t, err)
		require.NoError(t, out.flush(t.Context()))
		require.Equal(t, len(distinct), out.added)
	}
	page, err := db.Query(t.Context(), store.HistoryQuery{User: ann.ID, Limit: store.MaxPage})
	require.NoError(t, err)
	require.Len(t, page.Rows, len(distinct))
}
