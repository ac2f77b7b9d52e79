// Package dnstest replaces the process's resolver with a name server on loopback.
package dnstest

import (
	"context"
	"crypto/rand"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/dns/dnsmessage"
)

// Answer is how the server responds.
type Answer struct {
	IP    string // for every name
	Code  dnsmessage.RCode
	Delay time.Duration // as if an earlier name server were silent
	// OnlyA limits Code and Delay to queries for IPv4 addresses. The others are denied at once.
	OnlyA bool
	// NoRecursion makes it a server that only knows its own zones.
	NoRecursion bool
}

// The answers of a server that is down, and of one that does not know the name.
var (
	Failure    = Answer{Code: dnsmessage.RCodeServerFailure}
	NoSuchName = Answer{Code: dnsmessage.RCodeNameError}
)

// Server is a name server.
type Server struct {
	// Name is a host name that no other test has looked up.
	Name string

	conn    net.PacketConn
	running sync.WaitGroup
	mu      sync.RWMutex // read-locked until a query is answered
	answer  Answer
}

var current atomic.Pointer[Server]

// Install replaces the resolver. TestMain must call it, because every dial reads the resolver, and
// a lookup can outlive its test.
func Install() {
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		if s := current.Load(); s != nil {
			network, address = "udp", s.conn.LocalAddr().String()
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}}
}

// Start directs all lookups to a new server until the test ends. It needs Install. The test must not be parallel.
func Start(t *testing.T, a Answer) *Server {
	conn, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	s := &Server{Name: strings.ToLower(rand.Text()) + ".test.", conn: conn, answer: a}
	s.running.Go(s.serve)
	current.Store(s)
	t.Cleanup(func() {
		current.Store(nil)
		_ = conn.SetReadDeadline(time.Now())
		s.running.Wait()
		_ = conn.Close()
	})
	return s
}

// Set changes the answer, once the queries that have arrived are answered.
func (s *Server) Set(a Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer = a
}

func (s *Server) serve() {
	for packet := make([]byte, 1500); ; {
		n, from, err := s.conn.ReadFrom(packet)
		if err != nil {
			return
		}
		var query dnsmessage.Message
		if query.Unpack(packet[:n]) != nil || len(query.Questions) != 1 {
			continue
		}
		s.mu.RLock()
		a := s.answer
		if a.OnlyA && query.Questions[0].Type != dnsmessage.TypeA {
			a = NoSuchName
		}
		s.running.Go(func() {
			defer s.mu.RUnlock()
			<-time.After(a.Delay)
			if reply, err := a.to(&query).Pack(); err == nil {
				_, _ = s.conn.WriteTo(reply, from)
			}
		})
	}
}

func (a Answer) to(query *dnsmessage.Message) *dnsmessage.Message {
	reply := &dnsmessage.Message{Questions: query.Questions}
	reply.Header = dnsmessage.Header{ID: query.ID, Response: true, RecursionAvailable: !a.NoRecursion, RCode: a.Code}
	if q := query.Questions[0]; a.IP != "" && q.Type == dnsmessage.TypeA {
		reply.Answers = []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: netip.MustParseAddr(a.IP).As4()},
		}}
	}
	return reply
}
