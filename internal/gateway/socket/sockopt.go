package socket

import (
	"net"
	"syscall"
)

// control calls f with the file descriptor under nc, TLS or not, if it has one.
func control(nc net.Conn, f func(fd int)) {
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
