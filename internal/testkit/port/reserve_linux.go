package port

import "syscall"

// reserve is bound, and keeps Spare from returning the address again, in any process,
// until this one exits. The lock is an abstract socket that is never closed.
func reserve(address string) (string, error) {
	// A child forked meanwhile would hold the trial listener open until its exec.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if Of(address) != "0" {
		fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, 0)
		if err != nil {
			return "", err
		}
		if err = syscall.Bind(fd, &syscall.SockaddrUnix{Name: "@kith-port-" + address}); err != nil {
			_ = syscall.Close(fd)
			return "", err
		}
	}
	return bound(address)
}
