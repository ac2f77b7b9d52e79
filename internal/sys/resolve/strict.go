package resolve

import (
	"context"
	"errors"
	"net"

	"golang.org/x/net/dns/dnsmessage"
)

const (
	headerSize = 12 // of a DNS message
	lengthSize = 2  // precedes each message on a stream
)

// errInconclusive is an OpError, because the resolver regards those as temporary.
var errInconclusive = &net.OpError{Op: "read", Net: "dns", Err: errors.New("the name server refuses or fails to answer")}

// strict returns a resolver that fails if any query of a lookup does. StrictErrors alone covers
// timeouts, SERVFAIL and errors of the connection, but not an answer such as REFUSED. The resolver's
// connections therefore turn such answers into errors.
func strict(base *net.Resolver) *net.Resolver {
	dial := base.Dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	return &net.Resolver{PreferGo: true, StrictErrors: true, Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		if udp, ok := conn.(*net.UDPConn); ok {
			return strictPackets{udp}, nil
		}
		return &strictStream{Conn: conn}, nil
	}}
}

// strictPackets is a net.PacketConn, by which the resolver knows that messages have no length prefix.
type strictPackets struct{ *net.UDPConn }

func (c strictPackets) Read(b []byte) (int, error) {
	n, err := c.UDPConn.Read(b)
	if inconclusive(b[:n]) {
		return 0, errInconclusive
	}
	return n, err
}

// strictStream examines the first message. The resolver opens a connection for each query.
type strictStream struct {
	net.Conn
	head []byte // the length and the header, as far as they have been read
}

func (c *strictStream) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	missing := lengthSize + headerSize - len(c.head)
	c.head = append(c.head, b[:min(n, missing)]...)
	if len(c.head) > lengthSize && inconclusive(c.head[lengthSize:]) {
		return 0, errInconclusive
	}
	return n, err
}

// inconclusive reports whether a message begins with the header of a response that neither answers nor denies.
func inconclusive(message []byte) bool {
	var p dnsmessage.Parser
	h, err := p.Start(message)
	if err != nil {
		return false // incomplete; the resolver reads on, or rejects it
	}
	if h.RCode == dnsmessage.RCodeSuccess {
		// A server that neither has the zone nor asks other servers only refers to them.
		hasAnswers := message[6]|message[7] != 0 // ANCOUNT, which the parser does not expose
		return !hasAnswers && !h.Authoritative && !h.RecursionAvailable
	}
	return h.RCode != dnsmessage.RCodeNameError
}
