package socket

import (
	"errors"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// tickFrom is the number of socket events per second at a node from which its pollers wait for
	// the tick, until the rate falls to half. BenchmarkTick shows what a tick saves at each rate.
	tickFrom = 400
	// loadWindow is the period over which a poller counts events.
	loadWindow = 250 * time.Millisecond
)

// loadMeter decides whether a poller has enough input for a tick to save CPU time.
type loadMeter struct {
	threshold int // events in a window
	events    int
	since     time.Time
	loaded    bool
}

// newLoadMeter returns the meter for one of a node's pollers, which share its rate evenly.
func newLoadMeter(rate, pollers int) loadMeter {
	return loadMeter{threshold: max(1, rate/int(time.Second/loadWindow)/pollers)}
}

// add counts n events, and reports whether the poller is under load. Load begins as soon as a window
// reaches the threshold, and ends with a window that had less than half that rate.
func (m *loadMeter) add(now time.Time, n int) bool {
	if passed := now.Sub(m.since); passed >= loadWindow {
		m.loaded = m.loaded && 2*float64(m.events)/float64(m.threshold) >= float64(passed)/float64(loadWindow)
		m.events, m.since = 0, now
	}
	m.events += n
	m.loaded = m.loaded || m.events >= m.threshold
	return m.loaded
}

// readPacer limits a poller under load to one round of reads per tick. Ticks are multiples of their
// length on the wall clock, so all pollers of a node, and nodes whose clocks agree, wake together.
//
// The poller waits for a second epoll instance, the gate, which holds a timer and the sockets'
// instance. The latter is muted until the next tick, because each arrival would otherwise wake
// the process even though no goroutine waits for it. After a tick without input, the poller
// reads the next input at once.
type readPacer struct {
	tick           time.Duration
	load           loadMeter
	sockets, timer int
	muted          bool
	next           time.Time // no reads before it
}

// newReadPacer takes over sockets, and returns the gate. After an error all are closed.
func newReadPacer(sockets int, tick time.Duration, load loadMeter) (_ *readPacer, gate int, err error) {
	timer, noTimer := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC)
	gate, noGate := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	r := &readPacer{tick: tick, load: load, sockets: sockets, timer: timer}
	if err = errors.Join(noTimer, noGate); err == nil {
		err = errors.Join(
			unix.EpollCtl(gate, unix.EPOLL_CTL_ADD, timer, &unix.EpollEvent{Events: unix.EPOLLIN}),
			unix.EpollCtl(gate, unix.EPOLL_CTL_ADD, sockets, &unix.EpollEvent{Events: unix.EPOLLIN}))
	}
	if err != nil {
		r.close()
		_ = unix.Close(gate)
		return nil, -1, err
	}
	return r, gate, nil
}

func (r *readPacer) close() {
	_ = unix.Close(r.sockets)
	_ = unix.Close(r.timer)
}

// early reports whether the poller must wait. The gate then becomes ready at the next tick.
func (r *readPacer) early() bool { return r.muted && time.Now().Before(r.next) }

// polled prepares the wait after a poll that found n events. If it returns true there were none,
// and the caller must poll once more: input that arrived just before the unmuting wakes nobody
// if the kernel still has the sockets' instance on the gate's ready list.
func (r *readPacer) polled(gate uintptr, n int) (again bool) {
	loaded := n > 0 && r.load.add(time.Now(), n)
	if n == pollEvents { // there may be more
		return false
	}
	mute := loaded && r.setTimer()
	if mute == r.muted {
		return false
	}
	event := unix.EpollEvent{Events: unix.EPOLLIN}
	if r.muted = mute; mute {
		event.Events = 0
	}
	_ = unix.EpollCtl(int(gate), unix.EPOLL_CTL_MOD, r.sockets, &event) // allocates nothing, so it cannot fail
	return n == 0
}

func (r *readPacer) setTimer() bool {
	now := time.Now()
	wait := r.tick - time.Duration(now.UnixNano())%r.tick
	r.next = now.Add(wait)
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(wait))}
	_, _, errno := unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(r.timer), 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
	return errno == 0
}
