package trackfile

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/table"
)

func isHeader(titles []string) bool {
	at := findFields(titles)
	return at[fLat] >= 0 && at[fLng] >= 0
}

// formulaGuard matches the apostrophes with which the CSV export keeps a device name from
// being run as a formula.
var formulaGuard = regexp.MustCompile(`(^|;)'([ "]*[-=+@])`)

func (r *reader) readCSV(text io.Reader) error {
	in, err := table.Open(text, table.Options{IsHeader: isHeader, Comments: true})
	if err != nil {
		return err
	}
	header, at, err := columnsOf(in)
	if err != nil {
		return err
	}
	user := ""
	for row, err := range in.Rows(header.Line + 1) {
		if err != nil {
			return err
		}
		if slices.Equal(row.Fields, header.Fields) { // files were concatenated
			continue
		}
		if err := in.Fits(header, row); err != nil {
			return err
		}
		var p point
		for f := range p {
			p[f] = row.Field(at[f])
		}
		if user == "" {
			user = p[fUser]
		} else if p[fUser] != "" && p[fUser] != user {
			return fmt.Errorf("line %d belongs to another user than the lines above; import one user's rows at a time", row.Line)
		}
		if strings.Contains(p[fDevice], "'") {
			p[fDevice] = formulaGuard.ReplaceAllString(p[fDevice], "$1$2")
		}
		if err := r.add(p); err != nil {
			return fmt.Errorf("line %d: %w", row.Line, err)
		}
	}
	return nil
}

// columnsOf returns the header and the column of each field.
func columnsOf(in *table.Reader) (header table.Row, at [fields]int, err error) {
	switch {
	case len(in.Sample) == 0:
		return header, at, errors.New("the file is empty")
	case in.Header < 0:
		return header, at, errors.New("the file is not GPX, GeoJSON, Google Timeline JSON, or CSV with a header such as time,lat,lng")
	}
	header = in.Sample[in.Header]
	if at = findFields(header.Fields); at[fTS] < 0 && at[fTime] < 0 {
		at[fTime], at[fDate] = at[fDate], -1
	}
	if at[fTS] < 0 && at[fTime] < 0 {
		return header, at, fmt.Errorf("the header in line %d has no column named time or ts; add or rename one", header.Line)
	}
	for _, i := range at {
		if i >= 0 && slices.ContainsFunc(header.Fields[i+1:], func(title string) bool { return table.Name(title) == table.Name(header.Fields[i]) }) {
			return header, at, fmt.Errorf("the header has the column %s twice; remove or rename one", table.Name(header.Fields[i]))
		}
	}
	for _, row := range in.Sample[:in.Header] {
		if _, err := (&point{fLat: row.Field(at[fLat]), fLng: row.Field(at[fLng])}).position(); err == nil {
			return header, at, fmt.Errorf("line %d is a position above the header in line %d; move the header to the top", row.Line, header.Line)
		}
	}
	return header, at, nil
}
