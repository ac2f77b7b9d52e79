package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestHistory_Disabled(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		tw.befriend("anna", "bob")
		tw.befriend("carl", "bob")
		anna, carl, bob := tw.trackingApp("anna"), tw.trackingApp("carl"), tw.phone("bob", false)
		anna.send("lat=52.501&lon=13.4&timestamp=NOW")
		tw.later(time.Hour)
		tw.close()
		tw.cfg.History = config.History{Enabled: new(false)}
		tw.open()

		fix := fmt.Sprintf("lat=52.502&lon=13.4&timestamp=%d", tw.now.now().Unix())
		anna.send(fix)
		carl.send(fix)
		for range 4 {
			tw.later(4 * time.Minute)
			anna.send("id=1&timestamp=NOW")
			carl.send(fix)
			bob.awaitStates(map[string]string{"anna": "idle", "carl": "idle"})
		}
		require.InDelta(t, 52.502, bob.seen()["anna"].Lat, 1e-6)
		require.Len(t, anna.history(), 1, "only the fix from before")
		require.Empty(t, carl.history())
	})
}

func TestHistory_AHeartbeatAfterADeletionShowsNoOlderPosition(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		tw.befriend("anna", "bob")
		anna, bob := tw.trackingApp("anna"), tw.phone("bob", false)
		anna.send("lat=52.501&lon=13.4&timestamp=NOW")
		tw.later(time.Hour)
		anna.send("lat=52.502&lon=13.4&timestamp=NOW")
		last := anna.history()[1].TS
		status, body := tw.operator(http.MethodDelete, fmt.Sprintf("/v1/users/anna/history?from=%d&to=%d", last, last+1), nil)
		require.Equal(t, http.StatusNoContent, status, body)
		tw.later(3 * time.Hour)
		bob.awaitStates(nil)
		anna.send("id=1&timestamp=NOW")
		require.Empty(t, bob.states())
	})
}

func TestHistory_AResentFixStaysDeleted(t *testing.T) {
	for name, query := range map[string]string{"all": "", "a range": "?from=2020-01-01&to=2040-01-01", "a device": "?device=phone"} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				tw.start(defaultPresence).befriend("anna", "bob")
				fix := func(seq int, age time.Duration) msg {
					return msg{"seq": seq, "ts": tw.now.now().Add(-age).UnixMilli(), "lat": latNorth(100), "lng": 13.4, "acc": 10}
				}
				send := func(fixes ...msg) {
					s := tw.as("anna", anyNode).connect("phone")
					s.send(msg{"type": "fixes", "fixes": fixes})
					s.await("ack", nil)
				}
				stored := func() (seqs []int) {
					for _, f := range decodeAs[struct{ Fixes []struct{ Seq int } }](t, tw.ask("anna", http.MethodGet, "/v1/history", nil)).Fixes {
						seqs = append(seqs, f.Seq)
					}
					return seqs
				}
				old, queued, last := fix(1, 48*time.Hour), fix(2, time.Minute), fix(3, 0)
				send(old, last)
				for range 2 { // the second deletion finds nothing, and must not forget the first
					status, body := tw.operator(http.MethodDelete, "/v1/users/anna/history"+query, nil)
					require.Equal(t, http.StatusNoContent, status, body)
				}
				tw.wait(time.Minute)
				tw.restart()

				bob := tw.user("bob").at(0)
				send(last)
				bob.sees("anna", 100)
				require.Empty(t, stored())

				send(old, queued, last)
				require.Equal(t, []int{2}, stored(), "a backlog that was never stored")
				send(fix(3, 30*time.Second))
				require.Equal(t, []int{2, 3}, stored(), "a reinstalled app counts anew")
			})
		})
	}
}

func TestHistory_ARepeatedPointOfATrackingAppStaysDeleted(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence).befriend("anna", "bob")
		anna := tw.trackingApp("anna")
		fix := fmt.Sprintf("lat=52.502&lon=13.4&timestamp=%d", tw.now.now().Unix())
		anna.send(fix)
		tw.later(5 * time.Hour)
		status, body := tw.operator(http.MethodDelete, "/v1/users/anna/history", nil)
		require.Equal(t, http.StatusNoContent, status, body)
		anna.send(fix)
		require.Empty(t, anna.history())
	})
}

func TestHistory_ARepeatedFixStaysDeleted(t *testing.T) {
	for name, c := range map[string]struct {
		ahead time.Duration
		seq   int // of the repeat
	}{
		"a cached fix under a new seq": {0, 2},
		"a fix that is dated ahead":    {20 * time.Second, 1},
		"both":                         {20 * time.Second, 2},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				phone, taken := tw.start(defaultPresence).user("anna"), tw.now.now().Add(c.ahead).UnixMilli()
				send := func(seq int, ts int64) {
					phone.send(msg{"type": "fix", "seq": seq, "ts": ts, "lat": latNorth(100), "lng": 13.4})
					phone.await("ack", nil)
				}
				stored := func() []msg {
					return decodeAs[struct{ Fixes []msg }](t, tw.ask("anna", http.MethodGet, "/v1/history", nil)).Fixes
				}
				send(1, taken)
				tw.ask("anna", http.MethodDelete, "/v1/history?from=1970-01-02&to=9999-01-01", nil)
				tw.wait(5 * time.Second)
				phone = tw.user("anna")
				send(c.seq, taken)
				require.Empty(t, stored())
				send(3, taken+1)
				require.Len(t, stored(), 1, "a new fix at the same place")
			})
		})
	}
}
