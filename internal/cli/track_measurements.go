package cli

import (
	"fmt"
	"math"
	"strings"

	"github.com/kith-nearby/kith/internal/table"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// spelling is a group of column names with one unit.
type spelling struct {
	names  string  // as table.Name returns them
	factor float64 // converts to the unit of a fix
	// loose names can mean something else, as direction does on a bus line. A value that is
	// not a number is then left out instead of being an error.
	loose bool
}

const (
	feet      = 0.3048
	kmPerHour = 1 / 3.6
	percent   = 0.01
)

// The optional columns, in order of preference.
var (
	accuracyColumns = []spelling{{"accuracym", 1, false}, {"accuracy acc", 1, false}, {"horizontalaccuracy horizontalaccuracym hacc accm", 1, true}}
	altitudeColumns = []spelling{{"altitudem altm elevationm altitude alt elevation ele", 1, true}, {"altitudeft altft elevationft", feet, true}}
	headingColumns  = []spelling{{"headingdeg bearingdeg", 1, false}, {"heading bearing", 1, false}, {"course coursedeg cog", 1, true}, {"dir direction", 1, true}}
	batteryColumns  = []spelling{{"batterypercent batterypct batproc batt", percent, true}, {"battery batterylevel", 1, true}}
	speedColumns    = []spelling{
		{"speedmps", 1, false},
		{"speedms", 1, false},
		{"speedkmh speedkph speedkmph spdkph vel", kmPerHour, true},
		{"speedmph", 1609.344 / 3600, true},
		{"speedkn speedkt speedkts speedknots", 1852.0 / 3600, true},
		{"speed spd groundspeed velocity", 1, true},
	}
)

// measurement is an optional column of a recording.
type measurement struct {
	spelling
	at    int // -1 = there is none
	title string
}

// findMeasurement takes the first spelling for which find returns a column.
func findMeasurement(header []string, find func(...string) int, spellings []spelling) measurement {
	for _, s := range spellings {
		if at := find(s.names); at >= 0 {
			return measurement{s, at, header[at]}
		}
	}
	return measurement{at: -1}
}

// read returns nil for a missing value.
func (m *measurement) read(row table.Row, decimalComma bool, notes *fileNotes) (*float64, error) {
	text, inPercent := strings.CutSuffix(row.Field(m.at), "%")
	if text = strings.TrimSpace(text); table.Missing(text) {
		return nil, nil
	}
	v, err := table.Number(text, decimalComma)
	switch {
	case err != nil && !m.loose:
		return nil, fmt.Errorf("%s %w", m.title, err)
	case err != nil:
		notes.add("line %d: %s %v; such values are ignored", row.Line, m.title, err)
		return nil, nil
	case inPercent:
		return new(v * percent), nil
	}
	return new(v * m.factor), nil
}

// measure reads the optional columns into f.
func (c *columns) measure(f *kith.Fix, row table.Row, decimalComma bool, notes *fileNotes) (fault error) {
	read := func(m *measurement, decimalComma bool) *float64 {
		v, err := m.read(row, decimalComma, notes)
		if fault == nil {
			fault = err
		}
		return v
	}
	small := func(m *measurement) *float64 { return read(m, strings.Contains(row.Field(m.at), ",")) } // it has no thousands
	f.Accuracy, f.Altitude = read(&c.acc, decimalComma), read(&c.alt, decimalComma)
	f.Speed, f.Heading, f.Battery = small(&c.speed), small(&c.heading), small(&c.battery)
	switch {
	case f.Heading == nil:
	case *f.Heading == -1 && c.heading.loose: // iOS has no course
		f.Heading = nil
	default:
		*f.Heading = math.Mod(math.Mod(*f.Heading, 360)+360, 360)
	}
	return fault
}

// scaleBattery converts a battery column without a unit from percent, if any value exceeds 1.
func (t *trackReader) scaleBattery() {
	var levels []*float64
	highest := 0.0
	for _, tr := range t.tracks {
		for i := range tr.points {
			if level := tr.points[i].fix.Battery; level != nil {
				levels, highest = append(levels, level), max(highest, *level)
			}
		}
	}
	if highest > 1 && t.columns.battery.factor == 1 {
		for _, level := range levels {
			*level *= percent
		}
	}
}
