package cli

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/table"
	"github.com/kith-nearby/kith/internal/timetext"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// columns holds the index of each column of a recording; -1 = there is none.
type columns struct {
	id, t, date, lat, lng, outlier, mock int
	device                               int // in Kith's own export only

	acc, alt, speed, heading, battery measurement

	seconds  bool   // the time column is t_unix, whose unit is known
	repeated string // a column that is used and occurs twice
}

func findColumns(header []string) columns {
	names := make([]string, len(header))
	for i, h := range header {
		names[i] = table.Name(h)
	}
	c := columns{device: -1}
	// find returns the leftmost column that has a name of the first group that matches.
	find := func(groups ...string) int {
		for _, group := range groups {
			wanted := strings.Fields(group)
			if i := slices.IndexFunc(names, func(n string) bool { return slices.Contains(wanted, n) }); i >= 0 {
				if slices.Contains(names[i+1:], names[i]) {
					c.repeated = names[i]
				}
				return i
			}
		}
		return -1
	}
	c.id = find("vehicle id user", "vehicleid userid", "username")
	if owner := find("vehicleid userid"); owner >= 0 && names[c.id] == "id" {
		c.id = owner // in a database dump, id is the key of the row
	}
	c.t = find("tunix tunixs", "timestamp timestamputc timestampms datetime datetimeutc", "time timeutc utc", "ts tst t unixtime epoch recordedat", "date")
	c.seconds = find("tunix tunixs") >= 0
	c.date = slices.Index(names, "date")
	c.lat = find("lat", "latitude latdeg latitudedeg locationlat")
	c.lng = find("lng", "lon long longitude lngdeg londeg longitudedeg locationlong")
	c.acc, c.alt = findMeasurement(header, find, accuracyColumns), findMeasurement(header, find, altitudeColumns)
	c.speed, c.heading = findMeasurement(header, find, speedColumns), findMeasurement(header, find, headingColumns)
	if c.battery = findMeasurement(header, find, batteryColumns); strings.Contains(c.battery.title, "%") {
		c.battery.factor = percent
	}
	c.outlier, c.mock = find("outlier"), find("mock")
	if slices.Contains(names, "device") && slices.Contains(names, "seq") && slices.Contains(names, "ts") {
		c.device = find("device")
	}
	return c
}

// explain notes the columns that are not read, and a unit that is assumed.
func (c *columns) explain(header []string, notes *fileNotes) {
	if c.device >= 0 {
		return
	}
	used := []int{c.id, c.t, c.date, c.lat, c.lng, c.outlier, c.mock, c.acc.at, c.alt.at, c.speed.at, c.heading.at, c.battery.at}
	var ignored []string
	for i, title := range header {
		if title != "" && !slices.Contains(used, i) {
			ignored = append(ignored, title)
		}
	}
	if len(ignored) > 0 {
		notes.add("ignored columns: %s", strings.Join(ignored, ", "))
	}
	if c.speed.loose && c.speed.factor == 1 {
		notes.add("reading %s as metres per second; for another unit, name the column speed_kmh, speed_mph or speed_knots", c.speed.title)
	}
}

func isTrackHeader(fields []string) bool {
	c := findColumns(fields)
	return c.lat >= 0 && c.lng >= 0 || c.t >= 0 && max(c.lat, c.lng) >= 0
}

func (c *columns) check(needID bool) error {
	var faults []error
	need := func(absent bool, names string) {
		if absent {
			faults = append(faults, errors.New("the header has no column named "+names))
		}
	}
	need(needID && c.id < 0, "id, user or vehicle; pass --user if the file is one person's track")
	need(c.t < 0, "t_unix or time")
	need(c.lat < 0, "lat")
	need(c.lng < 0, "lng or lon")
	if c.repeated != "" {
		faults = append(faults, fmt.Errorf("the header has the column %s twice; remove or rename one", c.repeated))
	}
	return errors.Join(faults...)
}

// fix reads a row. TS is the recorded time.
func (c *columns) fix(row table.Row, zone *time.Location, notes *fileNotes) (f kith.Fix, fault error) {
	note := func(name string, err error) {
		if err != nil && fault == nil {
			fault = fmt.Errorf("%s %w", name, err)
		}
	}
	hasComma := func(at int) bool { return strings.Contains(row.Field(at), ",") }
	decimalComma := hasComma(c.lat) || hasComma(c.lng)
	coordinate := func(at int, name string) float64 {
		v, err := table.Number(row.Field(at), hasComma(at)) // an angle has no thousands
		note(name, err)
		return v
	}
	var err error
	f.TS, err = c.time(row, decimalComma, zone)
	note("the time", err)
	f.Lat, f.Lng = coordinate(c.lat, "lat"), coordinate(c.lng, "lng")
	fault = cmp.Or(fault, c.measure(&f, row, decimalComma, notes))
	f.Mock, err = table.Bool(row.Field(c.mock))
	note("mock", err)
	_, err = geo.FromDegrees(f.Lat, f.Lng)
	return f, cmp.Or(fault, err)
}

// time returns unix milliseconds.
func (c *columns) time(row table.Row, decimalComma bool, zone *time.Location) (int64, error) {
	text := row.Field(c.t)
	n, err := table.Number(text, decimalComma)
	switch {
	case errors.Is(err, table.ErrThousands):
		return 0, err
	case err != nil:
		t, err := timetext.Parse(text, zone)
		if errors.Is(err, timetext.ErrSyntax) && c.date >= 0 {
			t, err = timetext.Parse(row.Field(c.date)+" "+text, zone)
		}
		return t.UnixMilli(), err
	case n < 0 || n >= 1e13:
		return 0, errors.New("is not in Unix seconds or milliseconds")
	case n >= 1e11:
		return int64(n), nil
	case n < 1e8 && !c.seconds:
		return 0, errors.New("is too small for Unix time and may be a spreadsheet's day number; format it as a date, or name the column t_unix if it counts seconds")
	}
	return int64(math.Round(n * 1000)), nil
}
