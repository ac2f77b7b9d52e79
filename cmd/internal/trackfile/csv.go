package trackfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
)

func (l *layout) hasTime() bool { return l.has(fTS) || l.has(fStamp) || l.has(fTime) || l.has(fDate) }

func (r *reader) isHeader(titles []string) bool {
	if len(r.Columns) > 0 {
		titles = r.visible(titles)
	}
	if !slices.ContainsFunc(titles, func(title string) bool {
		c, ok := byName[table.Name(title)]
		return ok && c.field <= fLng
	}) {
		return false
	}
	l := layoutOf(titles)
	return l.has(fLat) && l.has(fLng) || l.hasTime()
}

// mayBeHeader reports whether a row has enough names for a time and a position, and no number or JSON.
func mayBeHeader(row table.Row) bool {
	titles := row.Values()
	return len(titles) >= 3 && !slices.ContainsFunc(titles, func(title string) bool {
		_, err := angle(title)
		return err == nil || strings.ContainsAny(title, `{}"`)
	})
}

// formulaGuard matches the apostrophes with which the CSV export keeps a device name from
// being run as a formula.
var formulaGuard = regexp.MustCompile(`(^|;)'([ "]*[-=+@])`)

// csvReader is a table whose header has been interpreted.
type csvReader struct {
	*reader
	in      *table.Reader
	header  table.Row
	below   []table.Row // a sample of the data
	units   int         // the line of a row of units; 0 = none
	address int         // the column whose commas are not quoted; -1 = none
	columns *layout
}

func (r *reader) readCSV(text io.Reader) error {
	in, err := table.Open(text, table.Options{Separator: r.Separator, Skip: r.Skip, IsHeader: r.isHeader, Comments: !r.Replay, CommentedHeader: true})
	switch {
	case errors.Is(err, table.ErrEncoding):
		return err
	case err != nil:
		return notATrack{err}
	case len(in.Sample) == 0:
		return notATrack{errors.New("the file is empty")}
	case in.Header < 0:
		in.Header = slices.IndexFunc(in.Sample, mayBeHeader) // to say which columns it lacks
	}
	if in.Header < 0 && !r.Replay {
		return notATrack{errors.New("the file is not GPX, KML, TCX, FIT, a known kind of JSON, an OwnTracks recording, or CSV with a header such as time,lat,lng; " +
			"add a header, or pass --columns time=NAME,lat=NAME,lng=NAME if it has other names")}
	}
	c := csvReader{reader: r, in: in, header: in.Sample[max(in.Header, 0)], below: in.Sample[max(in.Header, 0)+1:]}
	if err := c.interpretHeader(); err != nil {
		return err
	}
	r.flaws.inTable = true
	err = c.takeRows()
	r.Comments.Count += in.Comments
	return err
}

// takeRows holds back one row, because the last one is incomplete if a gzip file ends in it.
func (c *csvReader) takeRows() error {
	var held table.Row
	for row, fault := range c.in.Rows(c.header.Line + 1) {
		if err := c.take(held); err != nil {
			return err
		}
		switch held = row; {
		case errors.Is(fault, table.ErrQuote):
			c.rejectRow(fault)
		case fault != nil:
			return damage{fault}
		}
	}
	if held.Fields != nil && c.src.cut && c.src.last != '\n' {
		c.rejectRow(fmt.Errorf("line %d is cut off", held.Line))
		return nil
	}
	return c.take(held)
}

// rejectRow is reject for an error that names its line.
func (c *csvReader) rejectRow(err error) {
	c.countPoints(1)
	c.flaws.add(1, err)
}

func (c *csvReader) take(row table.Row) error {
	if row.Fields == nil || row.Line == c.units || slices.Equal(row.Fields, c.header.Fields) { // files were concatenated
		return nil
	}
	c.line = row.Line
	if c.address >= 0 {
		row = c.alignTraccar(row)
	}
	p, short := c.columns.point(row), row.Shorter(c.header)
	switch err := c.in.Fits(c.header, row); {
	case err != nil && !(short && c.Replay):
		c.rejectRow(err)
		return nil
	case table.Missing(p[fLat]) || table.Missing(p[fLng]):
	case short: // its last value may be cut off
		c.count(&c.Short)
		return nil
	case c.Everyone && c.columns.has(fUser) && p[fUser] == "":
		c.count(&c.NoUser)
		return nil
	}
	if strings.Contains(p[fDevice], "'") {
		p[fDevice] = formulaGuard.ReplaceAllString(p[fDevice], "$1$2")
	}
	if table.IsTotal(row.Field(0)) && !table.Missing(p[fLat]) && !table.Missing(p[fLng]) {
		if _, known, err := c.timeOf(c.columns, &p); err != nil || !known {
			c.reject(1, errors.New("this looks like a row of totals"))
			return nil
		}
	}
	if err := c.addIn(c.columns, p); err != nil {
		return c.atLine(err)
	}
	return nil
}

func (c *csvReader) interpretHeader() error {
	titles := c.visible(c.header.Fields)
	c.takeUnits(titles)
	l := layoutOf(titles)
	c.columns = l
	c.findHemispheres()
	c.findUser()
	if table.Name(l.of[fLat].title) == "latitudens" && table.Name(c.header.Field(1)) == "tag" {
		l.of[fDate].order, l.of[fSpeed].factor = cmp.Or(l.of[fDate].order, "ymd"), cmp.Or(l.of[fSpeed].factor, kmPerHour)
		c.note("reading the columns of a Columbus logger: dates as yymmdd, and speeds in km/h")
	}
	if l.has(fSpeed) && l.of[fSpeed].factor == 0 && slices.ContainsFunc(c.header.Fields, func(title string) bool { return table.Name(title) == "trackpointtype" }) {
		l.of[fSpeed].factor = kmPerHour
		c.note("reading the columns of OpenTracks: speeds in km/h")
	}
	c.address = -1
	if c.recognizeTraccar(l, c.header.Fields) {
		c.address, c.in.Unquoted = traccarAddress(l, c.header.Fields), true
	}
	if err := c.checkRequired(); err != nil {
		return err
	}
	for _, used := range l.of {
		name := table.Name(used.title)
		if name != "" && slices.ContainsFunc(titles[used.at+1:], func(title string) bool { return table.Name(title) == name }) {
			return fmt.Errorf("the header has the column %s twice; remove or rename one", name)
		}
	}
	if len(c.below) > 0 {
		if err := l.useDateAlone(titles, c.below[0]); err != nil {
			return err
		}
	}
	for _, row := range c.in.Sample[:c.in.Header] {
		p := l.point(row)
		if _, err := l.position(&p); err == nil {
			return fmt.Errorf("line %d is a position above the header in line %d; move the header to the top", row.Line, c.header.Line)
		}
	}
	if c.in.Header > 0 {
		c.noteAt(c.header.Line, "this is the header; skipped the lines above it")
	}
	c.explain(l, c.header.Fields)
	return nil
}

// takeUnits adds the units in a row below the header to the titles.
func (c *csvReader) takeUnits(titles []string) {
	if len(c.below) == 0 || slices.Equal(c.below[0].Fields, c.header.Fields) || strings.ContainsAny(strings.Join(c.below[0].Fields, ""), "0123456789") {
		return
	}
	row := c.below[0]
	if l := layoutOf(titles); len(row.Fields) <= max(l.of[fLat].at, l.of[fLng].at) {
		return // the first line of a row with a quoted line break
	}
	c.units, c.below = row.Line, c.below[1:]
	c.noteAt(row.Line, "read as a row of units")
	for i, title := range titles {
		plain, known := columnCalled(title)
		unit := row.Field(i)
		repeated := plain.factor != 0 && spellings[plain.field].units[table.Name(unit)] == plain.factor // alt_m in m is not alt_mm
		if known && !table.Missing(unit) && !repeated {
			// A measurement in an unknown unit is no longer recognized.
			title += " (" + unit + ")"
			if _, ok := columnCalled(title); ok || plain.field >= fAccuracy && plain.field <= fBattery && plain.factor == 0 {
				titles[i] = title
			}
		}
	}
}

// findHemispheres recognizes hemisphere columns by their values. The column after the latitude
// must hold N or S, and the column after the longitude E or W. Their titles are ignored.
func (c *csvReader) findHemispheres() {
	l := c.columns
	for axis := range hemispheres {
		found := false
		for _, row := range c.below {
			letter := row.Field(l.of[axis].at + 1)
			if _, ok := hemispheres[axis][strings.ToLower(letter)]; ok {
				found = true
			} else if !table.Missing(letter) {
				return
			}
		}
		if !found {
			return
		}
	}
	for axis := range hemispheres {
		at := l.of[axis].at + 1
		if l.of[fHeading].at == at {
			l.drop(fHeading)
		}
		l.of[fNorth+axis] = column{at: at}
	}
}

// findUser decides which of the columns user, vehicle and id names the person. A replay of
// everyone takes the leftmost.
func (c *csvReader) findUser() {
	l := c.columns
	user, vehicle, id := l.of[fUser], l.of[fVehicle], l.of[fID]
	// A uid names the person in mobility data, and the row in some database dumps.
	mayBeKey := table.Name(user.title) == "uid" && !c.Everyone && c.Only == ""
	if mayBeKey && c.isKey(user.at) {
		user = column{at: -1}
	}
	if l.hasEntities() && (user.at >= 0 || id.at >= 0 && !c.isKey(id.at)) {
		vehicle.at = -1
	}
	if vehicle.at >= 0 && (user.at < 0 || c.Everyone && (vehicle.rank < user.rank || vehicle.rank == user.rank && vehicle.at < user.at)) {
		user = vehicle
	}
	switch {
	case id.at < 0:
	case user.at < 0 && (c.Everyone || c.Only != "" || !c.isKey(id.at)):
		user = id
	case c.Everyone && id.at < user.at && !strings.HasSuffix(table.Name(user.title), "id") && !c.isKey(id.at):
		user = id
	}
	l.of[fUser] = user
	l.drop(fVehicle, fID)
}

var serial = regexp.MustCompile(`^(?:\d*|.{16,})$`)

// isKey reports whether a column seems to identify rows, as in a database dump: it has numbers
// or long identifiers, and no two different rows share one.
func (c *csvReader) isKey(at int) bool {
	first := map[string][]string{}
	for _, row := range c.below {
		key := row.Field(at)
		if key == "" || slices.Equal(row.Fields, c.header.Fields) {
			continue
		}
		if other, seen := first[key]; seen && !slices.Equal(other, row.Fields) || !serial.MatchString(key) {
			return false
		}
		first[key] = row.Fields
	}
	return true
}

func (c *csvReader) checkRequired() error {
	if c.noteMapped(c.header.Fields); c.file.name == "" && len(c.unmapped) > 0 { // in a folder, another file may have it
		return c.checkMapped()
	}
	var missing []error
	need := func(present bool, names string) {
		if !present {
			missing = append(missing, errors.New("the header has no column named "+names))
		}
	}
	l := c.columns
	need(!c.Everyone || l.has(fUser) || l.export, "id, user or vehicle; pass --user if the file is one person's track, or --columns user=NAME")
	need(l.hasTime(), "time, ts or t_unix; pass --columns time=NAME if it has another name")
	need(l.has(fLat), "lat; pass --columns lat=NAME if it has another name")
	need(l.has(fLng), "lng or lon; pass --columns lng=NAME if it has another name")
	if len(missing) > 0 || c.in.Header < 0 {
		return notATrack{cmp.Or(errors.Join(missing...), errors.New("the file has no header"))}
	}
	return nil
}
