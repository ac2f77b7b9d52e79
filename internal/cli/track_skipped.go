package cli

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/internal/table"
)

// omission is what an incomplete row lacks.
type omission int

const (
	noPosition omission = iota
	noTime
	noUser
	noColumns
	omissions
)

var omissionNames = [omissions]string{"a position", "a time", "a user", "all columns"}

const namedLines = 5 // of each omission, in a message

// skippedRows counts the incomplete rows of a recording.
type skippedRows [omissions]struct {
	count int
	lines []string
}

// lacks returns what row lacks, if anything. Receivers without a GPS fix report 0, 0. The last
// value of a short row may be cut off.
func (t *trackReader) lacks(header, row table.Row) (omission, bool) {
	c := &t.columns
	zero := func(at int) bool {
		v, err := table.Number(row.Field(at), strings.Contains(row.Field(at), ","))
		return err == nil && v == 0
	}
	switch {
	case table.Missing(row.Field(c.lat)), table.Missing(row.Field(c.lng)), zero(c.lat) && zero(c.lng):
		return noPosition, true
	case row.Shorter(header):
		return noColumns, true
	case table.Missing(row.Field(c.t)):
		return noTime, true
	}
	return noUser, t.format.User == "" && row.Field(c.id) == ""
}

func (s *skippedRows) add(what omission, line int) {
	if s[what].count++; s[what].count <= namedLines {
		s[what].lines = append(s[what].lines, strconv.Itoa(line))
	}
}

// positions is the number of skipped rows that have a position.
func (s *skippedRows) positions() int { return s[noTime].count + s[noUser].count + s[noColumns].count }

func (s *skippedRows) String() string {
	var parts []string
	for what, rows := range s {
		lines := strings.Join(rows.lines, ", ")
		if rows.count > namedLines {
			lines += " and others"
		}
		switch {
		case rows.count == 1:
			parts = append(parts, fmt.Sprintf("1 row without %s: line %s", omissionNames[what], lines))
		case rows.count > 1:
			parts = append(parts, fmt.Sprintf("%d rows without %s: lines %s", rows.count, omissionNames[what], lines))
		}
	}
	return strings.Join(parts, "; ")
}
