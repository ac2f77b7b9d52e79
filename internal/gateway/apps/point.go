package apps

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire"
)

// Factors that convert to the units of a fix.
const (
	knot    = 1852.0 / 3600
	percent = 0.01
)

const (
	day = 86_400_000 // ms
	// gpsRollover is the period of GPS's week number. Old receivers report that much too early.
	gpsRollover = 1024 * 7 * day
)

// point is a position as an app wrote it. An empty string means absent.
type point struct {
	lat, lng, time              string
	accuracy, altitude, heading string
	speed, battery              string
	speedUnit, batteryUnit      float64
	mock                        bool
	timeOptional                bool // a single point may use the server's time
	event                       bool // it describes a visit or a trip instead of a position
}

// fix converts and checks p. An unreadable measurement is left out.
func (p *point) fix(now presence.Millis) (presence.Fix, *wire.Error) {
	if p.event {
		return presence.Fix{}, wire.NewError(wire.BadField, "action", "Visits, trips and app events are not stored.")
	}
	raw := wire.RawFix{Mock: p.mock, Has: wire.FixMock}
	read := func(field wire.FixField, text string) float64 {
		v, ok := parseNumber(text)
		if ok {
			raw.Has |= field
		}
		return v
	}
	raw.Lat, raw.Lng = read(wire.FixLat, p.lat), read(wire.FixLng, p.lng)
	raw.Acc, raw.Alt, raw.Heading = read(wire.FixAcc, p.accuracy), read(wire.FixAlt, p.altitude), read(wire.FixHeading, p.heading)
	raw.Speed, raw.Battery = read(wire.FixSpeed, p.speed)*p.speedUnit, read(wire.FixBattery, p.battery)*p.batteryUnit
	if p.time != "" || !p.timeOptional {
		ms, _ := parseTime(p.time)
		if !(ms >= float64(wire.MinTime)) {
			return presence.Fix{}, wire.NewError(wire.BadTime, "timestamp", "The timestamp is missing, unreadable or before 1973.")
		}
		if age := float64(now) - ms - gpsRollover; -day < age && age < 30*day {
			ms += gpsRollover
		}
		raw.TS, raw.Has = ms, raw.Has|wire.FixTS
	}
	fix, refused := wire.Checker{Now: now}.Fix(&raw)
	fix.Seq = sequence(&fix)
	return fix, refused
}

// sequence derives a seq, which the apps lack, from time and place. A resent point is then
// a duplicate, while two places with one timestamp are not, except once in 1,000.
func sequence(f *presence.Fix) uint64 {
	place := binary.LittleEndian.AppendUint64(nil, uint64(uint32(f.At.Lat))<<32|uint64(uint32(f.At.Lng)))
	return uint64(f.Stamp())*1000 + uint64(crc32.ChecksumIEEE(place)%1000)
}

// parseNumber accepts NaN and infinities, which wire.Checker refuses or drops.
func parseNumber(s string) (float64, bool) {
	v, err := strconv.ParseFloat(s, 64)
	return v, err == nil || errors.Is(err, strconv.ErrRange)
}

func isMillis(s string) bool {
	v, _ := parseNumber(s)
	return v >= float64(wire.MinTime)
}

// parseTime converts Unix seconds, Unix milliseconds or ISO 8601 with a zone to Unix milliseconds.
func parseTime(s string) (ms float64, ok bool) {
	if v, ok := parseNumber(s); ok {
		if !isMillis(s) {
			v *= 1000
		}
		return math.Round(v), true
	}
	s = strings.ReplaceAll(s, " ", "+") // older GPSLogger versions do not escape the offset
	for _, layout := range [...]string{time.RFC3339, "2006-01-02T15:04:05Z0700"} {
		if t, err := time.Parse(layout, s); err == nil {
			return float64(t.UnixMilli()), true
		}
	}
	return 0, false
}
