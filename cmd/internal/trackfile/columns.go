package trackfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/timetext"
)

// The fields of a point.
const (
	fLat = iota
	fLng
	fNorth // the hemisphere of fLat
	fEast
	fTS // Unix time; preferred to the next two, whose milliseconds spreadsheets drop
	fStamp
	fTime
	fDate
	fZone
	fSent
	fDevice
	fSeq
	fUser
	fVehicle
	fID // a person, or the key of the row
	fAccuracy
	fAltitude
	fSpeed
	fHeading
	fBattery
	fMock
	fOutlier
	fValid // whether the receiver had a fix
	fields
)

// point is a position as a file spells it; "" = absent. All formats are reduced to it.
type point [fields]string

// units maps a unit, as table.Name returns it, to the factor that converts it to the unit of a fix.
type units map[string]float64

const (
	feet      = 0.3048
	kmPerHour = 1 / 3.6
	knots     = 1852.0 / 3600
	percent   = 0.01
	e7        = 1e-7
	micro     = 1e-6
	nano      = 1e-9
)

var (
	lengths = units{"m": 1, "meters": 1, "metres": 1, "mm": 0.001, "cm": 0.01, "km": 1000, "ft": feet, "feet": feet}
	speeds  = units{
		"mps": 1, "ms": 1, "msec": 1, "meterspersecond": 1, "kmh": kmPerHour, "kph": kmPerHour, "kmph": kmPerHour, "kmhr": kmPerHour,
		"mph": 1609.344 / 3600, "kn": knots, "kt": knots, "kts": knots, "knots": knots, "fts": feet, "fps": feet,
		"metrespersecond": 1, "kilometersperhour": kmPerHour, "kilometresperhour": kmPerHour, "kmperhour": kmPerHour,
		"milesperhour": 1609.344 / 3600, "feetpersecond": feet,
	}
	timeUnits = units{
		"s": 1, "sec": 1, "seconds": 1, "ms": 0, "millis": 0, "milliseconds": 0, "unix": 0, "epoch": 0, "iso": 0, "iso8601": 0,
		"us": micro, "μs": micro, "micros": micro, "microseconds": micro, "ns": nano, "nanos": nano, "nanoseconds": nano,
	}
)

// spellings are the names of CSV columns and JSON properties, as table.Name returns them, in
// groups of falling preference. Each may be followed by a unit. After a colon is the unit
// that a name implies.
var spellings = [fields]struct {
	groups []string
	units  units
}{
	fLat:      {[]string{"lat", "latitude", "gpslat gpslatitude locationlat doublelatitude"}, units{"deg": 1, "degrees": 1, "n": 1, "degn": 1, "ns": 1, "e7": e7}},
	fLng:      {[]string{"lng", "lon long longitude", "gpslon gpslongitude locationlong doublelongitude"}, units{"deg": 1, "degrees": 1, "e": 1, "dege": 1, "ew": 1, "e7": e7}},
	fTS:       {[]string{"tunix:s", "ts tst timestampms unixtime epoch"}, timeUnits},
	fStamp:    {[]string{"timestamp datetime"}, timeUnits},
	fTime:     {[]string{"time", "recordedat trackedat isotst", "gpsdatetime", "t", "lastupdated", "lastchanged"}, timeUnits},
	fDate:     {[]string{"date"}, nil},
	fZone:     {[]string{"utcoffset tzoffset timezoneoffset", "timezone tz"}, nil},
	fSent:     {[]string{"sent"}, nil},
	fDevice:   {[]string{"device", "deviceid devicetag", "devicename", "trackerid imei"}, nil},
	fSeq:      {[]string{"seq"}, nil},
	fUser:     {[]string{"user", "userid", "username", "person personid participant participantid subjectid driverid individualid individuallocalidentifier animalid", "uid"}, nil},
	fVehicle:  {[]string{"vehicle", "vehicleid", "entityid", "taxiid mmsi"}, nil},
	fID:       {[]string{"id"}, nil},
	fAccuracy: {[]string{"acc accuracy", "horizontalaccuracy hacc", "accuracyhorizontal gpsaccuracy"}, lengths},
	fAltitude: {[]string{"alt altitude ele elevation", "height doublealtitude"}, lengths},
	fSpeed:    {[]string{"speed spd groundspeed velocity vel:kmh doublespeed"}, speeds},
	fHeading:  {[]string{"heading bearing", "course cog doublebearing", "dir direction"}, units{"deg": 1, "degrees": 1, "true": 1}},
	fBattery:  {[]string{"battery batterylevel batt:pct batproc:pct"}, units{"percent": percent, "percentage": percent, "pct": percent}},
	fMock:     {[]string{"mock"}, nil},
	fOutlier:  {[]string{"outlier"}, nil},
	fValid:    {[]string{"validgpsfix validfix gpsvalid fixvalid", "valid isvalid", "fix gpsfix fixtype fixquality"}, nil},
}

// column says where a field is, and how its values are read.
type column struct {
	field  int
	at     int // index among the titles; -1 = there is none
	title  string
	rank   int     // of two columns for one field, the lower rank is read
	factor float64 // of the unit in the title; 0 = it has none

	zone   *time.Location // stated in the title
	local  bool           // the title says that times are local, but not in which zone
	order  string         // of the parts of a date, such as "dmy"
	hhmm   bool           // a time of day may have no seconds
	warned bool           // a note about its values has been made

	zeroIsUnknown bool
}

// byName has a column for every name with every unit.
var byName = func() map[string]column {
	all := map[string]column{}
	for field, s := range spellings {
		for i, group := range s.groups {
			for _, spelling := range strings.Fields(group) {
				name, implied, _ := strings.Cut(spelling, ":")
				rank, withUnit := 10*i, -1 // a measurement with a unit is preferred
				if field < fAccuracy {
					withUnit = 5
				}
				all[name] = column{field: field, rank: rank, factor: s.units[implied]}
				for unit, factor := range s.units {
					if _, taken := all[name+unit]; !taken { // ts is not t in seconds
						all[name+unit] = column{field: field, rank: rank + withUnit, factor: factor}
					}
				}
			}
		}
	}
	return all
}()

// What the title of a date or time can say about its values. An abbreviation such as CST
// stands for several zones, so it only marks times as local.
var (
	zoneInTitle  = regexp.MustCompile(`(?i)(?:utc|gmt)(?: ?[-+] ?\d[\d:]*)?|[-+]\d\d:?\d\d|(?:africa|america|antarctica|asia|atlantic|australia|europe|indian|pacific|etc|us)/[\w/+-]+`)
	localInTitle = regexp.MustCompile(`(?i)local|[ _(\[](?:[cew]es?t|[acemp][sd]t|a[ecw][sd]t|nz[sd]t|[bhijk]st|ms[kd]|mes?z|art|brt|hkt|sgt|sast)\b`)
	orderInTitle = regexp.MustCompile(`(?i)(y{2,4}|mm|dd)[-/.]?(mm|dd)[-/.]?(y{2,4}|dd)`)
	clockInTitle = regexp.MustCompile(`(?i)hh:?mm(:?ss(?:\.s+)?)?`)

	hemisphereName = [...]*regexp.Regexp{
		fLat: regexp.MustCompile(`^(?:gps)?(?:(?:lat|latitude)?(?:ns|northsouth)(?:indicator)?|(?:lat|latitude)(?:ref|dir|direction|hem|hemi|hemisphere))$`),
		fLng: regexp.MustCompile(`^(?:gps)?(?:(?:lng|lon|long|longitude)?(?:ew|we|eastwest)(?:indicator)?|(?:lng|lon|long|longitude)(?:ref|dir|direction|hem|hemi|hemisphere))$`),
	}
)

// columnCalled interprets a title.
func columnCalled(title string) (c column, ok bool) {
	if len(title) > maxValue {
		return c, false
	}
	if c, ok = byName[table.Name(title)]; !ok {
		c, ok = qualifiedTime(title)
	}
	if c.title = title; c.field == fBattery && strings.Contains(title, "%") {
		c.factor, c.rank = percent, -1
	}
	return c, ok
}

// qualifiedTime interprets a title such as "Time (UTC)" or "date (ddmmyy)".
func qualifiedTime(title string) (column, bool) {
	rest := strings.ReplaceAll(title, "−", "-")
	cut := func(pattern *regexp.Regexp) []string {
		m := pattern.FindStringSubmatch(rest)
		if m != nil {
			rest = strings.Replace(rest, m[0], " ", 1)
		}
		return m
	}
	zone, local, order, clock := cut(zoneInTitle), cut(localInTitle), cut(orderInTitle), cut(clockInTitle)
	name := table.Name(rest)
	if zone != nil {
		name = cmp.Or(name, "time")
	}
	c, ok := byName[name]
	if !ok || c.field < fTS || c.field > fDate {
		return column{}, false
	}
	if zone != nil {
		c.zone, _ = timetext.Zone(strings.ReplaceAll(zone[0], " ", "")) // an unknown one is local
	}
	if c.local = c.zone == nil && (zone != nil || local != nil); c.local {
		c.rank++
	} else if c.zone != nil {
		c.rank--
	}
	if order != nil {
		c.order = strings.ToLower(order[1][:1] + order[2][:1] + order[3][:1])
	}
	c.hhmm = clock != nil && clock[1] == ""
	return c, true
}

// layout is the meaning of a CSV header, or of the names in a JSON object.
type layout struct {
	of     [fields]column
	native bool // there are no titles, because the format defines the fields
	export bool // these are the columns of Kith's export
}

// nativeLayout is that of the formats whose values are in the units of a fix.
func nativeLayout() *layout {
	l := &layout{native: true}
	for f, title := range [fields]string{fAccuracy: "accuracy", fAltitude: "altitude", fSpeed: "speed", fHeading: "heading"} {
		l.of[f].title = title
	}
	l.of[fSpeed].factor = 1
	return l
}

func layoutOf(titles []string) *layout {
	l := &layout{}
	for f := range l.of {
		l.drop(f)
	}
	for i, title := range titles {
		if c, ok := columnCalled(title); ok && (!l.has(c.field) || c.rank < l.of[c.field].rank) {
			c.at = i
			l.of[c.field] = c
		}
	}
	for i, title := range titles {
		for axis, name := range hemisphereName {
			if i != l.of[axis].at && name.MatchString(table.Name(title)) {
				l.of[fNorth+axis] = column{at: i, title: title}
			}
		}
	}
	if !l.has(fSeq) || table.Name(l.of[fDevice].title) != "device" {
		l.drop(fSeq, fSent)
	}
	if table.Name(l.of[fTime].title) == "t" && (l.has(fTS) || l.has(fStamp)) {
		l.drop(fTime) // it is probably a temperature
	}
	// Home Assistant dates its entities with last_updated. Elsewhere, it is the time of an edit.
	if strings.HasPrefix(table.Name(l.of[fTime].title), "last") && (!l.hasEntities() || l.has(fTS) || l.has(fStamp) || l.has(fDate)) {
		l.drop(fTime)
	}
	l.export = l.has(fSeq) && table.Name(l.of[fTS].title) == "ts"
	return l
}

func (l *layout) has(field int) bool { return l.of[field].at >= 0 }

// hasEntities reports whether the column of vehicles is Home Assistant's entity_id.
func (l *layout) hasEntities() bool { return table.Name(l.of[fVehicle].title) == "entityid" }

func (l *layout) drop(fields ...int) {
	for _, f := range fields {
		l.of[f] = column{at: -1}
	}
}

// useDateAlone reads the date column as the time if there is no other. It fails if the time of day
// seems to be in a column that was not recognized. values are those of the first point.
func (l *layout) useDateAlone(titles []string, values table.Row) error {
	if !l.has(fDate) || l.has(fTS) || l.has(fStamp) || l.has(fTime) {
		return nil
	}
	if !strings.Contains(values.Field(l.of[fDate].at), ":") {
		for i, title := range titles {
			if title != "" && !l.reads(i) && clockText.MatchString(values.Field(i)) {
				return fmt.Errorf("the column %s seems to hold the time of day; pass --columns time=NAME or --ignore NAME with its name", printable(title))
			}
		}
	}
	l.of[fTime] = l.of[fDate]
	l.drop(fDate)
	return nil
}

// reads reports whether a field is taken from a column.
func (l *layout) reads(at int) bool {
	return slices.ContainsFunc(l.of[:], func(c column) bool { return c.at == at })
}

func (l *layout) point(row table.Row) (p point) {
	for f := range p {
		p[f] = row.Field(l.of[f].at)
	}
	return p
}

// explain records the titles that a layout does not read, and the zones that override Options.Zone.
func (r *reader) explain(l *layout, titles []string) {
	r.noteMapped(titles)
	for i, title := range titles {
		if title != "" && !l.reads(i) {
			r.Ignored.add(printable(title))
		}
	}
	for _, c := range l.of[fTS : fDate+1] {
		if c.zone != nil && r.Zone != nil {
			r.note("--tz does not apply to %s, which names its own time zone", printable(c.title))
		}
	}
	if l.has(fZone) {
		r.note("times without an offset are read in the zone that %s gives", printable(l.of[fZone].title))
	}
}
