package config

import (
	"fmt"
	"regexp"
	"time"
)

// retentionKey is the one duration that is often months long, and deletes data if it is too short.
const retentionKey = "store.retention"

const retentionAdvice = "write 180d for six months, or 0h6m for six minutes"

var (
	unitM            = regexp.MustCompile(`[0-9.] *m([^a-z]|$)`)
	unitHourOrSecond = regexp.MustCompile(`[0-9.] *[hs]`)
)

// mayMeanMonths reports whether a duration has the unit m without hours or seconds, as 6m and 1y6m do.
func mayMeanMonths(text string) bool {
	return unitM.MatchString(text) && !unitHourOrSecond.MatchString(text)
}

// setRetention is entry.set for retentionKey.
func (s *Store) setRetention(raw any) *Fault {
	v, wrong, _ := toDuration(raw)
	if wrong != "" {
		return &Fault{Key: retentionKey, Wrong: wrong, Do: retentionAdvice}
	}
	d := time.Duration(v.Int())
	if text, _ := raw.(string); d != 0 && mayMeanMonths(text) {
		return &Fault{Key: retentionKey, Wrong: fmt.Sprintf("%q is ambiguous, because m could mean minutes or months", brief(text)), Do: retentionAdvice}
	}
	s.Retention = d
	return nil
}

// showRetention returns a spelling that setRetention accepts.
func (s *Store) showRetention() string {
	text := shortDuration(s.Retention)
	if mayMeanMonths(text) {
		return "0h" + text
	}
	return text
}
