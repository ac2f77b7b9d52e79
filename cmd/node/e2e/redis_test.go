package e2e

import (
	"context"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// redisServer is a redis-server of one test.
type redisServer struct {
	*servers.TestRedis
	t testing.TB
}

func startRedis(t testing.TB, args ...string) *redisServer {
	return &redisServer{servers.StartRedis(t, args...), t}
}

func (r *redisServer) url() string { return "redis://" + r.Addr + "/0" }

// do sends a command and returns the lines of the answer.
func (r *redisServer) do(args ...string) []string {
	r.t.Helper()
	out, err := exec.Command("redis-cli", append([]string{"-p", port.Of(r.Addr), "--raw"}, args...)...).CombinedOutput()
	require.NoError(r.t, err, "%s", out)
	return strings.Fields(string(out))
}

// naming are the keys that name an instance, by themselves or in their value, but
// for its tombstone.
func (r *redisServer) naming(instance string) (all []string) {
	r.t.Helper()
	readers := map[string][]string{
		"string": {"GET", ""}, "hash": {"HGETALL", ""}, "set": {"SMEMBERS", ""}, "zset": {"ZRANGE", "", "0", "-1"}, "stream": {"XRANGE", "", "-", "+"},
	}
	for _, key := range r.do("KEYS", "*") {
		kind := r.do("TYPE", key)[0]
		if strings.HasSuffix(key, ":tombstones") || kind == "none" {
			continue
		}
		read := slices.Clone(readers[kind])
		read[1] = key
		if strings.Contains(key, instance) || strings.Contains(strings.Join(r.do(read...), " "), instance) {
			all = append(all, key)
		}
	}
	return all
}

// instances are those in the registry.
func (r *redisServer) instances() []string {
	r.t.Helper()
	return r.do("ZRANGE", "kith:e2e:{live}:instances", "0", "-1")
}

// entries is how many users are in the location cache.
func (r *redisServer) entries() int {
	r.t.Helper()
	return len(r.do("KEYS", "kith:e2e:user:*"))
}

// durations are those of production, each a tenth of it.
var durations = []string{
	"liveness.heartbeat=500ms", "liveness.ttl=3s", "liveness.stale=4500ms", "liveness.confirm=6s",
	"liveness.lease=9s", "liveness.renew=3s", "liveness.unknown=30s", "liveness.grace=5s",
}

const (
	beat = 500 * time.Millisecond
	ttl  = 3 * time.Second
	// margin is what a machine that does much else may add.
	margin = prompt
)

// onRedis are the settings of a node named n1 on r.
func onRedis(r *redisServer, more ...string) []string {
	return append(append([]string{"redis.url=" + r.url(), "redis.stage=e2e", "node.name=n1"}, durations...), more...)
}

// ready is what /readyz says: "" or why not.
func (s *server) ready() string {
	s.t.Helper()
	a := request(s.t, http.MethodGet, s.http+"/readyz", nil, nil)
	var body struct{ Reason string }
	a.into(s.t, &body)
	require.Equal(s.t, body.Reason == "", a.status == http.StatusOK, "%s", a.body)
	return body.Reason
}

// tell runs a command of kith to its end, and returns what it said and its exit
// code.
func (s *server) tell(command ...string) (string, int) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := s.kith().Command(ctx, command...)
	out, _ := cmd.CombinedOutput()
	return string(out), cmd.ProcessState.ExitCode()
}

func TestE9_UsersAreInTheLocationCache(t *testing.T) {
	t.Parallel()
	const grace = time.Second
	r := startRedis(t)
	s := serve(t, onRedis(r, "presence.offline_grace="+grace.String(), "presence.stale_after=2m")...)
	instance := r.instances()
	require.Len(t, instance, 1)
	s.befriend("ann", "bob")
	ann, bob := s.connect("ann", "phone"), s.connect("bob", "phone")
	require.Empty(t, r.do("KEYS", "kith:e2e:user:*"), "nobody has said where they are")
	ann.at(lat0, lng0)
	bob.at(lat0+100*metre, lng0)
	ann.sees("bob")
	eventually(s, patience, "both are there", func() bool { return r.entries() == 2 })
	require.Contains(t, r.do("GET", "kith:e2e:user:bob")[0], `"node":"`+instance[0]+`"`)
	left, err := strconv.Atoi(r.do("TTL", "kith:e2e:user:bob")[0])
	require.NoError(t, err)
	require.Greater(t, left, 120-int(margin.Seconds()))
	require.LessOrEqual(t, left, 120)
	for _, key := range r.do("KEYS", "*") {
		require.True(t, strings.HasPrefix(key, "kith:e2e:"), key)
	}
	bob.leave()
	began := time.Now()
	ann.loses("bob", "offline")
	eventually(s, patience, "his entry is gone", func() bool { return r.do("EXISTS", "kith:e2e:user:bob")[0] == "0" })
	t.Logf("the entry of who signed off is gone after %v (grace %v)", time.Since(began).Round(10*time.Millisecond), grace)
	require.Less(t, time.Since(began), grace+margin)
	require.Equal(t, "1", r.do("EXISTS", "kith:e2e:user:ann")[0])
	// Without the time of each line, which has 52.5 in it now and then.
	require.NotContains(t, regexp.MustCompile(`"time":"[^"]*"`).ReplaceAllString(s.process.String(), ""), "52.5")

	s.signal(syscall.SIGTERM)
	require.Equal(t, 0, s.exit(patience), "%s", s.process)
	require.Empty(t, r.instances())
	require.Empty(t, r.do("GET", "kith:e2e:{live}:reaper:leader"), "the lease is free")
	require.Equal(t, instance, r.do("ZRANGE", "kith:e2e:{live}:tombstones", "0", "-1"))
}

// Redis stands still: the node takes no new clients by its readiness, and all who
// come or are there go on.
func TestE9_RedisStops(t *testing.T) {
	t.Parallel()
	r := startRedis(t)
	s := serve(t, onRedis(r)...)
	s.befriend("ann", "bob", "cat")
	ann, bob := s.connect("ann", "phone"), s.connect("bob", "phone")
	ann.at(lat0, lng0)
	bob.at(lat0+100*metre, lng0)
	ann.sees("bob")
	bob.sees("ann")
	eventually(s, patience, "it is ready", func() bool { return s.ready() == "" })
	r.Signal(syscall.SIGSTOP)
	began := time.Now()
	eventually(s, patience, "it is fenced", func() bool { return s.ready() == "fenced" })
	t.Logf("redis stopped: /readyz says fenced after %v", time.Since(began).Round(10*time.Millisecond))
	require.Less(t, time.Since(began), ttl+beat+margin)
	require.Equal(t, http.StatusOK, request(t, http.MethodGet, s.http+"/healthz", nil, nil).status)
	out, code := s.tell("status")
	require.Equal(t, 1, code, "%s", out)
	require.Contains(t, out, "the node is not ready: fenced")
	require.Contains(t, out, "Down: node n1 reports that Redis is unreachable")
	require.Contains(t, out, "this instance is paused")

	for step := range 3 { // who is connected sees the other move
		ann.taken()
		metres := float64(200 + 100*step)
		bob.at(lat0+metres*metre, lng0)
		ann.match("bob has moved", func(f frame) bool {
			return len(f.Near) == 1 && f.Near[0].User == "bob" && f.Near[0].DistanceM > metres-5 && f.Near[0].DistanceM < metres+5
		})
	}
	cat := s.connect("cat", "phone") // and who comes, comes
	cat.at(lat0+50*metre, lng0)
	cat.sees("ann")
	ann.sees("cat")

	r.Signal(syscall.SIGCONT)
	back := time.Now()
	eventually(s, patience, "it is ready", func() bool { return s.ready() == "" })
	t.Logf("redis is back: ready after %v", time.Since(back).Round(10*time.Millisecond))
	require.Less(t, time.Since(back), 2*beat+margin)
	require.NotContains(t, s.process.String(), "panic")
}

// All of Redis is gone: what users have there comes back before they say anything
// more, since the node knows it.
func TestE9_RedisIsFlushed(t *testing.T) {
	t.Parallel()
	const interval = 2 * time.Second
	r := startRedis(t)
	s := serve(t, onRedis(r, "presence.fix_interval="+interval.String(), "presence.stale_after=20s")...)
	s.befriend("ann", "bob", "cat")
	ann, bob := s.connect("ann", "phone"), s.connect("bob", "phone")
	ann.at(lat0, lng0)
	bob.at(lat0+100*metre, lng0)
	ann.sees("bob")
	instance := r.instances()
	eventually(s, patience, "both are there", func() bool { return r.entries() == 2 })
	r.do("FLUSHALL")
	began := time.Now()
	eventually(s, 2*interval+margin, "the registry has the same instance", func() bool { return slices.Equal(r.instances(), instance) })
	registered := time.Since(began)
	eventually(s, 2*interval+margin, "both are there again", func() bool { return r.entries() == 2 })
	t.Logf("after FLUSHALL the registry is back after %v, users after %v (two fix intervals: %v)",
		registered.Round(10*time.Millisecond), time.Since(began).Round(10*time.Millisecond), 2*interval)
	for _, user := range []string{"ann", "bob"} {
		require.Contains(t, r.do("GET", "kith:e2e:user:"+user)[0], `"node":"`+instance[0]+`"`)
	}
	cat := s.connect("cat", "phone")
	cat.at(lat0+50*metre, lng0)
	cat.sees("ann")
	cat.sees("bob")
	ann.sees("cat")
	bob.sees("cat")
	eventually(s, patience, "all three are there", func() bool { return r.entries() == 3 })
	require.Empty(t, r.do("ZRANGE", "kith:e2e:{live}:tombstones", "0", "-1"))
}

// A node is killed and starts again. Who comes back is the new one's; the entry
// of who does not lapses.
func TestE9_KilledAndRestarted(t *testing.T) {
	t.Parallel()
	const staleAfter = 6 * time.Second
	r := startRedis(t)
	s := serve(t, onRedis(r, "presence.fix_interval=1s", "presence.stale_after="+staleAfter.String())...)
	first := r.instances()[0]
	s.befriend("ann", "bob")
	ann, bob := s.connect("ann", "phone"), s.connect("bob", "phone")
	eventually(s, patience, "it leads, in a Redis that has been in use", func() bool {
		return r.do("EXISTS", "kith:e2e:{live}:reaper:leader", "kith:e2e:{live}:marker")[0] == "2"
	})
	ann.at(lat0, lng0)
	bob.at(lat0+100*metre, lng0)
	eventually(s, patience, "both are there", func() bool { return r.entries() == 2 })
	require.True(t, s.kill())
	killed := time.Now()
	require.NotEmpty(t, r.naming(first))
	s.start()
	began := time.Now()
	ann = s.connect("ann", "phone")
	ann.at(lat0, lng0)
	eventually(s, patience, "no key of liveness names the old one", func() bool {
		return !slices.ContainsFunc(r.naming(first), func(key string) bool { return strings.Contains(key, "{live}") })
	})
	t.Logf("killed and started again: purged %v after the kill, %v after the new one served",
		time.Since(killed).Round(10*time.Millisecond), time.Since(began).Round(10*time.Millisecond))
	require.Less(t, time.Since(began), 3*beat+margin)
	require.Len(t, r.instances(), 1)
	eventually(s, staleAfter+margin, "nothing names the old one", func() bool { return len(r.naming(first)) == 0 })
	t.Logf("nothing names it %v after the kill (stale_after %v)", time.Since(killed).Round(10*time.Millisecond), staleAfter)
	require.Equal(t, "0", r.do("EXISTS", "kith:e2e:user:bob")[0])

	var out string
	eventually(s, patience, "status shows that it leads", func() bool {
		var code int
		out, code = s.tell("status", "--verbose")
		require.Equal(t, 0, code, "%s", out)
		return strings.Contains(out, "(this node, term ")
	})
	require.Regexp(t, regexp.MustCompile(`(?m)^REGISTRY +CONDITION +FOR$`), out)
	require.Regexp(t, regexp.MustCompile(`(?m)^n1#\d+ +running \(this node\) +\d+s$`), out)
	require.Regexp(t, regexp.MustCompile(`(?m)^lease: n1#\d+ \(this node, term \d+\)`), out)
	require.Contains(t, out, "this instance is serving\nready\n")
}

// unhurried is onRedis for commands that check once, with a deadline that is a fraction of the heartbeat interval.
func unhurried(r *redisServer, more ...string) []string {
	return onRedis(r, append(more, "liveness.heartbeat=50s", "liveness.ttl=5m", "liveness.stale=450s", "liveness.confirm=10m",
		"liveness.lease=15m", "liveness.renew=5m", "liveness.unknown=50m", "liveness.grace=500s")...)
}

func TestE9_WhoElseMayStart(t *testing.T) {
	t.Parallel()
	r := startRedis(t)
	s := serve(t, unhurried(r)...)
	eventually(s, patience, "it is ready", func() bool { return s.ready() == "" })
	stranger := prepare(t, unhurried(r, "node.name=n2")...)
	out, code := stranger.tell("serve")
	require.Equal(t, 1, code, "%s", out)
	require.Regexp(t, `instance n1#\d+ is live in stage "e2e" of this redis.*stop it, or set another redis.stage`, out)
	s.alive()
	eventually(s, patience, "it is ready", func() bool { return s.ready() == "" })

	// Nor does one of the same name, while that answers: the two would end each other
	// in turn. One that was killed does not (TestE9_KilledAndRestarted).
	namesake := prepare(t, unhurried(r)...)
	out, code = namesake.tell("serve")
	require.Equal(t, 1, code, "%s", out)
	require.Regexp(t, `instance n1#\d+, with the same node.name, is live at http://127.0.0.1:\d+; give each node a unique name`, out)
	s.alive()
	eventually(s, patience, "it is ready", func() bool { return s.ready() == "" })

	elsewhere := serve(t, unhurried(r, "node.name=n2", "redis.stage=other")...)
	eventually(elsewhere, patience, "it is ready", func() bool { return elsewhere.ready() == "" })
}

func TestE9_Doctor(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		args []string
		code int
		says string
	}{
		"good":   {[]string{"--appendonly", "yes"}, 0, `(?m)^ok +redis.url +version \S+, standalone.*append-only file`},
		"evicts": {[]string{"--maxmemory", "64mb", "--maxmemory-policy", "volatile-lru"}, 1, `(?m)^FAULT +redis.url +with policy volatile-lru .*noeviction`},
	} {
		t.Run(name, func(t *testing.T) {
			r := startRedis(t, test.args...)
			s := prepare(t, unhurried(r)...)
			out, code := s.tell("doctor")
			require.Equal(t, test.code, code, "%s", out)
			require.Regexp(t, test.says, out)
			if test.code != 0 {
				out, code = s.tell("serve")
				require.Equal(t, 1, code, "a node does not start on it: %s", out)
				require.Contains(t, out, "volatile-lru")
			}
		})
	}
}
