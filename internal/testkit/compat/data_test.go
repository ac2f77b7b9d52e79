package compat

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	stores "github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

var formats = []string{
	"sqlite-2", "sqlite-12", "sqlite-14", "sqlite-21", "sqlite-24", "sqlite-30", "sqlite-36", "sqlite-40", "sqlite-40-0.9", "sqlite-44", "sqlite-48", "sqlite-55",
	"postgres-2", "postgres-10", "postgres-13", "postgres-19", "postgres-25", "postgres-30", "postgres-31", "postgres-35", "postgres-39", "postgres-46",
}

// recording is the content of NAME.json.
type recording struct {
	Now     int64                  `json:"now"`
	Browser model.PushSubscription `json:"browser"` // as it subscribed
	Calls   []call                 `json:"calls,omitempty"`
}

// load reads the recording of a format. With -record it first creates one that is missing.
func load(t *testing.T, format string) (r recording) {
	if !*install {
		t.Skip("runs in make compat")
	}
	file := filepath.Join("testdata", format+".json")
	if _, err := os.Stat(file); err != nil && *release != "" {
		record(t, format)
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &r))
	require.NotEmpty(t, r.Calls)
	return r
}

// TestMigrationKeepsEveryRow allows new tables, columns and rows, but no changed value.
func TestMigrationKeepsEveryRow(t *testing.T) {
	for _, format := range formats {
		t.Run(format, func(t *testing.T) {
			load(t, format)
			db := newDatabase(t, format)
			db.restore(t, format)
			before := map[string][]string{}
			for _, query := range db.queries(t) {
				before[query] = db.rows(t, query)
			}
			require.NotEmpty(t, before)

			cfg := config.Default()
			cfg.Store.URL = db.url
			store, err := stores.Open(t.Context(), &cfg, slog.New(slog.DiscardHandler))
			require.NoError(t, err)
			require.NoError(t, store.Close())

			for query, rows := range before {
				if format == "postgres-2" { // the migration renames this table
					query = strings.Replace(query, " FROM history", " FROM old_history", 1)
				}
				after := db.rows(t, query)
				for _, row := range rows {
					if !slices.Contains(after, row) {
						t.Errorf("%s: this row is lost or changed: %.200s", query, row)
					}
				}
			}
		})
	}
}

func TestResponsesMatchTheRelease(t *testing.T) {
	names := slices.Clone(formats)
	for _, format := range formats {
		if strings.HasPrefix(format, "postgres") {
			names = append(names, format+" compacted")
		}
	}
	for _, name := range names {
		format, compacted := strings.CutSuffix(name, " compacted")
		t.Run(name, func(t *testing.T) {
			recorded := load(t, format)
			s := restore(t, format, recorded.Browser)
			cfg := s.cfg
			// The node's clock is set back, because rooms, messages and positions expire. The archive
			// uses the real clock, and would otherwise take more days as the data gets older.
			age := time.Since(time.UnixMilli(recorded.Now))
			s.now = func() time.Time { return time.Now().Add(-age) }
			cfg.History.ArchiveAfter += age
			if compacted {
				compact(t, &cfg, format)
			}
			n, err := node.Open(t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler), Now: s.now})
			require.NoError(t, err)
			defer func() { require.NoError(t, n.Close(t.Context())) }()
			for _, call := range recorded.Calls {
				check := func(c require.TestingT) {
					requireIncludes(c, call.Body, s.do(c, call), fmt.Sprint(call.User, " ", call.Path))
				}
				// /v1/me lists the devices that the user's actor knows, and actors are restored after Open.
				if call.Poll || call.Path == "/v1/me" {
					require.EventuallyWithT(t, func(c *assert.CollectT) { check(c) }, time.Minute, 20*time.Millisecond)
				} else {
					check(t)
				}
				if call.Path == "/v1/fixes" && strings.Contains(string(call.Post), `"lat":47.1600`) && strings.Contains(string(call.Post), `"speed"`) {
					// For 0.4, this fix at walking speed was an arrival at School. Now it takes a stop.
					var walk struct{ Fixes []struct{ TS int64 } }
					require.NoError(t, json.Unmarshal(call.Post, &walk))
					call.Post = jsonf(`{"device":"phone","fixes":[{"seq":%d,"ts":%[1]d,"lat":47.1601,"lng":9.52,"mock":true}]}`, max(walk.Fixes[0].TS, s.now().UnixMilli())+1)
					s.do(t, call)
				}
			}
		})
	}
}

// compact converts and packs all history, and rewrites the objects that have late or deleted fixes.
func compact(t *testing.T, cfg *config.Config, format string) {
	history := postgres.HistoryOptions{ArchiveURL: cfg.History.ArchiveURL, ArchiveAfter: cfg.History.ArchiveAfter}
	db, err := postgres.Open(t.Context(), cfg.Store.URL, postgres.Options{History: history})
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	if format != "postgres-2" && format != "postgres-10" { // since 0.5, a dump records that its restored copy does not own the archive
		_, err := db.AdoptArchive(t.Context())
		require.NoError(t, err)
	}
	var done int
	progress := func(_ string, fixes int) { done = max(done, fixes) }
	require.NoError(t, db.PackHistory(t.Context(), true, progress))
	require.Positive(t, done)
	if done = 0; history.ArchiveURL != "" {
		require.NoError(t, db.ArchiveHistory(t.Context(), progress))
		require.Positive(t, done)
	}
}

// requireIncludes compares JSON values. Objects may have gained fields, but not a position.
func requireIncludes(t require.TestingT, want, got any, path string) {
	require.IsType(t, want, got, path)
	switch want := want.(type) {
	case map[string]any:
		if want["lat"] == nil {
			require.NotContains(t, got, "lat", path)
		}
		for field := range want {
			// Up to 0.11, the request of a greeting named its sender's account.
			if field == "user" && want["stranger"] == true && strings.Contains(path, ".requests[") {
				require.Regexp(t, "^s~", got.(map[string]any)[field], path)
				continue
			}
			// Up to 0.12, asking or blocking any id showed that user's name and colour.
			listedByID := want["stranger"] == nil && (strings.Contains(path, ".asked[") || strings.Contains(path, ".blocked["))
			withheld := (field == "name" || field == "color") && got.(map[string]any)[field] == nil
			if listedByID && withheld {
				continue
			}
			requireIncludes(t, want[field], got.(map[string]any)[field], path+"."+field)
		}
	case []any:
		require.Len(t, got, len(want), path)
		for i := range want {
			requireIncludes(t, want[i], got.([]any)[i], fmt.Sprintf("%s[%d]", path, i))
		}
	default:
		require.Equal(t, want, got, path)
	}
}
