package scenarios

import (
	"bufio"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/proto"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// redisServer is a redis-server of one test, with nobody else's data in it.
type redisServer struct {
	*servers.TestRedis
	t *testing.T
}

func startRedis(t *testing.T) *redisServer { return &redisServer{servers.StartRedis(t), t} }

func (r *redisServer) url() string { return "redis://" + r.Addr + "/0" }

// send returns the raw reply to a command. It avoids go-redis, whose client adds seconds to
// the compilation of each package that uses it.
func (r *redisServer) send(command ...string) string {
	r.t.Helper()
	conn, err := net.DialTimeout("tcp", r.Addr, patience)
	require.NoError(r.t, err)
	defer conn.Close()
	require.NoError(r.t, conn.SetDeadline(time.Now().Add(patience)))
	require.NoError(r.t, proto.Write(conn, command))
	reply, err := proto.Read(bufio.NewReader(conn))
	require.NoError(r.t, err)
	return reply
}

func (r *redisServer) do(command ...string) {
	r.t.Helper()
	require.NotRegexp(r.t, "^-", r.send(command...))
}

func (r *redisServer) keys(pattern string) []string {
	r.t.Helper()
	keys, err := proto.ReadStrings(r.send("KEYS", pattern))
	require.NoError(r.t, err)
	return keys
}

// contents returns all keys and their values as text.
func (r *redisServer) contents() string {
	var all []string
	for _, key := range r.keys("*") {
		for _, read := range [][]string{{"GET", key}, {"HGETALL", key}, {"SMEMBERS", key}, {"ZRANGE", key, "0", "-1", "WITHSCORES"}, {"XRANGE", key, "-", "+"}} {
			all = append(all, key, r.send(read...)) // an error if the key has another type
		}
	}
	return strings.Join(all, " ")
}
