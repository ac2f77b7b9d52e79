package localcluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func readConfig(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join("../../../configs", name))
	require.NoError(t, err)
	return string(text)
}

func TestEveryAlertFires(t *testing.T) {
	t.Parallel()
	servers.Need(t, "promtool")
	out, err := exec.Command("promtool", "test", "rules", "../../../configs/alerts_test.yaml").CombinedOutput()
	require.NoError(t, err, "%s", out)
	for _, alert := range regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(readConfig(t, "alerts.yaml"), -1) {
		require.Contains(t, readConfig(t, "alerts_test.yaml"), `"`+alert[1]+`"`)
	}
}

// prometheus is the address of a server that scrapes a cluster, and has the supplied alert rules.
type prometheus string

func startPrometheus(t *testing.T, c *Cluster) prometheus {
	servers.Need(t, "prometheus")
	dir := t.TempDir()
	config := fmt.Sprintf(`global: {scrape_interval: 2s, evaluation_interval: 2s}
rule_files: [alerts.yaml]
scrape_configs: [{job_name: kith, static_configs: [{targets: [%q, %q, %q]}]}]`, c.Nodes[0].Admin, c.Nodes[1].Admin, c.Nodes[2].Admin)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.yaml"), []byte(config), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "alerts.yaml"), []byte(readConfig(t, "alerts.yaml")), 0o600))
	address, err := port.Spare()
	require.NoError(t, err)
	server, err := servers.Launch(exec.Command("prometheus", "--config.file=config.yaml", "--storage.tsdb.path=data", "--web.listen-address="+address), dir)
	require.NoError(t, err)
	t.Cleanup(server.Stop)
	return prometheus(address)
}

// query returns the series that an expression has now.
func (p prometheus) query(t *testing.T, expression string) ([]any, error) {
	var response struct{ Data struct{ Result []any } }
	err := call(t.Context(), http.MethodGet, "http://"+string(p)+"/api/v1/query?query="+url.QueryEscape(expression), "", nil, &response)
	return response.Data.Result, err
}

// await waits until an expression has a series.
func (p prometheus) await(t *testing.T, expression string) {
	t.Helper()
	eventually(t, patience, func() error {
		series, err := p.query(t, expression)
		if err == nil && len(series) == 0 {
			return fmt.Errorf("no data for %s", expression)
		}
		return err
	})
}

// checkDashboard checks that each panel has data, and that the metrics in the alert rules exist.
func checkDashboard(t *testing.T, c *Cluster) {
	server := startPrometheus(t, c)
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	require.NoError(t, json.Unmarshal([]byte(readConfig(t, "grafana.json")), &dashboard))
	require.NotEmpty(t, dashboard.Panels)
	queries := regexp.MustCompile(`\b(kith|process)_\w+`).FindAllString(readConfig(t, "alerts.yaml"), -1)
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, strings.NewReplacer("$instance", ".+", "$__rate_interval", "1m").Replace(target.Expr))
		}
	}
	for _, query := range queries {
		server.await(t, query+" >= 0") // not NaN
	}
}
