//go:build unix && (!linux || race)

package rawio

import "syscall"

// Supported reports whether Receive and Send work on this system.
const Supported = true

// Linux uses these ordinary calls under the race detector, which does not see raw ones.

// Receive reads into b. It returns EAGAIN if nothing has arrived.
func Receive(fd uintptr, b []byte) (int, error) {
	for {
		if n, err := syscall.Read(int(fd), b); err != syscall.EINTR {
			return max(n, 0), err
		}
	}
}

// Send returns how many bytes of b the kernel took. It is 0 after any error.
func Send(fd uintptr, b []byte) int {
	n, _ := syscall.Write(int(fd), b)
	return max(n, 0)
}
