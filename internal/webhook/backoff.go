package webhook

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/store"
)

const (
	minPause      = time.Second
	maxRetryAfter = time.Hour
	maxLimitPause = time.Minute // after 429 without Retry-After
	minGonePause  = time.Minute
	maxGonePause  = 15 * time.Minute
	jitterShare   = 10 // jitter lengthens a delay by up to 1/jitterShare
)

// statusError is a response other than 2xx.
type statusError struct {
	status     int
	retryAfter time.Duration // 0 = absent or malformed
}

func (e *statusError) Error() string { return fmt.Sprintf("it answered %d", e.status) }

// pausesEndpoint reports whether the response is about the endpoint, not about one event.
func (e *statusError) pausesEndpoint() bool {
	return e.retryAfter > 0 || e.status == http.StatusTooManyRequests || e.status == http.StatusGone
}

// unreachable reports whether a request failed before an application could look at it.
func unreachable(err error) bool {
	if e := (*statusError)(nil); errors.As(err, &e) {
		return e.status >= http.StatusBadGateway && e.status <= http.StatusGatewayTimeout
	}
	var op *net.OpError
	return errors.As(err, &op) && (op.Op == "dial" || op.Op == "proxyconnect")
}

// retryAfter parses Retry-After, in seconds or as a date, and clamps it to between minPause
// and maxRetryAfter. It returns 0 if the header is absent or malformed. A date is relative
// to the response's Date, if any, so that the two clocks need not agree.
func retryAfter(h http.Header, now time.Time) time.Duration {
	value := h.Get("Retry-After")
	if seconds, err := strconv.ParseFloat(value, 64); err == nil && seconds >= 0 {
		return max(minPause, time.Duration(min(seconds, maxRetryAfter.Seconds())*float64(time.Second)))
	}
	at, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	if theirs, err := http.ParseTime(h.Get("Date")); err == nil {
		now = theirs
	}
	return max(minPause, min(at.Sub(now), maxRetryAfter))
}

// backoff paces all requests to one endpoint. After a pause it allows one request, and one
// more in parallel for each success, as TCP's slow start does.
type backoff struct {
	window int       // requests allowed in parallel
	until  time.Time // end of the current pause
	pauses int       // requested by the endpoint since the last success
	gone   bool      // it has answered 410 since the last success
}

// pause stops requests for d plus jitter. It never shortens the current pause.
func (b *backoff) pause(now time.Time, d time.Duration) {
	b.window = 1
	if now.Add(d).After(b.until) {
		b.until = now.Add(min(d+rand.N(d/jitterShare), maxRetryAfter))
	}
}

// obey pauses as a response asks. Responses to parallel requests count as one.
func (b *backoff) obey(now time.Time, e *statusError) {
	if b.pauses == 0 || !now.Before(b.until) {
		b.pauses++
	}
	doublings := min(b.pauses-1, 10)
	b.gone = b.gone || e.status == http.StatusGone
	switch {
	case e.retryAfter > 0:
		b.pause(now, e.retryAfter)
	case e.status == http.StatusGone:
		b.pause(now, min(minGonePause<<doublings, maxGonePause))
	default:
		b.pause(now, min(minPause<<doublings, maxLimitPause))
	}
}

// succeeded widens the window, unless the request was already running when a pause began.
func (b *backoff) succeeded(now time.Time) {
	if !now.Before(b.until) {
		*b = backoff{window: min(b.window+1, Slots)}
	}
}

// retryDelay is the delay after an event's latest failure. The jitter is derived from the
// event's random id, so that the time of that failure can be recovered from Due.
func retryDelay(e *store.Event) time.Duration {
	delay := Retries[min(e.Tries, len(Retries))-1]
	if e.Notification != nil {
		_, maxRetry := notify.Limits(isSOS(e.Notification))
		delay = min(delay, maxRetry)
	}
	thousandths := time.Duration(crc32.ChecksumIEEE([]byte(e.Message)) % 1000)
	return delay + (delay / jitterShare * thousandths / 1000).Truncate(time.Millisecond)
}
