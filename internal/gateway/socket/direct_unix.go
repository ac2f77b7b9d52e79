//go:build unix && (!linux || race)

package socket

import "syscall"

const directIO = true

// Linux uses these under the race detector, which does not see raw system calls.

func tryReceive(fd uintptr, b []byte) (int, error) { return syscall.Read(int(fd), b) }

func trySend(fd uintptr, b []byte) int {
	n, _ := syscall.Write(int(fd), b)
	return n
}
