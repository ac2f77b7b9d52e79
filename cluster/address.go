package cluster

import (
	"fmt"
	"net"
	"net/netip"

	"github.com/kith-nearby/kith/internal/standin/network"
)

// advertised returns the IP address at which other nodes reach a listener bound to ip.
func (c *Config) advertised(ip net.IP) (netip.Addr, error) {
	if c.Advertise.IsValid() {
		return c.Advertise, nil
	}
	bound, ok := netip.AddrFromSlice(ip)
	if !ok || ip.IsUnspecified() {
		return netip.Addr{}, fmt.Errorf("cluster: node %s listens on all interfaces and has no address to advertise", c.Node)
	}
	return bound.Unmap(), nil
}

// listenLink opens the link port and returns its advertised address.
func (c *Config) listenLink() (net.Listener, string, error) {
	l, err := network.Listen(c.Network, c.Link)
	if err != nil {
		return nil, "", fmt.Errorf("cluster: link: %w", err)
	}
	at := l.Addr().(*net.TCPAddr)
	ip, err := c.advertised(at.IP)
	if err != nil {
		_ = l.Close()
		return nil, "", err
	}
	return l, netip.AddrPortFrom(ip, uint16(at.Port)).String(), nil
}
