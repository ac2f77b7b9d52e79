// Package memredis runs a Redis in this process, for the demo and for clusters in virtual time.
package memredis

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"github.com/kith-nearby/kith/internal/work/task"
)

// Server is a running Redis. It keeps nothing on disk.
type Server struct {
	*miniredis.Miniredis
	listener   net.Listener
	accepting  sync.WaitGroup
	stopExpiry func()
}

// Serve answers the connections of l until Close, which closes l too.
func Serve(l net.Listener) (*Server, error) {
	s := &Server{Miniredis: miniredis.NewMiniRedis(), listener: l}
	first, err := s.Dial() // starts miniredis without a listener of its own
	if err != nil {
		return nil, err
	}
	_ = first.Close()
	commands := s.Server()
	commands.SetPreHook(answerInfo)
	s.accepting.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			commands.ServeConn(conn)
		}
	})
	s.stopExpiry = task.Start(context.Background(), func(ctx context.Context) {
		for task.Tick(ctx, time.Second) {
			s.FastForward(time.Second) // miniredis has no clock that expires keys
		}
	})
	return s, nil
}

// URL is the value of redis.url.
func (s *Server) URL() string { return "redis://" + s.listener.Addr().String() }

// Close ends all connections.
func (s *Server) Close() {
	s.stopExpiry()
	_ = s.listener.Close()
	s.accepting.Wait()
	s.Miniredis.Close()
}

// answerInfo answers INFO with what nodes ask of a Redis before they use it.
func answerInfo(c *server.Peer, command string, _ ...string) bool {
	if command != "INFO" {
		return false
	}
	c.WriteBulk("redis_version:7.0.0\r\nrole:master\r\nmaxmemory_policy:noeviction\r\n")
	return true
}
