package localcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// patience bounds waits for which no time is promised.
const patience = 3 * time.Minute

func start(t *testing.T, opt Options) *Cluster {
	t.Helper()
	servers.Need(t, slices.Sorted(maps.Keys(Programs))...)
	if opt.Binary == "" {
		opt.Binary = currentBinary(t)
	}
	c, err := Start(t.Context(), opt)
	require.NoError(t, err)
	t.Cleanup(func() {
		defer c.Close()
		for _, n := range c.Nodes {
			if text, err := os.ReadFile(filepath.Join(c.Dir, n.Name, "log")); err == nil && t.Failed() {
				lines := strings.Split(string(text), "\n")
				t.Logf("end of the log of %s:\n%s", n.Name, strings.Join(lines[max(0, len(lines)-30):], "\n"))
			}
		}
	})
	return c
}

func currentBinary(t *testing.T) string {
	path, err := binary.Build(t.TempDir())
	require.NoError(t, err)
	return path
}

// eventually polls check until it succeeds and returns how long that took.
func eventually(t *testing.T, within time.Duration, check func() error) time.Duration {
	t.Helper()
	progress := time.Tick(30 * time.Second)
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		err := check()
		if err == nil {
			return time.Since(began).Round(100 * time.Millisecond)
		}
		if time.Since(began) > within {
			t.Fatalf("after %v: %v", within, err)
		}
		select {
		case <-progress:
			t.Logf("still waiting: %.200s", strings.ReplaceAll(err.Error(), "\n", "; "))
		default:
		}
	}
}

// summary turns a list of problems into an error that shows the first few.
func summary(problems []string) error {
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("%d problems:\n%s", len(problems), strings.Join(problems[:min(len(problems), 8)], "\n"))
}

var httpClient = &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 16}}

// call makes a request with JSON bodies; in and out may be nil.
func call(ctx context.Context, method, url, bearer string, in, out any) error {
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, url, &body)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+bearer)
	req.Header.Set("Content-Type", "application/json")
	resp, err := httpClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= 300 {
		return fmt.Errorf("%s %s: %s: %s", method, url, resp.Status, text)
	}
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(text, out)
}

type historyRow struct {
	Device string
	kith.Fix
}

func (c *Cluster) history(t *testing.T, user string) []historyRow {
	t.Helper()
	var page struct{ Fixes []historyRow }
	eventually(t, patience, func() error { // the API key is rate limited
		return call(t.Context(), http.MethodGet, c.URL+"/v1/users/"+url.PathEscape(user)+"/history?limit=10000", c.APIKey, nil, &page)
	})
	return page.Fixes
}

func (c *Cluster) nearby(ctx context.Context, user string) (map[string]kith.Friend, error) {
	token, err := c.Token(user)
	if err != nil {
		return nil, err
	}
	var body struct{ Near []kith.Friend }
	err = call(ctx, http.MethodGet, c.URL+"/v1/nearby", token, nil, &body)
	view := map[string]kith.Friend{}
	for _, f := range body.Near {
		view[f.User] = f
	}
	return view, err
}
