package socket

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/wire"
)

// MinRadius is the smallest radius a client may ask for, metres.
const MinRadius = 100

// SocketConfig says how the WebSocket side behaves. Durations may be as short
// as milliseconds. Start from DefaultSocketConfig.
type SocketConfig struct {
	Node    func() string // this instance, told to clients
	Origins edge.Origins  // of browser pages that may connect
	Proxies edge.Proxies  // whose X-Forwarded-For is believed

	MaxFrameBytes int     // largest message of a client; 1 024 to 1 048 576
	FixesPerS     float64 // frames a second one user may send for long, over all connections; > 0
	FrameBurst    int     // frames one user may send at once; at least 1
	BacklogPerS   float64 // fixes a second of one user inside `fixes` frames and over HTTP, for long; > 0
	BacklogBurst  int     // those at once; at least 1 000, the most of one frame

	MaxRadius   float64       // largest radius a client may ask for, metres; at least MinRadius
	FixInterval time.Duration // how often a client should send a fix; told to clients
	StaleAfter  time.Duration // how long a friend without a report is shown; told to clients

	ConnectWithin  time.Duration // from the upgrade to `connect`
	WelcomeWithin  time.Duration // from `connect` to the actor's answer
	CallWithin     time.Duration // for one call to the accounts
	PingEvery      time.Duration // of silence of the client; the first ping comes earlier, at random
	MaxPing        time.Duration // the longest PingEvery that a client may ask for; 0 = PingEvery
	PongWithin     time.Duration // from a ping to any frame of the client
	ExpiringBefore time.Duration // the end of the token
	StallAfter     time.Duration // without a byte taken by the client; then it is closed as slow
	CloseWithin    time.Duration // from our close frame to the end of the connection
	RecoverWithin  time.Duration // over which clients with lost fixes are sent away once the database is back

	FlushBytes int           // written at once, about; 1 024 to 65 536. What waits longer is still replaced by newer
	SendBuffer int           // bytes of the kernel's send buffer, where nothing is replaced any more; 0 = the kernel's default
	Coalesce   time.Duration // how long changes of a view are gathered while nothing is written, at most 20 ms; 0 = not at all
	ReadTick   time.Duration // on Linux, a busy node reads plain TCP connections once per tick, at most 50 ms; 0 = at once
	NoPollers  bool          // every connection keeps a goroutine; a poller would stop the clock of testing/synctest
	tickFrom   int           // replaces the constant of that name in tests; 0 = none

	MaxConns     int     // at once; 0 = as many as there are file descriptors, less FileReserve
	ConnectsPerS float64 // upgrades a second on this node, twice as many at once; 0 = no limit
	IPConnects   float64 // upgrades a second from one address (IPv6: /64), five times as many at once; 0 = no limit. Loopback has none

	Now   func() time.Time // nil = time.Now; deadlines of writes need the real time
	Fence *fence.Fence     // nil = pauses of the process go unnoticed
}

// FileReserve is how many file descriptors are kept for other things than client
// connections.
const FileReserve = 64

// DefaultSocketConfig returns what the server is built for.
func DefaultSocketConfig() SocketConfig {
	return SocketConfig{
		Node: func() string { return "n1" }, MaxFrameBytes: 65_536,
		FixesPerS: 5, FrameBurst: 50, BacklogPerS: 500, BacklogBurst: 10_000,
		MaxRadius: 50_000, FixInterval: 30 * time.Second, StaleAfter: 10 * time.Minute,
		ConnectWithin: 10 * time.Second, WelcomeWithin: 10 * time.Second, CallWithin: 5 * time.Second,
		PingEvery: 25 * time.Second, MaxPing: 55 * time.Second, PongWithin: 8 * time.Second, ExpiringBefore: time.Minute,
		StallAfter: 10 * time.Second, CloseWithin: 2 * time.Second, RecoverWithin: 5 * time.Second,
		FlushBytes: 16 << 10, SendBuffer: 32 << 10,
		IPConnects: 20,
	}
}

// Validate returns all faults in one error.
func (c *SocketConfig) Validate() error {
	var faults []error
	check := func(ok bool, name string, must string) {
		if !ok {
			faults = append(faults, fmt.Errorf("%s must be %s", name, must))
		}
	}
	check(c.MaxFrameBytes >= 1024 && c.MaxFrameBytes <= 1<<20, "gateway.max_frame_bytes", "from 1024 to 1048576")
	check(c.FixesPerS > 0, "gateway.fixes_per_s", "above 0")
	check(c.FrameBurst >= 1, "FrameBurst", "at least 1")
	check(c.BacklogPerS > 0, "BacklogPerS", "above 0")
	check(c.BacklogBurst >= 1000, "BacklogBurst", "at least 1000")
	check(c.MaxRadius >= MinRadius, "presence.max_radius_m", "at least 100")
	for _, d := range []struct {
		name string
		of   time.Duration
	}{
		{"presence.fix_interval", c.FixInterval},
		{"presence.stale_after", c.StaleAfter},
		{"ConnectWithin", c.ConnectWithin},
		{"WelcomeWithin", c.WelcomeWithin},
		{"CallWithin", c.CallWithin},
		{"PingEvery", c.PingEvery},
		{"PongWithin", c.PongWithin},
		{"StallAfter", c.StallAfter},
		{"CloseWithin", c.CloseWithin},
	} {
		check(d.of >= time.Millisecond, d.name, "at least 1ms")
	}
	check(c.ExpiringBefore >= 0, "ExpiringBefore", "at least 0")
	check(c.RecoverWithin >= 0, "RecoverWithin", "at least 0")
	check(c.FlushBytes >= 1024 && c.FlushBytes <= 64<<10, "FlushBytes", "from 1024 to 65536")
	check(c.SendBuffer >= 0, "SendBuffer", "at least 0")
	check(c.Coalesce >= 0 && c.Coalesce <= 20*time.Millisecond, "Coalesce", "from 0 to 20ms")
	check(c.ReadTick >= 0 && c.ReadTick <= 50*time.Millisecond, "ReadTick", "from 0 to 50ms")
	check(c.MaxPing >= 0 && c.MaxPing <= wire.MaxPing, "gateway.max_ping", "at most 5m")
	check(c.MaxConns >= 0, "MaxConns", "at least 0")
	check(c.ConnectsPerS >= 0, "ConnectsPerS", "at least 0")
	check(c.IPConnects >= 0, "IPConnects", "at least 0")
	return errors.Join(faults...)
}

// pulseEvery is how exactly deadlines are kept: to a fiftieth of the shortest
// ordinary one, but not below 1 ms. If none is under two seconds, 100 ms is exact
// enough: each pulse wakes an idle node.
func (c *SocketConfig) pulseEvery() time.Duration {
	shortest := min(c.PingEvery, c.PongWithin, c.ConnectWithin, c.CloseWithin)
	if shortest >= 2*time.Second {
		return 100 * time.Millisecond
	}
	return max(shortest/50, time.Millisecond)
}

// grantPing returns the silence before a ping for a client that asks for one, or else 0.
func (c *SocketConfig) grantPing(asked time.Duration) time.Duration {
	if asked == 0 {
		return 0
	}
	return min(max(asked, time.Second), cmp.Or(c.MaxPing, c.PingEvery))
}
