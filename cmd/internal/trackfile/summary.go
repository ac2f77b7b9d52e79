package trackfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Summary says what the input holds, and what was assumed or left out.
type Summary struct {
	Fixes       int // rows that were passed on
	Rounded     int // times that a spreadsheet rounded, which only a replay accepts
	Measurement int // optional values that were dropped from their fix as invalid

	// Skipped points.
	NoTime     Tally
	NoPosition Tally // or at 0, 0
	NoUser     Tally // with Options.Everyone
	Short      Tally // rows with too few columns, with Options.Replay
	BadTime    Tally // from before 1973 or from the future
	Waypoints  Tally // GPX waypoints and route points
	Messages   Tally // of OwnTracks, other than locations
	Events     Tally // Overland's visits, trip summaries and app events
	Outlier    Tally
	Others     Tally // not of Options.Only

	People  List
	Ignored List // columns and properties
	Files   List // of a folder or ZIP archive that were skipped, each with the reason
	Notes   List
}

// Tally counts points, and has the lines of the first few if the input is one table.
type Tally struct {
	Count int
	Lines []int
}

// List has distinct texts, up to a limit.
type List struct {
	Items []string
	More  bool // the limit was exceeded
}

const (
	maxLines = 5
	maxItems = 200
)

func (l *List) add(text string) {
	switch {
	case l.More || slices.Contains(l.Items, text):
	case len(l.Items) == maxItems:
		l.More = true
	default:
		l.Items = append(l.Items, strings.Clone(text))
	}
}

// String separates the items with commas.
func (l List) String() string {
	text := strings.Join(l.Items, ", ")
	if l.More {
		text += " and others"
	}
	return text
}

func (r *reader) count(t *Tally) {
	if t.Count++; t.Count <= maxLines && r.line > 0 && r.file.name == "" {
		t.Lines = append(t.Lines, r.line)
	}
}

func (r *reader) note(format string, args ...any) { r.Notes.add(fmt.Sprintf(format, args...)) }

// noteAt is a note about a place in the current file. line may be 0.
func (r *reader) noteAt(line int, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if line > 0 {
		text = fmt.Sprintf("line %d: %s", line, text)
	}
	if r.file.name != "" {
		text = r.file.name + ": " + text
	}
	r.Notes.add(text)
}

var decimal = regexp.MustCompile(`\d[.,]\d{2}`)

// printable prepares a name from a file for a message. In a damaged table it may be a coordinate (TF4).
func printable(name string) string {
	if strings.ContainsAny(name, ".,") && decimal.MatchString(name) {
		return "(a number)"
	}
	if len(name) > maxValue {
		name = name[:maxValue] + "…"
	}
	return withoutControls(name)
}

func withoutControls(s string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsControl(c) {
			return ' '
		}
		return c
	}, s)
}
