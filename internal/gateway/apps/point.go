package apps

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"strconv"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// Factors that convert to the units of a fix.
const (
	knot      = 1852.0 / 3600
	kmPerHour = 1 / 3.6
	percent   = 0.01
)

// Refusals that all formats share.
var (
	ErrZeroZero = wire.NewError(wire.BadCoordinate, "lat", "The position is at latitude and longitude zero, which phones report when they have no GPS fix.")
	ErrTime     = wire.NewError(wire.BadTime, "timestamp", "The timestamp is missing, unreadable or before 1973.")
	ErrFuture   = wire.NewError(wire.BadTime, "timestamp", "The timestamp is more than a day in the future; check the phone's clock.")
)

// point is a position as an app wrote it. An empty string means absent.
type point struct {
	lat, lng, time              string
	accuracy, altitude, heading string
	speed, battery              string
	speedUnit, batteryUnit      float64
	mock, charging              bool
	timeOptional                bool // a single point may use the server's time
	event                       bool // it describes a visit or a trip instead of a position
	heartbeat                   bool // it says that the phone is at rest, with or without a position
	sos                         bool // it carries the alarm sos, with or without a position
}

// fix converts and checks p. An unreadable measurement is left out.
func (p *point) fix(now presence.Millis) (model.Fix, *wire.Error) {
	if p.event {
		return model.Fix{}, wire.NewError(wire.BadField, "action", "Overland's visits, trip summaries and app events are not stored.")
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
		ms, refused := p.millis(now)
		if refused != nil {
			return model.Fix{}, refused
		}
		raw.TS, raw.Has = ms, raw.Has|wire.FixTS
	}
	fix, refused := wire.Checker{Now: now}.Fix(&raw)
	if refused == nil && fix.At == (geo.Point{}) {
		refused = ErrZeroZero
	}
	fix.Seq = sequence(&fix)
	return fix, refused
}

func (p *point) power() model.Power {
	level, ok := parseNumber(p.battery)
	if level *= p.batteryUnit; !ok || !(level >= 0 && level <= 1) {
		return model.Power{Charging: p.charging}
	}
	return model.Power{Level: float32(level), Known: true, Charging: p.charging}
}

// millis returns the time that p states, in Unix milliseconds.
func (p *point) millis(now presence.Millis) (float64, *wire.Error) {
	ms, _, refused := Time(p.time, now)
	if age := float64(now) - ms - gpsRollover; -day < age && age < 30*day {
		ms += gpsRollover
	}
	return ms, refused
}

// saidAt returns the time of a heartbeat, at most now.
func (p *point) saidAt(now presence.Millis) (presence.Millis, bool) {
	if p.time == "" {
		return now, true
	}
	ms, refused := p.millis(now)
	return min(presence.Millis(ms), now), refused == nil
}

// sequence derives a seq, which the apps lack, from time and place. A resent point is then
// a duplicate, while two places with one timestamp are not, except once in 1,000.
func sequence(f *model.Fix) uint64 {
	place := binary.LittleEndian.AppendUint64(nil, uint64(uint32(f.At.Lat))<<32|uint64(uint32(f.At.Lng)))
	return uint64(f.Stamp())*1000 + uint64(crc32.ChecksumIEEE(place)%1000)
}

// parseNumber accepts NaN and infinities, which wire.Checker refuses or drops.
func parseNumber(s string) (float64, bool) {
	v, err := strconv.ParseFloat(s, 64)
	return v, err == nil || errors.Is(err, strconv.ErrRange)
}
