package socket

import "syscall"

// control calls f with the file descriptor under nc, TLS or not, if it has one.
func control(nc stream, f func(fd int)) {
	if own, ok := nc.(controller); ok {
		_ = own.Control(func(fd uintptr) { f(int(fd)) })
		return
	}
	sc, ok := rawConn(nc).(syscall.Conn)
	if !ok {
		return
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) { f(int(fd)) })
}
