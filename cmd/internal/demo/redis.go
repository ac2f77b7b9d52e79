package demo

import (
	"fmt"
	"net"

	"github.com/kith-nearby/kith/internal/standin/memredis"
)

// startRedis runs a Redis in this process, so that several nodes can be tried with nothing
// installed.
func startRedis() (url string, stop func(), err error) {
	const failure = "start the embedded Redis (or set redis.url): %w"
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, fmt.Errorf(failure, err)
	}
	r, err := memredis.Serve(l)
	if err != nil {
		_ = l.Close()
		return "", nil, fmt.Errorf(failure, err)
	}
	return r.URL(), r.Close, nil
}
