//go:build !linux

package socket

import (
	"net"
	"sync"
)

// pollers is empty on this system: every connection keeps its goroutine.
type pollers []struct{}

func startPollers(*registry[*Conn], *sync.WaitGroup, *SocketConfig) (pollers, error) { return nil, nil }

func (pollers) stop() {}

func (pollers) adopt(*Conn, *net.TCPConn) bool { return false }
