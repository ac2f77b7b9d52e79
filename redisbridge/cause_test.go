package redisbridge

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

const secret = "37.5665432-SEKRIT"

// refusals are what a server may answer, and what is told of it; each has a secret in it.
var refusals = map[string]string{
	"-ERR unknown command 'sett', with args beginning with: '" + secret + "'":      "ERR unknown command",
	"-ERR Error running script (call to f_1): @user_script:9: -READONLY " + secret: "ERR READONLY running script",
	"-ERR " + secret + " script: 28fa, on @user_script:127.":                       "ERR",
	"-ERR max number of clients reached " + secret:                                 "ERR max number of clients reached",
	"-ERR invalid password " + secret:                                              "ERR invalid password",
	"-ERR DB index is out of range " + secret:                                      "ERR DB index is out of range",
	"-MOVED 3999 127.0.0.1:1?" + secret:                                            "", // it is asked for its slots then
	"-ASK 3999 127.0.0.1:1?" + secret:                                              "ASK",
	"-READONLY You can't write against a read only replica. " + secret:             "READONLY",
	"-OOM command not allowed when used memory > 'maxmemory'. script: " + secret:   "OOM",
	"-NOAUTH Authentication required. " + secret:                                   "NOAUTH",
	"-WRONGPASS invalid username-password pair or user is disabled. " + secret:     "WRONGPASS",
	"-NOPERM User " + secret + " has no permissions to run the 'set' command":      "NOPERM",
	"-LOADING Redis is loading the dataset in memory " + secret:                    "LOADING",
	"-MASTERDOWN Link with MASTER is down " + secret:                               "MASTERDOWN",
	"-CLUSTERDOWN The cluster is down " + secret:                                   "CLUSTERDOWN",
	"-BUSY Redis is busy running a script. " + secret:                              "BUSY",
	"-MISCONF " + secret:    "MISCONF",
	"-NOREPLICAS " + secret: "NOREPLICAS",
	"-TRYAGAIN " + secret:   "TRYAGAIN",
	"-CROSSSLOT Keys in request don't hash to the same slot " + secret:             "CROSSSLOT",
	"-WRONGTYPE Operation against a key holding the wrong kind of value " + secret: "WRONGTYPE",
	"-EXECABORT " + secret:                            "EXECABORT",
	"-NOPROTO unsupported protocol version " + secret: "NOPROTO",
	"-" + secret:                         "an error",
	"-" + secret + " and more":           "an error",
	"-ERR":                               "ERR",
	"?" + secret:                         "its reply is not in the Redis protocol",
	"HTTP/1.1 400 Bad Request " + secret: "its reply is not in the Redis protocol",
	":" + secret:                         "",
	"$" + secret:                         "",
	"*" + secret:                         "",
	"+" + secret:                         "",
	"$" + fmt.Sprint(len(secret)) + "\r\n" + secret:                                            "",
	"*2\r\n$2\r\nok\r\n$" + fmt.Sprint(len(secret)) + "\r\n" + secret:                          "",
	"*1\r\n$" + fmt.Sprint(len(secret)) + "\r\n" + secret:                                      "",
	"*3\r\n$5\r\nagain\r\n$1\r\n1\r\n$" + fmt.Sprint(len(secret)) + "\r\n" + secret:            "",
	"*4\r\n$5\r\nagain\r\n$1\r\n1\r\n$1\r\n#\r\n$" + fmt.Sprint(len(secret)) + "\r\n" + secret: "",
	"*2\r\n$1\r\n0\r\n*2\r\n$1\r\np\r\n$" + fmt.Sprint(len(secret)) + "\r\n" + secret:          "",
	"*2\r\n$5\r\n" + secret[:5] + "\r\n$1\r\n7":                                                "",
}

// requireNoSecret looks for it in all that %v, %+v and errors.Unwrap show of err.
func requireNoSecret(t *testing.T, err error) {
	t.Helper()
	for _, e := range unwrapAll(err) {
		for _, verb := range []string{"%v", "%+v", "%#v"} {
			require.NotContains(t, fmt.Sprintf(verb, e), "SEKRIT")
			require.NotContains(t, fmt.Sprintf(verb, e), "37.5")
		}
	}
}

// lockedBuffer is a log that many may write.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// Whatever a server answers, no error and no log repeats it, and each says what kind
// it was.
func TestRB3_no_error_repeats_what_redis_said(t *testing.T) {
	for answer, want := range refusals {
		t.Run(fmt.Sprintf("%.24q %s", answer, want), func(t *testing.T) {
			t.Parallel()
			for _, atOnce := range []bool{false, true} { // also what opens a connection is refused
				f := newFake(t, func(words []string) string {
					if o := opening(words); o != "" && !atOnce {
						return o
					}
					return answer + "\r\n"
				})
				var log lockedBuffer
				logger := slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
				o := Options{URL: f.url(), Stage: newStage(), Liveness: registry.Default(), Logger: logger}
				if want != "" { // a timeout would hide the cause
					unhurried(&o)
				}
				o.Observe = func(s Sample) {
					if s.Err != nil {
						requireNoSecret(t, s.Err)
					}
				}
				b, err := Open(context.Background(), o)
				if err != nil {
					requireNoSecret(t, err)
				} else {
					requireTold(t, b.impl.(*bridge), want)
					require.NoError(t, b.Close())
				}
				requireCacheTellsNothing(t, f.url(), logger)
				require.NotContains(t, log.String(), "SEKRIT")
				require.NotContains(t, log.String(), "37.5665432")
			}
		})
	}
}

func requireTold(t *testing.T, b *bridge, want string) {
	t.Helper()
	for _, c := range every {
		_, err := b.Do(context.Background(), c)
		if err == nil {
			continue
		}
		requireNoSecret(t, err)
		require.ErrorIs(t, err, registry.ErrUnreachable)
		require.Contains(t, err.Error(), want, "%T", c)
	}
	_, err := b.Facts(context.Background())
	requireNoSecret(t, err)
	requireNoSecret(t, b.MayList(context.Background()))
}

func requireCacheTellsNothing(t *testing.T, url string, logger *slog.Logger) {
	t.Helper()
	c := openCache(t, url, func(o *CacheOptions) {
		brisk(o)
		o.Outage, o.Failover, o.Logger = o.Deadline, o.Deadline, logger
	})
	e := entryAt(37.5665432, 2, 5)
	c.Put(7, &e)
	c.outage()
	for range 2 {
		_, err := c.Locate(context.Background(), []presence.PublicID{"ann"})
		requireNoSecret(t, err)
		_, _, err = c.Claim(context.Background(), model.Entry{User: "ann", Session: 5}, nil)
		requireNoSecret(t, err)
		c.shards[0].out.Store(false) // and so that they ask
	}
}

func TestTold_keeps_what_is_asked_of_an_error(t *testing.T) {
	require.NoError(t, told(nil))
	for _, reason := range reasons {
		require.ErrorIs(t, told(fmt.Errorf("%s: %w", secret, reason)), reason)
	}
	for answer := range refusals {
		if !strings.HasPrefix(answer, "-") || strings.HasPrefix(answer, "-"+secret) {
			continue
		}
		raw := redisSaid(answer[1:])
		after := told(raw)
		requireNoSecret(t, after)
		require.True(t, answered(after))
		require.Equal(t, refusedUs(raw), refusedUs(after), answer)
		require.Equal(t, forbidden(raw), forbidden(after), answer)
		require.Equal(t, demoted(raw), demoted(after), answer)
		for _, code := range []string{"MOVED", "NOSCRIPT", "NOPERM"} {
			require.Equal(t, redis.HasErrorPrefix(raw, code), redis.HasErrorPrefix(after, code), answer)
		}
		require.Equal(t, after.Error(), told(after).Error())
	}
	again := told(told(fmt.Errorf("%s: %w", secret, context.Canceled)))
	require.ErrorIs(t, again, context.Canceled)
	require.EqualError(t, again, "canceled")
	require.False(t, answered(again))
}

// redisSaid is an error of Redis.
type redisSaid string

func (e redisSaid) Error() string { return string(e) }
func (redisSaid) RedisError()     {}

func TestCause_says_why_there_is_no_connection(t *testing.T) {
	for want, err := range map[string]error{
		"":                                       nil,
		"canceled":                               context.Canceled,
		"closed":                                 redis.ErrClosed,
		"no connection is free":                  redis.ErrPoolTimeout,
		"timed out":                              context.DeadlineExceeded,
		"connection refused":                     &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED},
		"it is unreachable":                      &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH},
		"the connection was closed":              fmt.Errorf("read %s: %w", secret, io.EOF),
		"its host name cannot be resolved":       &net.DNSError{Name: secret, IsNotFound: true},
		"it does not use TLS":                    tls.RecordHeaderError{Msg: secret},
		"TLS was refused":                        tls.AlertError(42),
		"the item does not exist":                redis.Nil,
		"its reply is not in the Redis protocol": fmt.Errorf("redis: can't parse %q", secret),
		"no connection":                          errors.New(secret),
		"too many concurrent changes":            errContended,
	} {
		require.Contains(t, cause(err), want)
		require.NotContains(t, cause(err), "SEKRIT")
	}
}
