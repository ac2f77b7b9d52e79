//go:build faults

package localcluster

import (
	"bufio"
	"maps"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// The series that the scenarios judge.
const (
	listReads  = `kith_friend_reads_total{kind="all"}`
	userActors = `kith_actors{kind="user"}`
	linkItems  = `kith_link_items_total{direction="out"}`
	sockets    = "kith_connections"
	rebalanced = "kith_rebalanced_total"
	moves      = "kith_moves_total"
	nodeCPU    = "process_cpu_seconds_total"
)

// reading holds a value for each series, and for each metric name the sum of its series.
type reading map[string]float64

// scrape reads a node's metrics. It returns nil if the node does not answer.
func scrape(n *Node) reading {
	resp, err := httpClient.Get("http://" + n.Admin + "/metrics")
	if err != nil {
		return nil
	}
	defer resp.Body.Close()
	r, lines := reading{}, bufio.NewScanner(resp.Body)
	for lines.Scan() {
		line := lines.Text()
		i := strings.LastIndexByte(line, ' ')
		if value, err := strconv.ParseFloat(line[i+1:], 64); err == nil && i > 0 && line[0] != '#' {
			r[line[:i]] = value
			if name, _, labelled := strings.Cut(line[:i], "{"); labelled {
				r[name] += value
			}
		}
	}
	if lines.Err() != nil || r[nodeCPU] == 0 {
		return nil
	}
	return r
}

// get returns a value. A missing series fails the test, which would otherwise pass on a zero.
func (r reading) get(t *testing.T, series string) float64 {
	t.Helper()
	value, found := r[series]
	assert.True(t, found, "no node exports %s", series)
	return value
}

// meter holds the last reading of every process that has been a node.
type meter map[*servers.Process]reading

func (m meter) update(n *Node) {
	if r := scrape(n); r != nil {
		if m[n.Process] == nil {
			m[n.Process] = reading{}
		}
		maps.Copy(m[n.Process], r) // a stopping node unregisters metrics
	}
}

// total sums counters over all processes, and gauges over the running ones.
func (m meter) total(t *testing.T, nodes []*Node) reading {
	for _, n := range nodes {
		if !n.Exited() {
			m.update(n)
			assert.NotNil(t, m[n.Process], "%s has no metrics", n.Name)
		}
	}
	sum := reading{}
	for p, r := range m {
		for series, value := range r {
			if !p.Exited() || strings.Contains(series, "_total") {
				sum[series] += value
			}
		}
	}
	return sum
}

// since returns the increase of each counter.
func (r reading) since(before reading) reading {
	increase := reading{}
	for series, value := range r {
		increase[series] = value - before[series]
	}
	return increase
}
