package redisbridge

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/standin/network"
	"github.com/kith-nearby/kith/internal/sys/resolve"
)

// Options of Open.
type Options struct {
	// URL is redis://, rediss:// or sentinel://; see parseURL.
	URL string
	// Stage stands in every key: dev, prod, a branch. 1 to 64 of A-Z a-z 0-9 . _ ~ @ -
	Stage string
	// Liveness are the durations; the deadline of a command is among them.
	Liveness registry.Config
	// Logger gets what an operator should know; nil = nothing.
	Logger *slog.Logger
	// Observe is told of each command that was carried out or failed; nil = nobody.
	// It is called from whichever goroutine called Do.
	Observe func(Sample)
	// Network is set by package nodetest; nil = the operating system's.
	Network network.Network

	lax  bool                             // Liveness need not be valid; tests of what lapses
	hook any                              // a redis.Hook that sees all that is sent; tests
	edit func(name, source string) string // changes scripts; tests
	now  func() time.Time                 // nil = time.Now
}

// Sample is one command that was carried out, or was not.
type Sample struct {
	Command string // such as "Beat"
	Took    time.Duration
	Err     error // nil, or wraps registry.ErrUnreachable
	Trips   int   // round trips
	Retried bool
}

// bridge implements Bridge.
type bridge struct {
	options Options
	keys    keys
	scripts scripts
	client  *client
}

// Open makes a Bridge. A server that does not answer is no error: it is asked
// again with each command. One that answers and lets nobody in is.
func Open(ctx context.Context, o Options) (*Bridge, error) {
	t, err := parseURL(o.URL)
	if err != nil {
		return nil, err
	}
	if !validStage.MatchString(o.Stage) {
		err = errStage
	}
	if !o.lax {
		err = errors.Join(err, o.Liveness.Validate())
	}
	if err != nil {
		return nil, err
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.now == nil {
		o.now = time.Now
	}
	SilenceClient()
	b := &bridge{options: o, keys: newKeys(o.Stage), scripts: loadScripts(o.edit)}
	hook, _ := o.hook.(redis.Hook)
	if t.via = o.Network; t.via == nil {
		resolve.Await(ctx, t.addresses...)
	}
	b.client = newClient(t, b.keys.instances(), o.Liveness.Deadline(), hook)
	err = b.client.detect(ctx)
	switch {
	case refusedUs(err):
		b.client.close()
		return nil, fmt.Errorf("redis rejected the user name or password: %w", told(err))
	case err != nil:
		o.Logger.Warn("redis is not responding; retrying", "err", told(err))
	}
	return &Bridge{b}, nil
}

func (b *bridge) Close() error {
	b.client.close()
	return nil
}

var (
	validStage = regexp.MustCompile(`^[A-Za-z0-9._~@-]{1,64}$`)
	errStage   = errors.New("a stage must have 1 to 64 characters from A-Z a-z 0-9 . _ ~ @ -")
)

func refusedUs(err error) bool { return mentions(err, "WRONGPASS", "NOAUTH", "invalid password") }

// mentions reports whether the text of err contains one of words.
func mentions(err error, words ...string) bool {
	return err != nil && slices.ContainsFunc(words, func(word string) bool { return strings.Contains(err.Error(), word) })
}
