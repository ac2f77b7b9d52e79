package sqlite

import "syscall"

// yield lets other threads that are ready have the processor first. Work that nobody
// waits for calls it between its pieces: otherwise a thread that has a message to deliver
// waits on a busy machine until the system takes the processor away, some milliseconds.
func yield() {
	_, _, _ = syscall.RawSyscall(syscall.SYS_SCHED_YIELD, 0, 0, 0) // cannot fail
}
