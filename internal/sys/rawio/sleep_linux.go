package rawio

import (
	"time"

	"golang.org/x/sys/unix"
)

// Sleep waits for at most d in the kernel. Unlike a timer of the runtime, it ends on time even if
// the thread that was watching the timers has begun to run a goroutine that never yields.
func Sleep(d time.Duration) {
	span := unix.NsecToTimespec(int64(d))
	_ = unix.Nanosleep(&span, nil) // a signal ends it early
}
