package redisbridge

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
)

// guard is a hook that is on in all tests of this package: it fails a command
// that is not in its list, touches a key without the stage's prefix, or a key of
// liveness without the tag, or more than 500 items. Use newGuard.
type guard struct {
	tb   testing.TB
	keys keys
}

const maxTouched = 500

// newGuard returns a hook for a client that works on one stage.
func newGuard(tb testing.TB, stage string) redis.Hook {
	tb.Helper()
	return guard{tb, newKeys(stage)}
}

// keyed are the commands whose second word is a key, and which other words are
// keys: from there on to the end, every step-th. step 0 = only the second.
var keyed = map[string]int{
	"get": 0, "set": 0, "getex": 0, "unlink": 1, "mget": 1, "hget": 0, "hmget": 0, "hlen": 0, "hscan": 0, "sscan": 0, "zscan": 0,
	"zscore": 0, "xrange": 0, "expire": 0, "pexpire": 0, "pttl": 0, "strlen": 0, "exists": 1,
}

// keyless are the commands without keys that are allowed, and what their second
// word may be; none = any.
var keyless = map[string][]string{
	"time": nil, "ping": nil, "info": nil, "config": {"get"}, "cluster": {"info", "slots", "shards", "nodes", "myid"},
	"hello": nil, "auth": nil, "select": nil, "client": {"setname", "setinfo", "getname"}, "command": nil, "role": nil, "readonly": nil, "asking": nil,
}

func (g guard) DialHook(next redis.DialHook) redis.DialHook { return next }

func (g guard) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		g.check(cmd)
		return next(ctx, cmd)
	}
}

func (g guard) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		if len(cmds) > 3*maxTouched {
			g.tb.Errorf("%d commands in one pipeline", len(cmds))
		}
		for _, c := range cmds {
			g.check(c)
		}
		return next(ctx, cmds)
	}
}

func (g guard) check(cmd redis.Cmder) {
	words := make([]string, len(cmd.Args()))
	for i, a := range cmd.Args() {
		words[i] = fmt.Sprint(a)
	}
	if fault := g.fault(words); fault != "" {
		g.tb.Errorf("%s: %s", strings.Join(words[:min(len(words), 3)], " "), fault)
	}
}

// fault says what is wrong with a command, or "".
func (g guard) fault(words []string) string {
	name := strings.ToLower(words[0])
	if len(words) > maxTouched {
		return fmt.Sprintf("touches %d items", len(words))
	}
	if i := slices.IndexFunc(words, func(w string) bool { return strings.EqualFold(w, "count") }); i > 0 && i+1 < len(words) {
		if n, _ := strconv.Atoi(words[i+1]); n > maxTouched {
			return "reads pages of more than 500"
		}
	}
	switch step, isKeyed := keyed[name]; {
	case name == "eval" || name == "evalsha":
		return g.script(words)
	case name == "scan":
		return g.scan(words)
	case isKeyed:
		if len(words) < 2 {
			return "has no key"
		}
		last := 2
		if step > 0 {
			last = len(words)
		}
		return g.keyFaults(words[1:last])
	}
	second, ok := keyless[name]
	if !ok {
		return "is not in the list of commands"
	}
	if second != nil && (len(words) < 2 || !slices.Contains(second, strings.ToLower(words[1]))) {
		return "is not in the list of commands"
	}
	return ""
}

func (g guard) script(words []string) string {
	n, err := strconv.Atoi(words[2])
	if err != nil || n < 1 || 3+n > len(words) {
		return "a script without keys"
	}
	return g.keyFaults(words[3 : 3+n])
}

func (g guard) scan(words []string) string {
	for i, w := range words {
		if strings.EqualFold(w, "match") && i+1 < len(words) && strings.HasPrefix(words[i+1], escapeGlob(g.keys.prefix)) {
			return ""
		}
	}
	return "reads keys of others"
}

func (g guard) keyFaults(keys []string) string {
	for _, k := range keys {
		switch rest, ok := strings.CutPrefix(k, g.keys.prefix); {
		case !ok:
			return "a key without the stage's prefix"
		case strings.HasPrefix(rest, "user:"), strings.HasPrefix(rest, "cache:"):
		case !strings.HasPrefix(rest, "{live}:"):
			return "a key without the hash tag"
		}
	}
	return ""
}

func TestGuard_finds_what_it_is_for(t *testing.T) {
	g := guard{t, newKeys("s")}
	for _, fine := range []string{
		"get kith:s:{live}:marker", "mget kith:s:user:a kith:s:user:b", "time", "info server", "config get maxmemory",
		"evalsha abc 1 kith:s:{live}:marker", "scan 0 match kith:s:{live}:* count 200", "sscan kith:s:{live}:x 0 count 200",
	} {
		if fault := g.fault(strings.Fields(fine)); fault != "" {
			t.Errorf("%s: %s", fine, fault)
		}
	}
	for _, wrong := range []string{
		"get marker", "get kith:other:{live}:marker", "get kith:s:marker", "mget kith:s:user:a b", "keys kith:s:*", "flushall", "flushdb",
		"smembers kith:s:{live}:x", "hgetall kith:s:{live}:x", "zrange kith:s:{live}:x 0 -1", "config set maxmemory 1", "del kith:s:user:a",
		"evalsha abc 2 kith:s:{live}:marker other", "evalsha abc 0", "scan 0", "scan 0 match *", "sscan kith:s:{live}:x 0 count 1000",
		"mget" + strings.Repeat(" kith:s:user:a", maxTouched),
	} {
		if g.fault(strings.Fields(wrong)) == "" {
			t.Errorf("%.60s: nothing was found", wrong)
		}
	}
}
