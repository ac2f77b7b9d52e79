//go:build !race

package rawio

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// Supported reports whether Receive and Send work on this system.
const Supported = true

// Receive reads into b, which must not be empty. It returns EAGAIN if nothing has arrived.
func Receive(fd uintptr, b []byte) (int, error) {
	n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), unix.MSG_DONTWAIT, 0, 0)
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

// Send returns how many bytes of b, which must not be empty, the kernel took. It is 0 after any error.
func Send(fd uintptr, b []byte) int {
	n, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL, 0, 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}
