package membership

import (
	"net"
	"os"
	"runtime"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/kith-nearby/kith/node/config"
)

// denyNetlink restricts the calling goroutine as systemd's RestrictAddressFamilies does.
// The filter ends with the goroutine's thread.
func denyNetlink(t *testing.T) {
	runtime.LockOSThread()
	const load, equal = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: load, K: 0}, // the system call
		{Code: equal, K: unix.SYS_SOCKET, Jf: 3},
		{Code: load, K: 16}, // its first argument
		{Code: equal, K: unix.AF_NETLINK, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EAFNOSUPPORT)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	require.NoError(t, unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	_, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(program)))
	require.Zero(t, errno)
}

func TestAddress_InterfacesCannotBeListed(t *testing.T) {
	t.Parallel()
	denyNetlink(t)
	cfg := config.Default()
	cfg.Redis.URL = "redis://127.0.0.1:6379"
	_, err := ClusterConfig(t.Context(), &cfg, nil)
	require.ErrorContains(t, err, "set cluster.advertise")
	require.ErrorContains(t, err, "AF_NETLINK")

	cfg.Cluster.Advertise = "192.0.2.7"
	c, err := ClusterConfig(t.Context(), &cfg, nil)
	require.NoError(t, err)
	l, err := net.Listen("tcp", ":0")
	require.NoError(t, err)
	defer l.Close()
	require.Contains(t, DirectURL(t.Context(), &cfg, l.Addr(), c.Advertise), "http://192.0.2.7:")
}

func TestAddress_TheSystemdUnitAllowsNetlink(t *testing.T) {
	unit, err := os.ReadFile("../../../configs/kith.service")
	require.NoError(t, err)
	require.Regexp(t, `(?m)^RestrictAddressFamilies=.*\bAF_NETLINK\b`, string(unit))
}
