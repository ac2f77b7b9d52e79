package scenarios

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestNotifications_AnSOSIgnoresAPause(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		var sos, others atomic.Int64
		tw.start(notificationsTo(tw.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); bytes.Contains(body, []byte(`"sos"`)) {
				sos.Add(1)
			} else {
				others.Add(1)
			}
			w.Header().Set("Retry-After", "3600")
			w.WriteHeader(http.StatusTooManyRequests)
		}))))
		people := []string{"bob"}
		for i := range 10 {
			people = append(people, fmt.Sprint("friend", i))
		}
		tw.befriend(people...)
		tw.ask("ann", http.MethodPost, "/v1/me/push/test", nil)
		eventually(t, func() bool { return others.Load() > 0 })
		for i, sender := range []string{"bob", "friend0"} {
			tw.ask(sender, http.MethodPost, "/v1/me/sos", nil)
			began := time.Now()
			eventually(t, func() bool { return sos.Load() >= int64(10*(i+1)) })
			if !tw.clustered() {
				require.Less(t, time.Since(began), 2*time.Second)
			}
		}
	})
}

func TestSOS_ARoughFixDoesNotReplaceARecentGoodOne(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.phone.query("lat=%f&lon=13.4&accuracy=10", latNorth(20))
		good := f.now.now().Add(-time.Second).Unix() * 1000
		f.later(20 * time.Second)
		f.phone.query("lat=%f&lon=13.4&accuracy=2000&alarm=sos", latNorth(1600))
		require.InDelta(t, 20, f.sosAt(), 1)
		require.EqualValues(t, good, f.ann.ActiveSOS()["bob"].TS)
		f.later(3 * time.Minute)
		require.InDelta(t, 1600, f.sosAt(), 1, "he may have travelled there by now")
	})
}

// Bob enters School just before the server stops for ten minutes.
func TestPlaces_PhonesGetAMinuteAfterAnOutage(t *testing.T) {
	t.Parallel()
	type report struct {
		after  time.Duration // the previous one, or startup
		second int64         // of the fix, since he entered
		metres float64
	}
	for name, c := range map[string]struct {
		reports []report
		arrives bool
	}{
		"he stays silent":             {nil, true},
		"he stays and reports":        {[]report{{5 * time.Second, 605, school}}, true},
		"he has passed":               {[]report{{20 * time.Second, 20, school + 400}}, false},
		"he resends at the last":      {[]report{{55 * time.Second, 20, school + 400}}, false},
		"his current fix comes first": {[]report{{5 * time.Second, 605, 2 * school}, {30 * time.Second, 20, school + 400}}, false},
		"he has stayed and left":      {[]report{{5 * time.Second, 500, school + 400}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			onAFamily(t, func(t *testing.T, f *family) {
				entered := f.now.now().Unix()
				f.phone.at(school, nil)
				f.close()
				f.now.by.Add(int64(10 * time.Minute))
				f.open()
				for _, r := range c.reports {
					f.wait(r.after)
					f.phone.at(r.metres, msg{"tst": entered + r.second})
				}
				f.wait(100 * time.Second)
				pushed := strings.Join(f.pushed(), "")
				require.Equal(t, c.arrives, strings.Contains(pushed, `"name":"School","event":"arrived"`), pushed)
			})
		})
	}
}
