package membership

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/redisbridge"
)

// resolveWithin is how long the node looks for its own address on the way to Redis.
const resolveWithin = time.Second

// DirectURL is the URL at which other nodes probe this one. It is not node.public_url:
// a load balancer would answer for a dead node. It is computed at each registration,
// since the addresses of a machine change.
func DirectURL(ctx context.Context, cfg *config.Config, public net.Addr, known ...netip.Addr) string {
	durations := registry.Config(cfg.Liveness)
	ctx, cancel := context.WithTimeout(ctx, min(resolveWithin, durations.Deadline()*2/3)) // leaves time for Redis within the deadline of the command
	defer cancel()
	own, _ := net.InterfaceAddrs()
	for _, ip := range known { // the only candidate if the interfaces cannot be listed
		own = append(own, &net.IPNet{IP: ip.AsSlice()})
	}
	return direct(public.String(), outward(ctx, redisbridge.Hosts(cfg.Redis.URL)), own)
}

// ownAddress chooses the address that a cluster node advertises, given the one from which it
// reaches Redis. It returns loopback only if the machine is known to have no other.
func ownAddress(way netip.Addr) (netip.Addr, error) {
	own, err := net.InterfaceAddrs()
	ip := bestAddress(way, own)
	if err != nil && ip.IsLoopback() {
		return netip.Addr{}, fmt.Errorf("cannot list the network interfaces: %w; set cluster.advertise to the address at which other nodes reach this one, "+
			"or add AF_NETLINK to RestrictAddressFamilies in the systemd unit", err)
	}
	return ip, nil
}

// direct is the URL of a listener. If the listener is bound to every address, direct
// takes the address from which this machine reaches Redis, since the other nodes reach
// the same Redis. Else it takes another address of this machine.
func direct(bound string, way netip.Addr, own []net.Addr) string {
	at, err := netip.ParseAddrPort(bound)
	if err != nil || !at.Addr().IsUnspecified() {
		return "http://" + bound
	}
	return "http://" + netip.AddrPortFrom(bestAddress(way, own), at.Port()).String()
}

// bestAddress returns way, unless one of own is easier for other machines to reach.
func bestAddress(way netip.Addr, own []net.Addr) netip.Addr {
	best := suits(way)
	host := way
	for _, a := range own {
		if ip := addressOf(a); suits(ip) > best {
			host, best = ip, suits(ip)
		}
	}
	if best == 0 {
		host = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	return host
}

// suits rates how well other machines reach an address, 0 = not at all. Loopback is the
// worst choice: a node reaches a local Redis by it, but on another machine it means that
// machine. A link-local address of IPv6 is no use without the name of an interface.
func suits(ip netip.Addr) int {
	switch {
	case ip.IsGlobalUnicast(): // private ones too
		return 3
	case ip.Is4() && ip.IsLinkLocalUnicast():
		return 2
	case ip.IsLoopback():
		return 1
	}
	return 0
}

// addressOf is the address of an interface.
func addressOf(a net.Addr) netip.Addr {
	network, ok := a.(*net.IPNet)
	if !ok {
		return netip.Addr{}
	}
	ip, _ := netip.AddrFromSlice(network.IP)
	return ip.Unmap()
}

// outward is the address from which this machine reaches the first host that it can
// reach. It resolves names, and sends nothing to the hosts.
func outward(ctx context.Context, hosts []string) netip.Addr {
	for i, to := range hosts {
		if ip := wayTo(ctx, to, len(hosts)-i); ip.IsValid() {
			return ip
		}
	}
	return netip.Addr{}
}

// wayTo is the address from which this machine reaches one host. It takes at most
// 1/shares of the time that is left.
func wayTo(ctx context.Context, to string, shares int) netip.Addr {
	if end, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(end)/time.Duration(shares))
		defer cancel()
	}
	conn, err := new(net.Dialer).DialContext(ctx, "udp", to)
	if err != nil {
		return netip.Addr{}
	}
	defer conn.Close()
	at, ok := conn.LocalAddr().(*net.UDPAddr)
	if !ok {
		return netip.Addr{}
	}
	return at.AddrPort().Addr().Unmap().WithZone("")
}
