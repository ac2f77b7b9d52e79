package socket

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestReadPacer_InputWaitsForTheTickOnlyUnderLoad(t *testing.T) {
	sockets, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	require.NoError(t, err)
	input, err := unix.Eventfd(1, unix.EFD_CLOEXEC) // always readable
	require.NoError(t, err)
	defer unix.Close(input)
	require.NoError(t, unix.EpollCtl(sockets, unix.EPOLL_CTL_ADD, input, &unix.EpollEvent{Events: unix.EPOLLIN}))
	r, gate, err := newReadPacer(sockets, time.Since(time.Unix(0, 0))+time.Hour, loadMeter{threshold: 3}) // the next tick is in an hour
	require.NoError(t, err)
	defer unix.Close(gate)
	defer r.close()
	wakes := func(within int) bool {
		n, err := unix.EpollWait(gate, make([]unix.EpollEvent, 2), within)
		for err == unix.EINTR {
			n, err = unix.EpollWait(gate, make([]unix.EpollEvent, 2), within)
		}
		require.NoError(t, err)
		return n > 0
	}

	require.True(t, wakes(0) && !r.early(), "idle")
	r.load.since = time.Now().Add(time.Hour) // the window does not end
	require.False(t, r.polled(uintptr(gate), 2))
	require.True(t, wakes(0) && !r.early(), "light load")
	r.polled(uintptr(gate), pollEvents)
	require.False(t, r.early(), "more events may wait")
	r.polled(uintptr(gate), 1)
	require.True(t, !wakes(0) && r.early(), "busy")
	require.True(t, r.polled(uintptr(gate), 0), "input since that poll may have woken nobody")
	require.False(t, r.polled(uintptr(gate), 0))
	require.True(t, wakes(0) && !r.early(), "idle again")

	r.tick = time.Millisecond
	r.polled(uintptr(gate), 1)
	require.True(t, wakes(60_000) && !r.early(), "the tick has come")
}

func TestLoadMeter_FollowsTheRateWithHysteresis(t *testing.T) {
	for _, pollers := range []int{1, maxPollers} {
		m, now := newLoadMeter(tickFrom, pollers), time.Now()
		// share is the fraction of a second's events that wait for the tick, after a second at that rate.
		share := func(nodeRate int) float64 {
			rate, loaded := nodeRate/pollers, 0
			for i := range 2 * rate {
				if now = now.Add(time.Second / time.Duration(rate)); m.add(now, 1) && i >= rate {
					loaded++
				}
			}
			return float64(loaded) / float64(rate)
		}
		require.Zero(t, share(tickFrom*3/4))
		require.EqualValues(t, 1, share(tickFrom*5/4))
		require.EqualValues(t, 1, share(tickFrom*3/4))
		require.Zero(t, share(tickFrom/4))

		require.True(t, m.add(now, tickFrom), "a burst")
		require.False(t, m.add(now.Add(time.Minute), 1), "the first event after a pause")
	}
}
