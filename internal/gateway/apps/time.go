package apps

import (
	"math"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const (
	day = 86_400_000 // ms
	// gpsRollover is the period of GPS's week number. Old receivers report that much too early.
	gpsRollover = 1024 * 7 * day
	// appleEpoch is 2001-01-01, from which Overland counts in its OwnTracks mode.
	appleEpoch = 978_307_200_000
	// appleBacklog is the greatest age of such a time. Read as Unix time it is 31 years too
	// early, so it cannot be confused with a real time or with a GPS rollover.
	appleBacklog = 5 * 365 * day
)

// Time converts a timestamp of any app to Unix milliseconds. apple reports that it counted from 2001.
func Time(s string, now presence.Millis) (ms float64, apple bool, refused *wire.Error) {
	ms, _ = parseTime(s)
	_, numeric := parseNumber(s)
	switch age := float64(now) - ms - appleEpoch; {
	case !(ms >= float64(wire.MinTime)):
		return 0, false, ErrTime
	case ms > float64(now+wire.FarAhead):
		return 0, false, ErrFuture
	case numeric && -day < age && age < appleBacklog:
		return ms + appleEpoch, true, nil
	}
	return ms, false, nil
}

func isMillis(s string) bool {
	v, _ := parseNumber(s)
	return v >= float64(wire.MinTime)
}

// parseTime converts ISO 8601 with a zone, or a count of seconds, milliseconds, microseconds or
// nanoseconds, to milliseconds. The magnitude of a count determines its unit.
func parseTime(s string) (ms float64, ok bool) {
	if v, ok := parseNumber(s); ok {
		if !isMillis(s) {
			v *= 1000
		}
		for range 2 {
			if v >= 1000*float64(wire.MinTime) {
				v /= 1000
			}
		}
		return math.Round(v), true
	}
	if n := len(time.DateOnly); len(s) > n && s[n] == ' ' {
		s = s[:n] + "T" + s[n+1:]
	}
	s = strings.ReplaceAll(s, " ", "+") // older GPSLogger versions do not escape the offset
	for _, layout := range [...]string{time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07"} {
		if t, err := time.Parse(layout, s); err == nil {
			return float64(t.UnixMilli()), true
		}
	}
	return 0, false
}
