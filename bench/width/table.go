package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

const (
	maxDelay = 250 * time.Millisecond
	// A smaller cost counts as this much in a ratio, because it is mostly noise. A first call is one sample.
	firstFloor    = 5 * time.Millisecond
	repeatedFloor = time.Millisecond
	bytesFloor    = 1000
)

// line is a row of the table.
type line struct {
	row
	database     database
	small, large result
}

// cpuRatio gives the row the benefit of the doubt about the overhead.
func cpuRatio(small, large sample, floor time.Duration) float64 {
	return float64(max(large.cpu-large.doubt, floor)) / float64(max(small.cpu+small.doubt, floor))
}

func (l line) cpuGrowth() float64 {
	return max(cpuRatio(l.small.first, l.large.first, firstFloor), cpuRatio(l.small.repeated, l.large.repeated, repeatedFloor))
}

func (r result) bytes() int64 { return max(r.first.bytes, r.repeated.bytes) }

func (l line) byteGrowth() float64 {
	return float64(max(l.large.bytes(), bytesFloor)) / float64(max(l.small.bytes(), bytesFloor))
}

// excess is the growth as a multiple of its limit.
func (l line) excess() float64 { return max(l.cpuGrowth(), l.byteGrowth()) / float64(l.growth) }

func (l line) err() error { return cmp.Or(l.large.err, l.small.err) }

func (l line) delays() delays { return l.large.delays.max(l.small.delays) }

// marks names the limits that the row exceeds.
func (l line) marks() (marks []string) {
	if errors.Is(l.err(), context.DeadlineExceeded) {
		marks = append(marks, "TIMEOUT")
	} else if l.err() != nil {
		marks = append(marks, "FAILED")
	}
	if l.cpuGrowth() > float64(l.growth) {
		marks = append(marks, "CPU")
	}
	if l.byteGrowth() > float64(l.growth) {
		marks = append(marks, "BYTES")
	}
	if longest := l.delays(); slices.Max(longest[:]) > maxDelay {
		marks = append(marks, "DELAY")
	}
	return marks
}

// printTable prints Markdown: failures first, and then the rows that are furthest over their limits.
func printTable(out io.Writer, lines []line) {
	slices.SortStableFunc(lines, func(a, b line) int {
		if aFailed := a.err() != nil; aFailed != (b.err() != nil) {
			if aFailed {
				return -1
			}
			return 1
		}
		return cmp.Compare(b.excess(), a.excess())
	})
	fmt.Fprintln(out, "| Row | Database | Over | Growth ÷ limit | Limit | CPU ms, first call | CPU ms, repeated | Bytes | Wall ms, large | Delay ms: fix, hide, SOS |")
	fmt.Fprintln(out, "|---|---|---|--:|--:|--:|--:|--:|--:|--:|")
	marked := 0
	for _, l := range lines {
		repeated := "-"
		if l.large.repeated.wall > 0 {
			repeated = millis(l.small.repeated.cpu) + " → " + millis(l.large.repeated.cpu)
		}
		if l.marks() != nil {
			marked++
		}
		fmt.Fprintf(out, "| `%s` | %s | %s | %.2f | %.0f | %s → %s | %s | %s → %s | %s | %s |\n", l.name(), l.database, strings.Join(l.marks(), " "), l.excess(), l.growth,
			millis(l.small.first.cpu), millis(l.large.first.cpu), repeated, byteCount(l.small.bytes()), byteCount(l.large.bytes()),
			millis(max(l.large.first.wall, l.large.repeated.wall)), l.delays())
	}
	fmt.Fprintf(out, "\n%d of %d rows are over a limit. Figures are small → large. Without delays, a call ended within %v, or had no node.\n", marked, len(lines), probePause)
	for _, l := range lines {
		if l.err() != nil {
			fmt.Fprintf(out, "\n- `%s` on %s: %v\n", l.name(), l.database, l.err())
		}
	}
}

func (d delays) String() string {
	if d == (delays{}) {
		return "-"
	}
	return fmt.Sprintf("%d, %d, %d", d[0].Milliseconds(), d[1].Milliseconds(), d[2].Milliseconds())
}

func millis(d time.Duration) string {
	if d < 10*time.Millisecond {
		return fmt.Sprintf("%.1f", d.Seconds()*1000)
	}
	return fmt.Sprint(d.Milliseconds())
}

func byteCount(n int64) string {
	switch {
	case n >= 10e6:
		return fmt.Sprintf("%d MB", n/1e6)
	case n >= 10e3:
		return fmt.Sprintf("%d kB", n/1e3)
	}
	return fmt.Sprintf("%d B", n)
}
