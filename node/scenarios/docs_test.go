package scenarios

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// manual returns a page of docs.
func manual(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + page)
	require.NoError(t, err)
	return string(text)
}

// rows are the rows of the tables of a page, by what their first column has
// between backquotes.
func rows(t *testing.T, page string, first *regexp.Regexp) map[string][]string {
	t.Helper()
	out := map[string][]string{}
	for line := range strings.SplitSeq(page, "\n") {
		if !strings.HasPrefix(line, "| `") {
			continue
		}
		cells := strings.Split(strings.Trim(line, "|"), "|")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if name := strings.Trim(cells[0], "`"); first.MatchString(name) {
			require.NotContains(t, out, name, "two rows")
			out[name] = cells[1:]
		}
	}
	return out
}

var (
	described  = regexp.MustCompile(`fqName: "(kith_[a-z0-9_]+)"`)
	metricName = regexp.MustCompile(`^kith_[a-z0-9_]+$`)
	inText     = regexp.MustCompile(`\bkith_[a-z0-9_]+\b`)
	keyName    = regexp.MustCompile(`^[a-z]+(\.[a-z0-9_]+)+$`)
)

// TestOperations_HasEveryMetric asks a running node which metrics there are, also
// those that have had no value yet.
func TestOperations_HasEveryMetric(t *testing.T) {
	t.Parallel()
	there := map[string]bool{}
	for _, with := range []*membership.Override{nil, {Secret: []byte(nodetest.Secret)}} {
		cfg := nodetest.Config(t)
		cfg.Redis.URL = "redis://" + miniredis.RunT(t).Addr()
		cfg.Feed.Ring = []string{cfg.Redis.URL}
		opt := quiet()
		opt.Command.Cluster, opt.OnPosition = with, func(context.Context, *node.Node, node.Position) {}
		n, err := openNode(t.Context(), cfg, opt)
		require.NoError(t, err)
		descs := make(chan *prometheus.Desc)
		go func() {
			n.Metrics.Describe(descs)
			close(descs)
		}()
		for d := range descs {
			if m := described.FindStringSubmatch(d.String()); m != nil {
				there[m[1]] = true
			}
		}
		require.NoError(t, n.Close(t.Context()))
	}
	require.Greater(t, len(there), 40)
	there["kith_store_wait_seconds"], there["kith_store_xid_age"], there["kith_store_snapshot_age"] = true, true, true // only with PostgreSQL; package localcluster scrapes them
	there["kith_store_standby_missing"] = true                                                                         // likewise
	there["kith_store_table_locked"] = true                                                                            // only with PostgreSQL; see TestH1_ALockedTableIsNamed

	there["kith_health_problem"] = true // in a registry of its own; see alertsFor

	page := manual(t, "metrics.md")
	table := rows(t, page, metricName)
	for name := range there {
		require.Contains(t, table, name, "docs/metrics.md has no row for it")
	}
	for _, other := range []string{"clients.md", "cluster.md", "configuration.md", "failures.md", "troubleshooting.md"} {
		page += manual(t, other)
	}
	for _, name := range inText.FindAllString(page, -1) {
		require.True(t, there[name], "the manual names %s, which no node has", name)
	}
}

// TestOperations_HasEveryKeyWithItsDefault compares the table with what config
// print shows.
func TestOperations_HasEveryKeyWithItsDefault(t *testing.T) {
	t.Parallel()
	c, origin, err := config.Load(config.Sources{})
	require.NoError(t, err)
	var printed bytes.Buffer
	require.NoError(t, config.Print(&printed, c, origin))
	table := rows(t, manual(t, "configuration.md"), keyName)
	section, subsection, there := "", "", map[string]bool{} // keys and their sections
	for line := range strings.Lines(printed.String()) {
		line, _, _ = strings.Cut(line, " # ")
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		if !strings.HasPrefix(line, " ") {
			section = name
			continue
		}
		if !strings.HasPrefix(line, "    ") {
			subsection = ""
		}
		if value == "" {
			subsection = name + "."
			continue
		}
		key := section + "." + subsection + name
		require.Contains(t, table, key, "docs/configuration.md has no row for it")
		require.Equal(t, "`"+strings.TrimSpace(value)+"`", table[key][0], key)
		there[section], there[key] = true, true
	}
	for key := range table {
		section, _, _ := strings.Cut(key, ".")
		require.True(t, there[key] || !there[section], "docs/configuration.md has %s, which no node knows", key)
	}
}

// TestOperations_HasEveryCode looks for each close code and error code.
func TestOperations_HasEveryCode(t *testing.T) {
	t.Parallel()
	page := manual(t, "troubleshooting.md")
	for _, code := range wire.CloseCodes() {
		info, _ := wire.CloseInfo(code)
		require.Contains(t, page, fmt.Sprintf("\n| %d | %s | ", code, info.Name))
	}
	for _, code := range wire.Codes() {
		require.Contains(t, page, "`"+code.String()+"`")
	}
}
