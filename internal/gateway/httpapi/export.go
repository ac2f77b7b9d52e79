package httpapi

import (
	"bufio"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// export is a format of history.
type export struct {
	contentType string
	file        string // the name under which a browser saves it; "" = it shows it
	begin       func(*bufio.Writer) encoder
}

// encoder writes one document, in bounded memory. Write errors stay in the
// bufio.Writer until it is flushed.
type encoder interface {
	row(*ports.HistoryRow)
	// end completes the document. next is the cursor of the following page, for formats
	// that have a place for it.
	end(next string)
}

var exports = map[string]export{
	"json":    {"application/json", "", newJSON},
	"geojson": {"application/geo+json", "kith.geojson", newGeoJSON},
	"gpx":     {"application/gpx+xml", "kith.gpx", newGPX},
	"csv":     {"text/csv; charset=utf-8", "kith.csv", newCSV},
}

// RowBody is one fix of history. What the device did not send is absent.
type RowBody struct {
	Device   model.DeviceID  `json:"device"`
	Seq      uint64          `json:"seq" doc:"Increases with each fix of a device"`
	TS       presence.Millis `json:"ts" doc:"Time of the fix in Unix milliseconds"`
	Sent     presence.Millis `json:"sent,omitempty" doc:"The device's own time, if it differs from ts"`
	Lat      float64         `json:"lat" doc:"Degrees"`
	Lng      float64         `json:"lng" doc:"Degrees"`
	Accuracy *float32        `json:"acc,omitempty" doc:"Metres; radius of 68% confidence"`
	Altitude *float32        `json:"alt,omitempty" doc:"Metres"`
	Speed    *float32        `json:"speed,omitempty" doc:"m/s"`
	Heading  *float32        `json:"heading,omitempty" doc:"Degrees in [0, 360)"`
	Battery  *float32        `json:"battery,omitempty" doc:"0 to 1"`
	Mock     bool            `json:"mock,omitempty" doc:"The position is simulated"`
}

// HistoryBody is a page of history.
type HistoryBody struct {
	Fixes []RowBody `json:"fixes"`
	Next  string    `json:"next,omitempty" doc:"Cursor of the next page; absent on the last page"`
}

func rowBody(r *ports.HistoryRow) RowBody {
	f := &r.Fix
	b := RowBody{
		Device: r.Device, Seq: f.Seq, TS: f.TS, Mock: f.Mock,
		Accuracy: sent(f.Accuracy), Altitude: sent(f.Altitude), Speed: sent(f.Speed), Heading: sent(f.Heading), Battery: sent(f.Battery),
	}
	b.Lat, b.Lng = f.At.Degrees()
	if f.Sent != f.TS {
		b.Sent = f.Sent
	}
	return b
}

func sent(v float32) *float32 {
	if !presence.IsSet(v) {
		return nil
	}
	return &v
}

// mustJSON marshals values that always can be: strings, integers and floats
// that the wire checked to be finite.
func mustJSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

// jsonEncoder holds its rows, which are one page at most.
type jsonEncoder struct {
	w     *bufio.Writer
	fixes []RowBody
}

func newJSON(w *bufio.Writer) encoder { return &jsonEncoder{w, []RowBody{}} }

func (e *jsonEncoder) row(r *ports.HistoryRow) { e.fixes = append(e.fixes, rowBody(r)) }

func (e *jsonEncoder) end(next string) {
	_, _ = e.w.Write(mustJSON(HistoryBody{Fixes: e.fixes, Next: next}))
}

// geoJSONEncoder writes one Point for each fix (RFC 7946: longitude comes first).
type geoJSONEncoder struct {
	w         *bufio.Writer
	separator string
}

func newGeoJSON(w *bufio.Writer) encoder {
	fmt.Fprint(w, `{"type":"FeatureCollection","features":[`)
	return &geoJSONEncoder{w: w}
}

func (e *geoJSONEncoder) row(r *ports.HistoryRow) {
	type properties struct {
		RowBody
		// These stand in the geometry, so they are hidden here.
		Lat *float64 `json:"lat,omitempty"`
		Lng *float64 `json:"lng,omitempty"`
	}
	b := rowBody(r)
	at := degrees(b.Lng) + "," + degrees(b.Lat)
	if b.Altitude != nil {
		at += "," + decimal(*b.Altitude)
	}
	fmt.Fprintf(e.w, `%s{"type":"Feature","geometry":{"type":"Point","coordinates":[%s]},"properties":%s}`, e.separator, at, mustJSON(properties{RowBody: b}))
	e.separator = ",\n"
}

func (e *geoJSONEncoder) end(string) { fmt.Fprint(e.w, "]}\n") }

var csvHeader = []string{"time", "ts", "device", "seq", "lat", "lng", "acc", "alt", "speed", "heading", "battery", "mock", "sent"}

// csvEncoder does not use encoding/csv, which cannot be made to quote a semicolon.
type csvEncoder struct{ w *bufio.Writer }

func newCSV(w *bufio.Writer) encoder {
	fmt.Fprintln(w, strings.Join(csvHeader, ","))
	return csvEncoder{w}
}

func (e csvEncoder) row(r *ports.HistoryRow) {
	f := &r.Fix
	lat, lng := f.At.Degrees()
	fmt.Fprintln(e.w, strings.Join([]string{
		rfc3339(f.TS), strconv.FormatInt(int64(f.TS), 10), csvText(string(r.Device)), strconv.FormatUint(f.Seq, 10),
		degrees(lat), degrees(lng), decimal(f.Accuracy), decimal(f.Altitude), decimal(f.Speed), decimal(f.Heading), decimal(f.Battery),
		strconv.FormatBool(f.Mock), strconv.FormatInt(int64(f.Sent), 10),
	}, ","))
}

func (csvEncoder) end(string) {}

// csvText quotes text that contains any separator of spreadsheets. One that splits at
// semicolons only ignores these quotes, so each part that would become a whole cell is
// made inert as well. The last part keeps an unbalanced quote and is no valid formula.
func csvText(s string) string {
	s = inert(s)
	if !strings.ContainsAny(s, ",; \t\"\r\n") {
		return s
	}
	parts := strings.Split(s, ";")
	for i := 1; i < len(parts)-1; i++ {
		parts[i] = inert(parts[i])
	}
	return `"` + strings.ReplaceAll(strings.Join(parts, ";"), `"`, `""`) + `"`
}

// inert makes text that a spreadsheet would take for a formula plain text, with
// an apostrophe before it. Numbers need none: a minus before digits is no
// formula.
func inert(s string) string {
	trimmed := strings.TrimLeft(s, ` "`)
	if trimmed == "" {
		return s
	}
	switch trimmed[0] {
	case '=', '+', '-', '@', '\t', '\r':
		return "'" + s
	}
	return s
}

func rfc3339(ms presence.Millis) string {
	return time.UnixMilli(int64(ms)).UTC().Format("2006-01-02T15:04:05.000Z07:00")
}

// degrees has the seven decimals of a geo.Point and no exponent.
func degrees(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

func decimal(v float32) string {
	if !presence.IsSet(v) {
		return ""
	}
	return strconv.FormatFloat(float64(v), 'f', -1, 32)
}
