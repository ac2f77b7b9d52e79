package trackfile

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/timetext"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

var (
	clockText    = regexp.MustCompile(`^\d\d?:\d\d`)
	clockDigits  = regexp.MustCompile(`^(\d{1,6})([.,]\d+)?$`)
	compactText  = regexp.MustCompile(`^((?:19[89]|20\d)\d(?:0[1-9]|1[0-2])(?:0[1-9]|[12]\d|3[01]))(?:[ _-]?((?:[01]\d|2[0-3])(?:[0-5]\d){0,2}))?([.,]\d+)?( ?Z| UTC| ?[-+]\d\d:?\d\d)?$`)
	dateInParts  = regexp.MustCompile(`^(\d{1,4})[-/.](\d\d?)[-/.](\d{1,4})(.*)$`)
	dateInDigits = regexp.MustCompile(`^(\d{5,8})([ T].*)?$`)
	bareMinutes  = regexp.MustCompile(`^[-+]\d{3}$`) // -300 is not -3:00

	errRounded   = errors.New("was rounded by a spreadsheet, as in 1.79E+12; format the column as a whole number and save the file again")
	errShortYear = errors.New("has a date with a two-digit year; give the order in the column's name, as in date (yymmdd) or date (ddmmyy)")
	errUnix      = errors.New("is not a Unix time in seconds, milliseconds, microseconds or nanoseconds; write it like 2026-01-31T12:00:00Z")
	errDayNumber = errors.New("is not in Unix seconds or milliseconds, and may be a spreadsheet's day number; format it as a date, or name the column t_unix if it counts seconds")
	errLocal     = errors.New("is local time, and the header does not identify the zone; pass --tz")
)

// timeOf reads the first of a point's times that is valid and exact.
func (r *reader) timeOf(l *layout, p *point) (ts presence.Millis, known bool, err error) {
	rounded := false
	for f := fTS; f <= fTime; f++ {
		if table.Missing(p[f]) {
			continue
		}
		t, fault := r.timeIn(l, p, f)
		inexact := fault == nil && roundedTime(p[f])
		if fault == nil && t != 0 && !inexact {
			return t, true, nil
		}
		if !known || rounded && fault != nil {
			ts, known, err, rounded = t, true, fault, inexact
		}
	}
	if rounded {
		if r.Rounded++; !r.Replay {
			err = errRounded
		}
	}
	return ts, known, err
}

// doubtsColumn reports whether an error of timeOf is about how all times are written, so that the user must decide.
func (l *layout) doubtsColumn(err error) bool {
	if errors.Is(err, timetext.ErrRange) { // the title may state the wrong order
		return slices.ContainsFunc(l.of[fTS:fDate+1], func(c column) bool { return c.order != "" })
	}
	return !slices.ContainsFunc([]error{timetext.ErrSyntax, timetext.ErrRepeated, timetext.ErrZone, errUnix, errDayNumber}, func(e error) bool { return errors.Is(err, e) })
}

// timeIn reads one field of a point as a time.
func (r *reader) timeIn(l *layout, p *point, field int) (presence.Millis, error) {
	c, text := l.of[field], p[field]
	digits := field != fTS && c.factor == 0 && p[fDate] != "" && clockDigits.MatchString(text)
	var err error
	switch {
	case digits || p[fDate] != "" && clockText.MatchString(text):
		text, err = c.join(&l.of[fDate], p[fDate], text)
	case c.order != "":
		text = reorder(text, c.order)
	case !l.native:
		text, err = r.expandCompact(&l.of[field], text)
	}
	if err != nil {
		return 0, err
	}
	if !strings.Contains(text, ":") {
		text = withoutDateWrapper(text)
		switch n, err := table.Number(text, p.decimalComma()); {
		case err == nil:
			return r.unixTime(n, c.factor)
		case errors.Is(err, table.ErrThousands):
			return 0, err
		}
	}
	zone, unknown := r.zoneOf(&c, p[fZone])
	t, err := timetext.Parse(text, zone)
	if errors.Is(err, timetext.ErrSyntax) {
		text = standardTime(text)
		t, err = timetext.Parse(text, zone)
	}
	assumes := !r.assumedUTC && c.zone == nil && r.Zone == nil && !strings.HasSuffix(text, "Z") && table.Missing(p[fZone])
	if err == nil && (unknown != nil || assumes) {
		// The zone does not matter if the time has an offset.
		if other, _ := timetext.Parse(text, time.FixedZone("", 1)); !other.Equal(t) {
			if err = unknown; err == nil {
				r.assumedUTC = true
				r.note("reading times without an offset as UTC; for another zone, pass --tz")
			}
		}
	}
	return presence.Millis(t.UnixMilli()), err
}

// unixTime reads a number in the unit that its size suggests. unit is that of the title in seconds, or 0.
// A small number is valid only if the title says that it is in seconds.
func (r *reader) unixTime(n, unit float64) (presence.Millis, error) {
	// The finer units count only from 2001. Earlier, they would match the ticks of .NET and Windows.
	switch {
	case 1e15 <= n && n < 1e16:
		return presence.Millis(n) / 1000, nil
	case 1e18 <= n && n < 1e19: // n is precise to a microsecond only
		return presence.Millis(math.Round(n/1000)) / 1000, nil
	case n < 0, n >= 1e13, unit == micro, unit == nano:
		return 0, errUnix
	case n < 1e8 && unit != 1 && (n != 0 || r.Replay):
		return 0, errDayNumber
	case n < float64(wire.MinTime):
		n *= 1000
	}
	return presence.Millis(math.Round(n)), nil
}

// expandCompact rewrites a date such as 202403011000, which is also a Unix time in 1976.
func (r *reader) expandCompact(c *column, text string) (string, error) {
	if text[0] > '3' || strings.Contains(text, ":") || c.factor == 1 && len(text) < 12 {
		return text, nil
	}
	if len(text) == len("20240301100000123") && strings.Trim(text, "0123456789") == "" {
		text = text[:14] + "." + text[14:]
	}
	m := compactText.FindStringSubmatch(text)
	whole, _, _ := strings.Cut(text, ".")
	number := strings.Trim(whole, "0123456789") == ""
	switch {
	case m == nil && c.field != fTS && number && len(whole) == 12 && whole < "32":
		return "", errors.New("could be Unix time or a date with a two-digit year; write it like 2026-01-31T12:00:00Z")
	case m == nil, number && len(whole) == 10 && c.field == fTS:
		return text, nil
	case number && len(whole) == 10:
		return "", errors.New("could be Unix time or a date and hour; write it like 2026-01-31T12:00:00Z, or name the column t_unix")
	}
	if number && !c.warned {
		c.warned = true
		r.note("reading %s as dates with the year first, not as Unix time", printable(c.title))
	}
	if len(m[2]) < 6 {
		m[3] = "" // 202403011000.0
	}
	if m[2] == "" {
		return m[1][:4] + "-" + m[1][4:6] + "-" + m[1][6:], nil
	}
	return m[1] + "T" + m[2] + m[3] + m[4], nil
}

// join combines a date with a time of day. c takes on the zone of the date's column.
func (c *column) join(of *column, date, clock string) (string, error) {
	if c.zone != nil && of.local || c.local && of.zone != nil {
		return "", errors.New("and the date are in different time zones; give both in the same one")
	}
	c.zone, c.local = cmp.Or(c.zone, of.zone), c.local || of.local
	if m := clockDigits.FindStringSubmatch(clock); m != nil {
		digits := m[1]
		switch {
		case c.hhmm && len(digits) <= 4:
			digits, m[2] = strings.Repeat("0", 4-len(digits))+digits+"00", ""
		case len(digits) < 6:
			return "", errors.New("has fewer than six digits; write it like 09:30:00, or name the column time (hhmm)")
		}
		clock = fmt.Sprintf("%s:%s:%s%s", digits[:2], digits[2:4], digits[4:], m[2])
	}
	if of.order == "" && len(date) <= 6 {
		return "", errShortYear
	}
	return reorder(date, of.order) + " " + clock, nil
}

// reorder rewrites the date at the start of text, whose parts are in the given order, with the year first.
func reorder(text, order string) string {
	year, month, day := strings.IndexByte(order, 'y'), strings.IndexByte(order, 'm'), strings.IndexByte(order, 'd')
	if min(year, month, day) < 0 {
		return text
	}
	var parts []string
	if m := dateInParts.FindStringSubmatch(text); m != nil {
		parts = m[1:]
	} else if m := dateInDigits.FindStringSubmatch(text); m != nil {
		digits := strings.Repeat("0", len(m[1])%2) + m[1] // a spreadsheet drops a leading zero
		for i := range 3 {
			n := 2
			if i == year && len(m[1]) > 6 {
				n = 4
			}
			parts, digits = append(parts, digits[:n]), digits[n:]
		}
		parts = append(parts, m[2])
	} else {
		return text
	}
	if len(parts[0]) == 4 && year != 0 {
		return text
	}
	if y := parts[year]; len(y) == 2 && y < "80" {
		parts[year] = "20" + y
	} else if len(y) == 2 {
		parts[year] = "19" + y
	}
	return parts[year] + "-" + parts[month] + "-" + parts[day] + parts[3]
}

// zoneOf returns the zone of a time without an offset: that of the title, of the row, of the
// options, or UTC. With an error, it returns UTC.
func (r *reader) zoneOf(c *column, ofRow string) (*time.Location, error) {
	switch {
	case c.zone != nil:
		return c.zone, nil
	case !table.Missing(ofRow):
		if ofRow != r.zoneName {
			r.zoneName, r.rowZone = ofRow, nil
			if !bareMinutes.MatchString(ofRow) {
				r.rowZone, _ = timetext.Zone(ofRow) // nil on failure
			}
		}
		if r.rowZone == nil {
			return time.UTC, fmt.Errorf("has no offset, and the value in the row's zone column %w, or pass --ignore with that column", timetext.ErrZone)
		}
		return r.rowZone, nil
	case c.local && r.Zone == nil:
		return time.UTC, errLocal
	}
	return cmp.Or(r.Zone, time.UTC), nil
}

// parseTime reads a date and time, or a Unix time.
func (r *reader) parseTime(s string) (presence.Millis, error) {
	if roundedTime(s) {
		return 0, errRounded
	}
	return r.timeIn(r.native, &point{fTime: s}, fTime)
}
