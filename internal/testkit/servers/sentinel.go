package servers

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
)

// SentinelGroup is the name under which a sentinel monitors its primary.
const SentinelGroup = "main"

// Sentinel starts a Redis Sentinel in dir, which it creates, and returns its address.
// primary is a URL that Redis returned. A failover starts after 3 s without an answer.
func Sentinel(ctx context.Context, dir, primary string, o Options) (*Process, string, error) {
	u, err := url.Parse(primary)
	if err != nil {
		return nil, "", err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, "", err
	}
	config := filepath.Join(dir, "sentinel.conf")
	text := fmt.Sprintf("sentinel monitor %s %s %s 1\nsentinel down-after-milliseconds %[1]s 3000\nsentinel failover-timeout %[1]s 10000\n",
		SentinelGroup, u.Hostname(), u.Port())
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		return nil, "", err
	}
	address, err := o.address()
	if err != nil {
		return nil, "", err
	}
	return serve(ctx, redisCommand(address, []string{config, "--sentinel"}), dir, address, func() bool { return redisAnswers(address) })
}
