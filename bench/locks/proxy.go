//go:build linux

package main

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"time"
)

// proxy delays what clients send to PostgreSQL.
type proxy struct {
	delay    atomic.Int64
	requests atomic.Int64 // that it has delayed
	listener net.Listener
}

func (p *proxy) listen(server string) (err error) {
	if p.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return err
	}
	go func() {
		for {
			client, err := p.listener.Accept()
			if err != nil {
				return
			}
			go p.relay(client, server)
		}
	}()
	return nil
}

func (p *proxy) close() {
	if p.listener != nil {
		_ = p.listener.Close()
	}
}

// relay lets requests overlap, as a network does: each is late by the same time.
func (p *proxy) relay(client net.Conn, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	type request struct {
		data []byte
		due  time.Time
	}
	requests := make(chan request, 256)
	go func() {
		defer server.Close()
		for r := range requests {
			waitUntil(r.due)
			_, _ = server.Write(r.data) // the copy below notices a broken connection
		}
	}()
	go func() {
		defer close(requests)
		for buffer := make([]byte, 1<<17); ; {
			n, err := client.Read(buffer)
			if err != nil {
				return
			}
			r := request{data: bytes.Clone(buffer[:n])}
			if !onlyPrepares(r.data) {
				r.due = time.Now().Add(time.Duration(p.delay.Load()))
				p.requests.Add(1)
			}
			requests <- r
		}
	}()
	_, _ = io.Copy(client, server)
}

// onlyPrepares reports whether a request has nothing but the messages Parse, Describe and Sync.
// A node's connections have long since prepared their statements, and those of a short run have not.
func onlyPrepares(request []byte) bool {
	for len(request) >= 5 && bytes.IndexByte([]byte("PDS"), request[0]) >= 0 {
		request = request[min(len(request), 1+int(binary.BigEndian.Uint32(request[1:]))):]
	}
	return len(request) == 0
}

// waitUntil leaves short waits to the kernel, because Go's timers round up to a millisecond.
func waitUntil(due time.Time) {
	if d := time.Until(due); d > commit {
		time.Sleep(d - time.Millisecond/2)
	} else if d > 0 {
		wait := syscall.NsecToTimespec(int64(d))
		for syscall.Nanosleep(&wait, &wait) == syscall.EINTR {
		}
	}
}
