package compat

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store/postgres"
)

var formats = []string{"sqlite-2", "sqlite-12", "sqlite-14", "postgres-2"}

// TestMigrationKeepsEveryRow allows new tables, columns and rows, but no changed value.
func TestMigrationKeepsEveryRow(t *testing.T) {
	for _, format := range formats {
		t.Run(format, func(t *testing.T) {
			cfg := nodetest.Config(t)
			db := restore(t, format, &cfg)
			before := map[string][]string{}
			for _, query := range db.queries(t) {
				before[query] = db.rows(t, query)
			}
			require.NotEmpty(t, before)

			var store io.Closer
			var err error
			if cfg.Store.Postgres() {
				store, err = postgres.Open(t.Context(), db.address, postgres.Options{})
			} else {
				store, err = node.OpenStore(t.Context(), &cfg, slog.New(slog.DiscardHandler))
			}
			require.NoError(t, err)
			require.NoError(t, store.Close())

			for query, rows := range before {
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
	for _, name := range append(formats, "postgres-2 converted") {
		format, convert := strings.CutSuffix(name, " converted")
		t.Run(name, func(t *testing.T) {
			var recorded struct {
				Now   int64
				Calls []struct {
					User presence.PublicID // "" = Key
					Key  string            // of a device or browser; "" = the API key
					Path string
					Post json.RawMessage // nil = a GET request
					Body any
				}
			}
			text, err := os.ReadFile(filepath.Join("testdata", format+".json"))
			require.NoError(t, err)
			require.NoError(t, json.Unmarshal(text, &recorded))
			require.NotEmpty(t, recorded.Calls)

			cfg, age := nodetest.Config(t), time.Since(time.UnixMilli(recorded.Now))
			restore(t, format, &cfg)
			if convert {
				db, err := postgres.Open(t.Context(), cfg.Store.URL, postgres.Options{})
				require.NoError(t, err)
				var converted int
				require.NoError(t, db.PackHistory(t.Context(), false, func(_ string, fixes int) { converted = fixes }))
				require.Positive(t, converted)
				require.NoError(t, db.Close())
			}
			now := func() time.Time { return time.Now().Add(-age) } // rooms expire
			n, err := node.Open(t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler), Now: now})
			require.NoError(t, err)
			defer func() { require.NoError(t, n.Close(t.Context())) }()
			auth, err := node.NewAuth(&cfg)
			require.NoError(t, err)
			for _, call := range recorded.Calls {
				bearer := cmp.Or(call.Key, nodetest.Key)
				if call.User != "" {
					bearer, err = auth.Issue(call.User, time.Hour, now())
					require.NoError(t, err)
				}
				check := func(c require.TestingT) {
					requireIncludes(c, call.Body, request(t.Context(), c, n.PublicURL()+call.Path, bearer, call.Post), fmt.Sprint(call.User, call.Path))
				}
				if call.Path != "/v1/me" {
					check(t)
					continue
				}
				// It lists the devices that the user's actor knows, and actors are restored after Open.
				require.EventuallyWithT(t, func(c *assert.CollectT) { check(c) }, time.Minute, 100*time.Millisecond)
			}
		})
	}
}

func request(ctx context.Context, t require.TestingT, url, bearer string, post []byte) (body any) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, bytes.NewReader(post))
	require.NoError(t, err)
	if post != nil {
		req.Method = http.MethodPost
		req.Header.Set("Content-Type", "application/json")
	}
	req.Header.Set("Authorization", "Bearer "+bearer)
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.Equal(t, http.StatusOK, resp.StatusCode, url)
	require.NoError(t, json.NewDecoder(resp.Body).Decode(&body))
	return body
}

// requireIncludes compares JSON values. Objects may have gained fields.
func requireIncludes(t require.TestingT, want, got any, path string) {
	require.IsType(t, want, got, path)
	switch want := want.(type) {
	case map[string]any:
		for field := range want {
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
