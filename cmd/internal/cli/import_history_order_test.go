package cli

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cmd/internal/trackfile"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// withinAMinute returns a track with a point at each latitude, in each format that rounds times.
func withinAMinute(lats ...int) map[string]string {
	var rows, devices, path []string
	for _, lat := range lats {
		rows = append(rows, fmt.Sprintf("2024-05-01 10:00,%d,9", lat))
		devices = append(devices, fmt.Sprintf("a,2024-05-01 10:00,%d,9\nb,2024-05-01 10:%02d,0,1", lat, lat))
		path = append(path, fmt.Sprintf(`{"point":"geo:%d,9","durationMinutesOffsetFromStartTime":"0"}`, lat))
	}
	return map[string]string{
		"table":    "time,lat,lng\n" + strings.Join(rows, "\n"),
		"devices":  "device,time,lat,lng\n" + strings.Join(devices, "\n"),
		"timeline": `[{"startTime":"2024-05-01T10:00:00Z","timelinePath":[` + strings.Join(path, ",") + "]}]",
	}
}

func TestImportHistory_PointsOfOneTimeKeepTheOrderOfTheFile(t *testing.T) {
	for _, kind := range []string{"SQLite", "PostgreSQL"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			cfg := nodetest.Config(t)
			if kind == "PostgreSQL" {
				cfg.Store.URL = pgtest.URL(t)
			}
			db, err := database.Open(t.Context(), &cfg, slog.New(slog.DiscardHandler))
			require.NoError(t, err)
			defer db.Close()
			read := func(text string, each func(trackfile.Row) error) {
				in, err := trackfile.Open("-", strings.NewReader(text), trackfile.Options{Now: 1_800_000_000_000})
				require.NoError(t, err)
				defer in.Close()
				_, err = in.Read(func(int64) {}, each)
				require.NoError(t, err)
			}
			add := func(user presence.UserID, text string) (added int) {
				out := historyAppender{history: shortPages{db}, user: user}
				read(text, func(row trackfile.Row) error { return out.add(t.Context(), row) })
				require.NoError(t, out.flush(t.Context()))
				return out.added
			}
			latitudes := func(user presence.UserID) (all []int) {
				page, err := db.Query(t.Context(), store.HistoryQuery{User: user, Limit: 100})
				require.NoError(t, err)
				for _, row := range page.Rows {
					if row.Device != "import:b" {
						all = append(all, int(row.Fix.At.Lat/1e7))
					}
				}
				return all
			}
			newUser := func(name string) presence.UserID {
				u, _, err := db.Ensure(t.Context(), presence.PublicID(name), 1)
				require.NoError(t, err)
				return u.ID
			}

			for format, text := range withinAMinute(5, 1, 4, 5, 2, 3) {
				user := newUser(format)
				add(user, text)
				require.Equal(t, []int{5, 1, 4, 2, 3}, latitudes(user), format)
				require.Zero(t, add(user, text), format)
				add(user, withinAMinute(2, 3, 8, 6, 7)[format])
				require.Equal(t, []int{5, 1, 4, 2, 3, 8, 6, 7}, latitudes(user), "%s: the next file continues the minute", format)

				// Release 0.12 stored the rows as they are read.
				user = newUser("earlier-" + format)
				read(text, func(row trackfile.Row) error {
					return db.Append(t.Context(), []*model.Batch{{User: user, Device: row.Device, Fixes: []model.Fix{row.Fix}}})
				})
				require.Zero(t, add(user, text), format)
			}
		})
	}
}

// Among this many points of one time, several have the same hash of their position.
func TestImportHistory_KeepsAllPointsOfOneDate(t *testing.T) {
	cfg, text := nodetest.Config(t), []byte("date,lat,lng\n")
	for i := range 1000 {
		text = fmt.Appendf(text, "2024-05-01,47.%04d,9\n", i)
	}
	require.Contains(t, importHistory(&cfg, "ann", "-", text), "1000 new, 0 already stored")
	require.Contains(t, importHistory(&cfg, "ann", "-", text), "0 new, 1000 already stored")
}
