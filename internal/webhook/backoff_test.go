package webhook

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

func (r *receiver) requests() (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, tries := range r.tries {
		n += len(tries)
	}
	return n
}

func (r *receiver) respond(status int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answer = func(*wire.Event) int { return status }
}

// burst publishes 40 events of different pairs among 13 users.
func (s *stage) burst() {
	s.kill()
	s.c.queue = 0
	s.open(s.db)
	for i := range presence.UserID(40) {
		s.set(1+i%5, 6+i/5, true)
	}
}

func TestW8_RateLimitedEndpointIsServedAtItsRate(t *testing.T) {
	for _, value := range []string{"1", "", "0", "soon"} {
		r, used := newReceiver(t), map[int64]int{}
		r.header = func() http.Header { return http.Header{"Retry-After": {value}} }
		r.answer = func(*wire.Event) int {
			if used[time.Now().Unix()]++; used[time.Now().Unix()] > 2 {
				return http.StatusTooManyRequests
			}
			return http.StatusOK
		}
		play(t, 13, r, func(s *stage) {
			s.burst()
			time.Sleep(23 * time.Second)
			require.Len(t, r.events(), 40, "Retry-After: %s", value)
			require.Less(t, r.requests(), 110)
		})
	}
}

func TestW8_RetryAfterPausesAllEvents(t *testing.T) {
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		r := newReceiver(t)
		r.header = func() http.Header { return http.Header{"Retry-After": {"120"}} }
		r.respond(status)
		play(t, 3, r, func(s *stage) {
			s.set(1, 2, true)
			time.Sleep(time.Second)
			r.respond(http.StatusOK)
			s.set(1, 3, true)
			time.Sleep(119 * time.Second)
			require.Equal(t, 1, r.requests())
			require.EqualValues(t, 1, testutil.ToFloat64(s.w.metrics.paused.WithLabelValues("1", "throttled")))
			time.Sleep(13 * time.Second)
			require.Len(t, r.events(), 2)
		})
	}
}

func TestW8_GoneEndpointKeepsItsEvents(t *testing.T) {
	r := newReceiver(t)
	r.respond(http.StatusGone)
	play(t, 13, r, func(s *stage) {
		s.burst()
		gone := s.w.metrics.paused.WithLabelValues("1", "gone")
		time.Sleep(59 * time.Second)
		require.LessOrEqual(t, r.requests(), 40)
		require.EqualValues(t, 1, testutil.ToFloat64(gone))
		time.Sleep(30 * time.Hour)
		require.LessOrEqual(t, r.requests(), 45+30*4)
		r.respond(http.StatusOK)
		time.Sleep(17 * time.Minute)
		require.Len(t, r.events(), 40)
		require.Zero(t, testutil.ToFloat64(gone))
		s.w.Close(s.t.Context())
		require.Equal(t, 1, strings.Count(s.log.String(), "410 Gone"))
	})
}

func TestW8_OneThrottledEventDoesNotBlockOthers(t *testing.T) {
	r := newReceiver(t)
	r.answer = func(e *wire.Event) int {
		if e.Data.User == "user1" {
			return http.StatusTooManyRequests
		}
		return http.StatusOK
	}
	play(t, 3, r, func(s *stage) {
		s.set(1, 2, true)
		time.Sleep(500 * time.Millisecond)
		s.set(2, 3, true)
		time.Sleep(5 * time.Second)
		require.Len(t, r.events(), 1)
	})
}

func TestUnreachableEndpointGetsOneRequestASecond(t *testing.T) {
	r := newReceiver(t)
	r.respond(http.StatusBadGateway)
	play(t, 13, r, func(s *stage) {
		s.burst()
		time.Sleep(20 * time.Second)
		require.LessOrEqual(t, r.requests(), 40+20)
		r.respond(http.StatusOK)
		time.Sleep(3 * time.Second)
		require.Len(t, r.events(), 40)
	})
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC)
	for value, want := range map[string]time.Duration{
		"": 0, "-5": 0, "NaN": 0, "0": time.Second, "1.5": 1500 * time.Millisecond, "120": 2 * time.Minute,
		"99999999999999999999999":        time.Hour,
		"Mon, 05 Jan 2026 12:02:00 GMT":  2 * time.Minute,
		"Monday, 05-Jan-26 12:02:00 GMT": 2 * time.Minute,
		"Mon, 05 Jan 2026 11:00:00 GMT":  time.Second,
		"Fri, 31 Dec 9999 00:00:00 GMT":  time.Hour,
	} {
		require.Equal(t, want, retryAfter(http.Header{"Retry-After": {value}}, now), value)
	}
	skewed := http.Header{"Retry-After": {"Mon, 05 Jan 2026 11:00:30 GMT"}, "Date": {"Mon, 05 Jan 2026 11:00:00 GMT"}}
	require.Equal(t, 30*time.Second, retryAfter(skewed, now))
}

func FuzzRetryAfter(f *testing.F) {
	f.Add("1e300", "")
	f.Add("Mon, 05 Jan 2026 11:00:30 GMT", "Mon, 05 Jan 2026 11:00:00 GMT")
	f.Fuzz(func(t *testing.T, value, date string) {
		d := retryAfter(http.Header{"Retry-After": {value}, "Date": {date}}, time.Unix(0, 0))
		require.True(t, d == 0 || d >= minPause && d <= maxRetryAfter, d)
	})
}
