// Package network lets tests replace the operating system's network between nodes and to Redis.
package network

import (
	"context"
	"net"
)

// Network is one machine's interface to a network. Where it is optional, nil stands for the
// operating system's. Addresses are IP:PORT.
type Network interface {
	Listen(address string) (net.Listener, error)
	ListenPacket(address string) (net.PacketConn, error)
	Dial(ctx context.Context, network, address string) (net.Conn, error)
}

// Dial connects through n, or with the dialer if n is nil.
func Dial(ctx context.Context, n Network, dialer *net.Dialer, network, address string) (net.Conn, error) {
	if n == nil {
		return dialer.DialContext(ctx, network, address)
	}
	return n.Dial(ctx, network, address)
}

// Listen opens a TCP port of n, or of the operating system if n is nil.
func Listen(n Network, address string) (net.Listener, error) {
	if n == nil {
		return net.Listen("tcp", address)
	}
	return n.Listen(address)
}
