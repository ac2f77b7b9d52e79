//go:build linux

package main

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// headerBytes is the IPv4 and TCP headers of a packet, with timestamps.
const headerBytes = 52

type usage struct {
	bytes, packets float64
	online         time.Duration
}

func (u *usage) add(v usage) {
	u.bytes, u.packets, u.online = u.bytes+v.bytes, u.packets+v.packets, u.online+v.online
}

func (u usage) perHour() (bytes, packets float64) {
	if u.online == 0 {
		return 0, 0
	}
	return (u.bytes + headerBytes*u.packets) / u.online.Hours(), u.packets / u.online.Hours()
}

// meter counts a phone's traffic as the kernel sees it, with bare acknowledgements and probes.
type meter struct {
	mu           sync.Mutex
	conn         *net.TCPConn // nil while the phone is offline
	read         usage        // the totals of conn when it was last read
	readAt       time.Time
	used         usage // since the last take
	awake, awoke bool  // it moves or shows the map: now, and at any time since the last take
}

type meterKey struct{}

// meterDials meters the default transport, and keeps its keep-alive probes.
func meterDials() {
	http.DefaultTransport.(*http.Transport).DialContext = metered(&net.Dialer{KeepAlive: 30 * time.Second})
}

func metered(d *net.Dialer) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := d.DialContext(ctx, network, address)
		if err == nil {
			ctx.Value(meterKey{}).(*meter).attach(conn.(*net.TCPConn))
		}
		return conn, err
	}
}

func (m *meter) attach(conn *net.TCPConn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.update()
	m.conn, m.read, m.readAt = conn, usage{}, time.Now()
}

func (m *meter) update() {
	if m.conn == nil {
		return
	}
	raw, err := m.conn.SyscallConn()
	check(err)
	_ = raw.Control(func(fd uintptr) { // it fails if the connection has ended
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		check(err)
		now := usage{bytes: float64(info.Bytes_acked + info.Bytes_received), packets: float64(info.Segs_in + info.Segs_out)}
		m.used.add(usage{now.bytes - m.read.bytes, now.packets - m.read.packets, time.Since(m.readAt)})
		m.read, m.readAt = now, time.Now()
	})
}

func (m *meter) setAwake(awake bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.awake, m.awoke = awake, m.awoke || awake
}

func (m *meter) take() (used usage, awoke bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.update()
	used, awoke = m.used, m.awoke
	m.used, m.awoke = usage{}, m.awake
	return used, awoke
}
