package scenarios

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// undelayed bounds an ordinary acknowledgement in virtual time: a group commit, and the spreading.
const undelayed = 80 * time.Millisecond

// delaying connects with an ack_delay_ms.
func (c *caller) delaying(ms int) *rawClient {
	s := c.dial(msg{"token": c.token, "device": "phone", "ack_delay_ms": ms})
	s.await("connected", nil)
	return s
}

func fixFrame(seq int) msg {
	return msg{"type": "fix", "seq": seq, "lat": latNorth(float64(seq)), "lng": 13.4}
}

// untilAck sends frames, and returns the virtual time until the next acknowledgement.
func (tw *town) untilAck(s *rawClient, frames ...msg) time.Duration {
	start, acks := time.Now(), len(s.all("ack"))
	for _, m := range frames {
		s.send(m)
	}
	for len(s.all("ack")) == acks {
		require.Less(tw.t, time.Since(start), time.Minute)
		tw.wait(5 * time.Millisecond)
	}
	return time.Since(start)
}

func TestGW22_ASingleFixWaitsForLessThanItsDelay(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		bob := tw.user("bob").at(0)
		seq := 0
		for _, ms := range []int{300, 1000, 5000} {
			ann, delay := tw.as("ann", 0).delaying(ms), time.Duration(ms)*time.Millisecond
			tw.untilAck(ann, fixFrame(seq+1))
			tw.wait(time.Second)
			ann.send(msg{"type": "view", "on": false})
			ann.await("ok", nil)

			seq += 10
			committed := tw.metric("kith_history_committed_rows_total")
			ann.send(fixFrame(seq))
			tw.wait(undelayed)
			require.True(t, bob.saw("ann", float64(seq)), "the position does not wait")
			require.Equal(t, committed, tw.metric("kith_history_committed_rows_total"))
			tw.wait(min(delay, time.Second) - 2*undelayed)
			require.Equal(t, committed+1, tw.metric("kith_history_committed_rows_total"))

			tw.wait(delay)
			require.LessOrEqual(t, tw.untilAck(ann, fixFrame(seq+1)), delay+5*time.Millisecond)
			seq++
		}
	})
}

func TestGW22_WhatDoesNotWait(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		ann, seq := tw.as("ann", 0).delaying(1000), 0
		next := func() msg { seq++; return fixFrame(seq) }
		waits := func(want bool, what string, frames ...msg) {
			t.Helper()
			require.Equal(t, want, tw.untilAck(ann, frames...) > undelayed, what)
			tw.wait(2 * time.Second)
		}
		waits(false, "the first fix", next())
		waits(true, "a later one", next())
		waits(false, "a backlog", msg{"type": "fixes", "fixes": []msg{next()}})
		more := next()
		more["more"] = true
		waits(false, "a fix with newer ones to follow", more)
		waits(false, "two fixes", next(), next())
		waits(false, "a fix and a pong", next(), msg{"type": "pong"})

		waits(false, "a fix before an SOS", next(), msg{"type": "sos", "on": true})
		waits(false, "a fix during an SOS", next())
		ann = tw.as("ann", 0).delaying(1000)
		waits(false, "the first fix", next())
		waits(false, "a fix during an SOS of an earlier connection", next())
		ann.request(msg{"type": "sos", "on": false})
		bob := tw.user("bob")
		bob.request(msg{"type": "sos", "on": true})
		tw.wait(time.Second)
		waits(true, "a fix during a friend's SOS", next())

		for i := range 3 {
			ann.send(next())
			require.LessOrEqual(t, tw.untilAck(bob, fixFrame(i+1)), undelayed, "a client without a delay")
			tw.wait(time.Second)
		}
		ann.send(next())
		start := time.Now()
		tw.as("cy", 0).ok(http.MethodPost, "/v1/fixes", msg{"fixes": []msg{fixFrame(1)}})
		require.LessOrEqual(t, time.Since(start), undelayed, "HTTP")
	})
}

func TestGW22_AClosingClientsFixIsCommitted(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		for i, end := range []func(*rawClient){(*rawClient).hangUp, func(s *rawClient) { _ = s.ws.Close(1000, "") }} {
			ann := tw.as("ann", 0).delaying(1000)
			ann.fix(2*i+1, 52.5, 13.4)
			ann.send(fixFrame(2*i + 2))
			tw.wait(undelayed)
			require.Equal(t, 2*i+1, tw.metric("kith_history_committed_rows_total"))
			end(ann)
			tw.wait(undelayed)
			require.Equal(t, 2*i+2, tw.metric("kith_history_committed_rows_total"))
		}
	})
}

func TestGW22_OwnHistoryIncludesADelayedFix(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		ann, bob, seq := tw.as("ann", 0).delaying(1000), tw.user("bob").at(0), 1
		ann.fix(seq, latNorth(0), 13.4)
		report := func() {
			seq += 5
			ann.send(fixFrame(seq))
			bob.sees("ann", float64(seq))
		}
		stored := func(slot int) int {
			return strings.Count(tw.as("ann", slot).ok(http.MethodGet, "/v1/history", nil), `"lat"`)
		}
		for slot := range tw.slots {
			report()
			require.Equal(t, slot+2, stored(slot))
		}
		report()
		tw.as("ann", len(tw.slots)-1).ok(http.MethodDelete, "/v1/history?device=phone", nil)
		ann.await("ack", func(m msg) bool { return int(m["seq"].(float64)) == seq })
		require.Zero(t, stored(0), "a deleted fix is not committed afterwards")
	})
}

func TestGW22_TheGoClientDelaysExceptInFlush(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		for delay, waiting := range map[time.Duration]int{0: 1, -1: 0} {
			bob := tw.mobile(kith.Options{AckDelay: delay}, func() time.Duration { return 0 })
			tw.wait(time.Second)
			report := func() {
				_, err := bob.Fix(kith.Fix{Lat: 52.5, Lng: 13.4})
				require.NoError(t, err)
			}
			flush := func() {
				start := time.Now()
				require.NoError(t, bob.Flush(t.Context()))
				require.LessOrEqual(t, time.Since(start), undelayed)
			}
			for range 3 {
				report()
				flush()
			}
			report()
			tw.wait(500 * time.Millisecond)
			require.Equal(t, waiting, bob.Stats().Pending)
			flush()
		}
	})
}
