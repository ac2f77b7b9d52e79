package cluster

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/kith-nearby/kith/internal/standin/network"
)

// gossipTransport implements memberlist.Transport on Config.Network.
type gossipTransport struct {
	network network.Network
	tcp     net.Listener
	udp     net.PacketConn
	packets chan *memberlist.Packet
	streams chan net.Conn
	readers sync.WaitGroup
}

func openGossipTransport(n network.Network, address string, maxPacket int) (*gossipTransport, error) {
	t := &gossipTransport{network: n, packets: make(chan *memberlist.Packet), streams: make(chan net.Conn)}
	var err error
	if t.tcp, err = n.Listen(address); err != nil {
		return nil, err
	}
	if t.udp, err = n.ListenPacket(address); err != nil {
		return nil, errors.Join(err, t.tcp.Close())
	}
	t.readers.Go(func() {
		for conn, err := t.tcp.Accept(); err == nil; conn, err = t.tcp.Accept() {
			t.streams <- conn
		}
	})
	t.readers.Go(func() {
		buffer := make([]byte, maxPacket)
		for size, from, err := t.udp.ReadFrom(buffer); err == nil; size, from, err = t.udp.ReadFrom(buffer) {
			t.packets <- &memberlist.Packet{Buf: bytes.Clone(buffer[:size]), From: from, Timestamp: time.Now()}
		}
	})
	return t, nil
}

func (t *gossipTransport) PacketCh() <-chan *memberlist.Packet { return t.packets }
func (t *gossipTransport) StreamCh() <-chan net.Conn           { return t.streams }

func (t *gossipTransport) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	parsed := net.ParseIP(ip)
	if short := parsed.To4(); short != nil {
		return short, port, nil
	}
	return parsed, port, nil
}

func (t *gossipTransport) WriteTo(packet []byte, address string) (time.Time, error) {
	to, err := net.ResolveUDPAddr("udp", address)
	if err == nil {
		_, err = t.udp.WriteTo(packet, to)
	}
	return time.Now(), err
}

func (t *gossipTransport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return t.network.Dial(ctx, "tcp", address)
}

// Shutdown waits for the readers. memberlist drains both channels until it has returned.
func (t *gossipTransport) Shutdown() error {
	defer t.readers.Wait()
	return errors.Join(t.tcp.Close(), t.udp.Close())
}
