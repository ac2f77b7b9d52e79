package trackfile

import (
	"regexp"
	"slices"

	"github.com/kith-nearby/kith/cmd/internal/table"
)

// Traccar's CSV export has fixed columns up to the accuracy, and then one for each attribute that the
// tracker has sent. It quotes nothing. Its API returns the same fixed names as JSON.

// traccarTitles says how its names are read. All others are ignored, since an attribute can have any
// name and unit: battery is in volts.
var traccarTitles = map[string]string{
	"deviceid": "deviceId", "fixtime": "time", "valid": "valid", "latitude": "latitude", "longitude": "longitude", "altitude": "altitude",
	"speed": "speed (knots)", "course": "course", "accuracy": "accuracy", "batterylevel": "batteryLevel (%)", "mock": "mock",
}

func indexOfName(titles []string, name string) int {
	return slices.IndexFunc(titles, func(title string) bool { return table.Name(title) == name })
}

func isTraccar(titles []string) bool {
	return indexOfName(titles, "fixtime") >= 0 && indexOfName(titles, "devicetime") >= 0 && indexOfName(titles, "servertime") >= 0
}

// renameForTraccar changes the titles that the options have left as they are.
func (r *reader) renameForTraccar(titles, visible []string) {
	for i, title := range titles {
		if visible[i] != title {
			continue
		}
		known := traccarTitles[table.Name(title)]
		mapped := slices.ContainsFunc(r.Columns, func(m Mapping) bool { return m.matches(title) })
		replaced := !mapped && slices.ContainsFunc(r.Columns, func(m Mapping) bool { return m.replaces(known) })
		switch {
		case replaced:
			visible[i] = ""
		case known != "" || !mapped:
			visible[i] = known
		}
	}
}

// recognizeTraccar completes the layout of titles, and reports whether they are Traccar's.
func (r *reader) recognizeTraccar(l *layout, titles []string) bool {
	if !isTraccar(titles) {
		return false
	}
	l.of[fAccuracy].zeroIsUnknown = true
	r.note("reading the columns of Traccar: speeds in knots, and an accuracy of 0 as unknown")
	return true
}

// traccarAddress returns the column of the address, or -1 if the columns have been rearranged. The
// end of an address can then not be found, and its commas could shift the position.
func traccarAddress(l *layout, titles []string) int {
	address := indexOfName(titles, "address")
	precedes := max(l.of[fLat].at, l.of[fLng].at, l.of[fTime].at) < address
	if !precedes || indexOfName(titles, "accuracy") != address+1 {
		return -1
	}
	return address
}

// javaDouble matches the accuracy, which follows the address. A house number or postcode has no decimals.
var javaDouble = regexp.MustCompile(`^\d+\.\d+(?:E-?\d+)?$`)

// addressCommas returns how many of the fields after an address belong to it. The row has excess
// fields more than the header has titles. If padded, a spreadsheet has filled all rows to one length.
func addressCommas(after []string, excess int, padded bool) (n int, known bool) {
	for i, field := range after[:min(excess+1, len(after))] {
		if javaDouble.MatchString(field) {
			return i, true
		}
		// A spreadsheet writes 5.0 as 5, so the next decimal number may be an attribute.
		_, err := angle(field)
		if padded && err == nil {
			return 0, false
		}
	}
	return excess, !padded
}

// alignTraccar undoes the commas in a row's address. It leaves out the values whose column is uncertain.
func (c *csvReader) alignTraccar(row table.Row) table.Row {
	width := c.header.Width()
	padding := len(c.header.Fields) - width
	padded := padding > 0 && len(row.Fields) == len(c.header.Fields)
	if !padded && row.Width() <= len(row.Fields)-padding { // all lines end with a separator
		row.Fields = row.Fields[:len(row.Fields)-padding]
	}
	excess := len(row.Fields) - width
	if excess <= 0 {
		return row
	}
	next := c.address + 1
	commas, known := 0, true
	if row.Fields[c.address] != "" {
		commas, known = addressCommas(row.Fields[next:], excess, padded)
	}
	row.Fields = slices.Delete(slices.Clone(row.Fields), next, next+commas)
	certain := width
	switch {
	case !known:
		certain = next
	case row.Width() > width, !padded && len(row.Fields) > width: // an attribute has commas too
		certain = min(next+1, width)
	}
	if certain < width {
		c.noteAt(0, "unquoted commas make the last columns of some rows ambiguous; those values are ignored")
	}
	row.Fields = row.Fields[:width]
	clear(row.Fields[certain:])
	return row
}
