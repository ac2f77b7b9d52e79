package redisbridge

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// SilenceClient turns off the logger of go-redis, which is global and writes to stderr.
func SilenceClient() { redis.SetLogger(quiet{}) }

// PubSubAddress identifies the server behind a URL, without credentials: HOST:PORT, or the
// master's name with Sentinel. It ignores the database number, as Redis pub/sub does.
func PubSubAddress(url string) (string, error) {
	t, err := parseURL(url)
	switch {
	case err != nil:
		return "", err
	case t.master != "":
		return t.master, nil
	}
	return strings.ToLower(t.addresses[0]), nil
}

// Denied reports whether a server's ACL refused a command. The connection remains usable.
func Denied(err error) bool { return redis.HasErrorPrefix(err, "NOPERM") }

// PubSub is a client of one server of the location feed. It connects on demand and never
// retries a command.
type PubSub struct {
	lines  *lines
	client *redis.Client

	// Reused by Publish, so that a message costs no allocation.
	arguments []*publishArguments
	commands  []redis.Cmder
}

type publishArguments struct{ channel, payload cacheText }

// OpenPubSub returns a client whose dials, reads and writes each fail after timeout.
func OpenPubSub(url string, timeout time.Duration) (*PubSub, error) {
	t, err := parseURL(url)
	if err != nil {
		return nil, err
	}
	t.db = 0 // SELECT is useless here, and an ACL may deny it
	c := newConnector(t, timeout, 2, 1)
	return &PubSub{lines: c.lines, client: c.newSingle()}, nil
}

// Close aborts running commands and subscriptions.
func (p *PubSub) Close() {
	p.lines.end()
	_ = p.client.Close()
}

// Publish sends n messages in one pipeline and returns how many the server confirmed.
// encode appends message i to two empty buffers. Calls must not overlap.
func (p *PubSub) Publish(ctx context.Context, n int, encode func(i int, channel, payload []byte) ([]byte, []byte)) (confirmed int, err error) {
	for len(p.commands) < n {
		a := &publishArguments{}
		p.arguments = append(p.arguments, a)
		p.commands = append(p.commands, redis.NewIntCmd(context.Background(), "publish", &a.channel, &a.payload))
	}
	for i, a := range p.arguments[:n] {
		a.channel.b, a.payload.b = encode(i, a.channel.b[:0], a.payload.b[:0])
		p.commands[i].SetErr(nil)
	}
	pipe := p.client.Pipeline()
	_ = pipe.BatchProcess(ctx, p.commands[:n]...)
	_, err = execute(ctx, pipe)
	for _, command := range p.commands[:n] {
		if command.Err() == nil {
			confirmed++
		}
	}
	return confirmed, told(err)
}

// Ping checks that the server responds.
func (p *PubSub) Ping(ctx context.Context) error { return told(p.client.Ping(ctx).Err()) }

// Check verifies that the server accepts PUBLISH for a stage.
func (p *PubSub) Check(ctx context.Context, stage string) error {
	return told(p.client.Publish(ctx, NewFeedChannels(stage).Check, "").Err())
}

// CountSubscribed returns the number of channels with subscribers, of all stages.
func (p *PubSub) CountSubscribed(ctx context.Context) (int64, error) {
	info, err := p.client.Info(ctx, "stats").Result()
	if err != nil {
		return 0, told(err)
	}
	n, err := strconv.ParseInt(infoField(info, "pubsub_channels"), 10, 64)
	return n, told(err)
}

// SubscribedKeys returns the user ids and geohashes of a stage's channels with subscribers.
// The server takes time proportional to the number of its channels.
func (p *PubSub) SubscribedKeys(ctx context.Context, stage string) (keys []string, err error) {
	names := NewFeedChannels(stage)
	for _, prefix := range []string{names.User, names.Cell} {
		channels, err := p.client.PubSubChannels(ctx, escapeGlob(prefix)+"*").Result()
		if err != nil {
			return nil, told(err)
		}
		for _, channel := range channels {
			keys = append(keys, strings.TrimPrefix(channel, prefix))
		}
	}
	return keys, nil
}

// Subscription is one connection in subscriber mode. One goroutine may call Receive while
// another calls the other methods. Close it after any error but a denial.
type Subscription struct {
	conn *redis.PubSub
	// noDial is a cancelled context. go-redis ignores cancellation on an open connection, but
	// cannot dial with it. Otherwise it would resubscribe to all channels at once after an error.
	noDial context.Context
}

// Connect opens a connection for subscriptions.
func (p *PubSub) Connect(ctx context.Context) (*Subscription, error) {
	noDial, cancel := context.WithCancel(context.Background())
	cancel()
	s := &Subscription{conn: p.client.Subscribe(ctx), noDial: noDial}
	if err := s.conn.Ping(ctx); err != nil {
		s.Close()
		return nil, told(err)
	}
	return s, nil
}

// Change subscribes to some channels and unsubscribes from others. It waits for no reply.
func (s *Subscription) Change(subscribe, unsubscribe []string) (err error) {
	if len(subscribe) > 0 {
		err = s.conn.Subscribe(s.noDial, subscribe...)
	}
	if err == nil && len(unsubscribe) > 0 {
		err = s.conn.Unsubscribe(s.noDial, unsubscribe...)
	}
	return told(err)
}

// Ping requests a reply, which keeps Receive from timing out on an idle connection.
func (s *Subscription) Ping() error { return told(s.conn.Ping(s.noDial)) }

// Receive reports confirmed subscriptions and messages until the connection fails or is
// silent for timeout.
func (s *Subscription) Receive(timeout time.Duration, confirmed func(channel string), message func(channel, payload string)) error {
	for {
		reply, err := s.conn.ReceiveTimeout(s.noDial, timeout)
		if err != nil {
			return told(err)
		}
		switch reply := reply.(type) {
		case *redis.Message:
			message(reply.Channel, reply.Payload)
		case *redis.Subscription:
			if reply.Kind == "subscribe" {
				confirmed(reply.Channel)
			}
		}
	}
}

// Close closes the connection, which ends Receive.
func (s *Subscription) Close() { _ = s.conn.Close() }
