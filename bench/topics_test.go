package bench

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// topics are the sections of the table in docs/benchmarks.md. A figure goes into the
// first one that matches its name.
var topics = []struct {
	title string
	names *regexp.Regexp
}{
	{"Fixes on one node", regexp.MustCompile(`^(CPU of a node|fixes end to end|fix to)`)},
	{"Connections", regexp.MustCompile(`^process memory|login|full view`)},
	{"Clusters", regexp.MustCompile(`nodes|node to node|proxied`)},
	{"History, import and export", regexp.MustCompile(`history|archive|export|imported`)},
	{"Location cache and feed", regexp.MustCompile(`location cache|feed`)},
	{"Rooms and strangers", regexp.MustCompile(`room|strangers`)},
	{"Other", regexp.MustCompile(``)},
}

// omitted matches the figures that only the terminal shows.
var omitted = regexp.MustCompile(strings.Join([]string{
	// Sections of the page that are written by hand have these.
	`^three nodes at|per login with 400|per reconnect|^account changes|^CPU of following|^webhook events`,
	// Microbenchmarks, and variants of a row that the page has.
	`^(deliveries|fix through|frame:|heap of|bytes between|CPU of both|peak memory, Parquet)`,
	`15 000 open|that rate, p50|beside 1 000 webhook|already holds|first hour|commits, up to|with \d+ million stored`,
	`^archive: (size|fixes)|fixes from PostgreSQL$|imported into SQLite|a view after|^fix to ack|cache, p99|^feed: (channels|most|a frozen)|for 5 s$`,
}, "|"))

var thousands = regexp.MustCompile(`\d( \d{3})+\b`)

// byTopic is the table for the manual, which states the present: it has no goals and no
// comparisons with earlier releases.
func (t *table) byTopic(machine string) string {
	rows := make([]string, len(topics))
	for _, runs := range t.lines {
		f := middle(runs)
		if omitted.MatchString(f.Name) {
			continue
		}
		baseline := "| |"
		if f.Peer != "" && f.Peer != "previous release" {
			baseline = fmt.Sprintf("%s| %s |", quantity(f.Than, ""), f.Peer)
		}
		for i, topic := range topics {
			if topic.names.MatchString(f.Name) {
				row := fmt.Sprintf("| %s (%s) | %s| %s\n", f.Name, f.Unit, quantity(f.Value, ""), baseline)
				rows[i] += thousands.ReplaceAllStringFunc(row, strings.NewReplacer(" ", ",").Replace)
				break
			}
		}
	}
	var b strings.Builder
	b.WriteString(machine + "\n")
	for i, topic := range topics {
		if rows[i] != "" {
			fmt.Fprintf(&b, "\n### %s\n\n| Measurement | Kith | Baseline | Compared with |\n|---|--:|--:|---|\n%s", topic.title, rows[i])
		}
	}
	return b.String()
}

func TestTable_for_the_manual_is_grouped_and_has_no_goals_or_releases(t *testing.T) {
	var results table
	results.add(figure{Name: "something new", Unit: "ns", Value: 1.5})
	results.add(figure{Name: "CPU of a login", Unit: "µs", Value: 1700, Peer: "previous release", Than: 2100, Ratio: 3})
	results.add(figure{Name: "fix to push", Unit: "ms", Value: 2, Peer: "relay", Than: 1, Ratio: 0.5, Goal: "≥ 0.5"})
	results.add(figure{Name: "frame: decode-fix", Unit: "ns", Value: 300})
	const head = "\n\n| Measurement | Kith | Baseline | Compared with |\n|---|--:|--:|---|\n"
	require.Equal(t, "a machine\n"+
		"\n### Fixes on one node"+head+"| fix to push (ms) | 2.00 | 1.00 | relay |\n"+
		"\n### Connections"+head+"| CPU of a login (µs) | 1,700 | | |\n"+
		"\n### Other"+head+"| something new (ns) | 1.50 | | |\n", results.byTopic("a machine"))
}
