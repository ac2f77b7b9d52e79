package docs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// quotation is a phrase of the README's Performance section. Each %s is a figure from benchmarks.md.
type quotation struct {
	phrase  string
	sources []source
}

// source returns a figure of benchmarks.md.
type source func(page string) (string, error)

func quotations() []quotation {
	const fixes, hour, node = "Compared with", "Nodes, ms", "| One node |" // the tables, by their headers
	const perFix = `CPU of a node per fix at [\d,]+ fixes/s`
	quote := func(phrase string, sources ...source) quotation { return quotation{phrase, sources} }
	return []quotation{
		quote("on %s vCPUs of a %s GHz Intel Xeon", sentence(`%s vCPUs of a`), sentence(`%s GHz Intel Xeon`)),
		quote("has %s friends online, %s of them in range", sentence(`each user has %s friends online`), sentence(`of which %s are in range`)),
		quote("varies by up to a factor of %s,", sentence(`varies by up to a factor of %s`)),
		quote("vary by up to %s %%", sentence(`ratios vary by up to %s %`)),
		quote("One node, %s fixes/s", sentence(`CPU of a node per fix at %s fixes/s`)),
		quote("| %s µs of CPU per fix | %s µs |", cell(fixes, perFix, "Kith"), cell(fixes, perFix, "Baseline")),
		quote("| %s phones on %s nodes", sentence(`runs %s simulated phones`), sentence(`simulated phones against %s nodes`)),
		quote("CPU per user and hour: %s ms in the nodes, %s in Redis and %s in PostgreSQL",
			cell(hour, "Kith", "Nodes, ms"), cell(hour, "Kith", "Redis, ms"), cell(hour, "Kith", "PostgreSQL, ms")),
		quote("| %s, %s and %s ms |",
			cell(hour, "Centrifugo", "Nodes, ms"), cell(hour, "Centrifugo", "Redis, ms"), cell(hour, "Centrifugo", "PostgreSQL, ms")),
		quote("One node, %s phones (%s %% at rest)", sentence(`connects %s such phones to one node`), sentence(`%s % of phones rest`)),
		quote("| %s ms of CPU per user and hour", cell(node, "CPU per user and hour, ms", "")),
		quote("; %s kB of memory per user", cell(node, "Resident memory per user, kB", "")),
		quote("99 %% of positions reach friends within %s ms", cell(node, "Fix to push, p99, ms", "")),
		quote("needs %s times the CPU time", sentence(`**Geometric mean** | **%s**`)),
		quote("takes %s bytes, against %s.", sentence(`sharded, %s dedicated`), sentence(`dedicated, %s in Erlang`)),
		quote("for up to %s users", sentence(`%s | Calculated from`)),
	}
}

func TestReadme_quotes_the_figures_of_the_benchmarks(t *testing.T) {
	_, section, found := strings.Cut(readFile(t, "../README.md"), "\n## Performance\n")
	require.True(t, found, "README.md has no section Performance")
	section, _, _ = strings.Cut(section, "\n## ")
	unchecked, page := oneLine(section), readFile(t, "benchmarks.md")
	for _, q := range quotations() {
		want, pattern := q.expect(t, page)
		got := pattern.FindString(unchecked)
		if got == "" {
			t.Errorf("README.md, Performance: write %q, or change that phrase in quotations", want)
			continue
		}
		if got != want {
			t.Errorf("README.md, Performance: replace %q with %q", got, want)
		}
		unchecked = strings.Replace(unchecked, got, "|", 1) // the next phrase may begin with the same bar
	}
	for _, figure := range regexp.MustCompile(`\d[^|;]{0,30}`).FindAllString(unchecked, -1) {
		t.Errorf("README.md, Performance: %q has no source; add its phrase to quotations", figure)
	}
}

// expect returns the phrase with the figures of the page, and a pattern for it with any figures.
func (q quotation) expect(t *testing.T, page string) (string, *regexp.Regexp) {
	var figures []any
	for _, read := range q.sources {
		figure, err := read(page)
		if err != nil {
			t.Errorf("benchmarks.md: %v; correct the source of %q in quotations", err, q.phrase)
			figure = "?"
		}
		figures = append(figures, figure)
	}
	return fmt.Sprintf(q.phrase, figures...), patternOf(strings.ReplaceAll(q.phrase, "%%", "%"))
}

// patternOf matches a text in which each %s stands for a figure, in digits or as a word.
func patternOf(text string) *regexp.Regexp {
	const figure = `(\d+(?:[.,]\d+)*(?: million)?|[a-z]+)`
	return regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(text), "%s", figure))
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// sentence reads the figure that stands at the %s of a text. All occurrences must agree.
func sentence(text string) source {
	return func(page string) (string, error) {
		var figures []string
		for _, m := range patternOf(text).FindAllStringSubmatch(oneLine(page), -1) {
			figures = append(figures, m[1])
		}
		return only(figures, fmt.Sprintf("the words %q", text))
	}
}

// cell reads a table whose header contains the text table. row is a pattern for the start of the
// first cell, and column is the text of a header cell.
func cell(table, row, column string) source {
	return func(page string) (string, error) {
		var figures []string
		label := regexp.MustCompile("^" + row)
		for block := range strings.SplitSeq(page, "\n\n") {
			header, body, _ := strings.Cut(block, "\n")
			at := slices.Index(cellsOf(header), column)
			if at < 0 || !strings.Contains(header, table) {
				continue
			}
			for line := range strings.Lines(body) {
				if cells := cellsOf(line); at < len(cells) && label.MatchString(cells[0]) {
					figures = append(figures, cells[at])
				}
			}
		}
		return only(figures, fmt.Sprintf("row %q, column %q of the table with %q", row, column, table))
	}
}

func cellsOf(line string) []string {
	cells := strings.Split(strings.Trim(line, "|\n"), "|")
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	return cells
}

func only(figures []string, where string) (string, error) {
	if figures = slices.Compact(figures); len(figures) != 1 {
		return "", fmt.Errorf("want one figure for %s, found %q", where, figures)
	}
	return figures[0], nil
}
