package socket

import (
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

type behindLive struct{ atomic.Bool }

func (l *behindLive) Behind() bool { return l.Load() }

func newLoginQueue() *loginQueue { return &loginQueue{slots: make(chan struct{}, loginSlots)} }

func TestLoginsWaitWhileTheNodeIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := new(behindLive)
		live.Store(true)
		q, start := newLoginQueue(), time.Now()
		require.Nil(t, q.await(t.Context(), live.Behind))
		require.Equal(t, loginWait, time.Since(start))

		var admitted atomic.Int32
		for range maxWaitingLogins {
			go func() {
				if done := q.await(t.Context(), live.Behind); done != nil {
					admitted.Add(1)
					done()
				}
			}()
		}
		time.Sleep(time.Second)
		require.Zero(t, admitted.Load())
		require.True(t, q.full())

		live.Store(false)
		time.Sleep(2 * behindPoll)
		require.EqualValues(t, maxWaitingLogins, admitted.Load())
		require.False(t, q.full())
		require.Empty(t, q.slots)
	})
}

// Ten times as many clients arrive as the node can log in.
func TestALongWaveIsRefusedBeforeTheUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const takes, perSecond = 640 * time.Millisecond, 100
		q := newLoginQueue()
		var admitted, late atomic.Int32
		wave := func(seconds int) {
			for range seconds * 10 * perSecond {
				if time.Sleep(time.Second / (10 * perSecond)); q.full() {
					continue
				}
				go func() {
					done := q.await(t.Context(), neverBehind)
					if done == nil {
						late.Add(1)
						return
					}
					defer done()
					admitted.Add(1)
					time.Sleep(takes)
				}()
			}
		}
		wave(10)
		admitted.Store(0)
		late.Store(0)
		wave(10)
		require.InDelta(t, 10*perSecond, admitted.Load(), loginSlots)
		require.Less(t, late.Load(), admitted.Load()/4)
		time.Sleep(loginWait + takes)

		for range maxWaitingLogins {
			q.await(t.Context(), neverBehind)()
		}
		require.Zero(t, q.excess.Load(), "the queue has its full length again")
	})
}

func TestSlowLoginsDelayOthersOnlyBriefly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, start := newLoginQueue(), time.Now()
		var slow []func()
		for range loginSlots {
			slow = append(slow, q.await(t.Context(), neverBehind))
		}
		require.NotNil(t, q.await(t.Context(), neverBehind))
		require.Equal(t, slotLasts, time.Since(start))

		synctest.Wait()
		for _, done := range slow {
			done()
		}
		require.Len(t, q.slots, 1, "a slot is released only once")
	})
}

func TestUpgradesAreRefusedWhileTheLoginQueueIsFull(t *testing.T) {
	s := newStage(t, nil)
	waiting := &s.hub.logins.waiting
	waiting.Add(maxWaitingLogins)
	require.True(t, LoginsQueued(s.hub))
	require.Equal(t, http.StatusServiceUnavailable, statusOf(t, s, nil).StatusCode)
	waiting.Add(-1)
	s.connected("alice")
}

func TestAFullLoginQueueDelaysNoNewConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limit, start := new(Hub).newConnLimit(1000), time.Now()
		limit.hub.logins.waiting.Store(maxWaitingLogins)
		for range 2000 {
			conn, _ := net.Pipe()
			limit.track(conn, http.StateNew)
			limit.track(conn, http.StateClosed)
		}
		require.Zero(t, time.Since(start))
	})
}

func neverBehind() bool { return false }
