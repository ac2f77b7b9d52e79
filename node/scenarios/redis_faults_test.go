package scenarios

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestRedisAtMaxmemory_RoomsGoOn(t *testing.T) {
	t.Parallel()
	tw, redis, alice := onRedis(t, fastTakeover)
	bob := tw.as("bob", 1).connect("default")
	bob.look("r")
	redis.do("CONFIG", "SET", "maxmemory", "1")
	<-time.After(tw.cfg.Liveness.TTL + tw.cfg.Liveness.Heartbeat)

	bob.fix(1, 52.5, 13.4)
	alice.finds("r", "bob", 52.5)
	alice.insists("after the heartbeat would have expired")
	bob.readsUntil("after the heartbeat would have expired")

	tw.kill(0)
	bob.insists("at another owner")
}

func TestRedisRestartsFromASnapshot_NobodyResumesAtAnOldPosition(t *testing.T) {
	t.Parallel()
	redis := startRedis(t)
	tw := newCluster(t, func(c *config.Config) { c.Redis.URL = redis.url() })
	tw.befriend("bob", "alice")
	alice := tw.as("alice", 0).connect("default").at(0)
	entry := func() string { return redis.send("GET", "kith:"+tw.cfg.Redis.Stage+":user:alice") }
	eventually(t, func() bool { return strings.Contains(entry(), "52.5") })
	redis.do("SAVE")
	alice.at(50)

	redis.Kill()
	tw.kill(0)
	var err error
	redis.Process, err = redis.Restart(t.Context())
	require.NoError(t, err)
	tw.converge()

	bob := tw.as("bob", 1).connect("default").at(1000)
	<-time.After(2 * time.Second) // for a resumption
	require.False(t, bob.saw("alice", 1000))
	require.Contains(t, entry(), `"n0`)
	tw.as("alice", 2).connect("default").at(100)
	bob.sees("alice", 900)
}
