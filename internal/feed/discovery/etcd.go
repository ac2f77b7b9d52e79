// Package discovery keeps the location feed's ring in etcd. It uses these keys:
//
//	/kith/<stage>/config/pub_sub_ring   the ring, as JSON
//	/kith/<stage>/feed/nodes/<name>     a node's Report, under a lease
//
// Nodes report what they can reach, and any node that sees a majority writes a takeover with a compare-and-swap.
// That node needs 3 s of uninterrupted contact with etcd, or the first node to return from an outage would be a
// majority of one.
//
// One etcd member is used at a time. The etcd client would spread requests over all members, including a frozen
// one, and no node would ever have 3 s of contact. The ring is also read every second, because a watch on a faulty
// member stays silent.
package discovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	// requestTimeout limits each operation on etcd.
	requestTimeout = 5 * time.Second
	// memberTimeout is how long a member gets before the next one is tried. It is short enough
	// to renew a report's lease elsewhere in time, and grows with each round over the members.
	memberTimeout = time.Second
)

// Etcd is a client for the keys of one stage. It is safe for concurrent use.
//
// It uses one member until a request fails there, and then moves its requests, watches and
// lease renewals to the next. The etcd client's own round robin would keep sending to a
// member that is frozen or has no leader.
type Etcd struct {
	// Timeout limits each operation, including its attempts on other members. Set it before the first one.
	Timeout time.Duration

	config clientv3.Config
	stage  string
	cancel context.CancelFunc

	mu     sync.Mutex
	client *clientv3.Client // nil before the first request, and after a failure
	member int              // index of the endpoint in use
}

// CheckEndpoints validates the URLs of etcd members. Errors do not repeat them.
func CheckEndpoints(endpoints []string) error {
	_, err := parseEndpoints(endpoints)
	return err
}

func parseEndpoints(endpoints []string) (c clientv3.Config, err error) {
	for i, endpoint := range endpoints {
		u, err := url.Parse(endpoint)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
			return c, fmt.Errorf("entry %d is not of the form http[s]://[USER:PASSWORD@]HOST[:PORT]", i+1)
		}
		if i > 0 && !strings.HasPrefix(c.Endpoints[0], u.Scheme+":") { // the client applies the first scheme to all
			return c, errors.New("http and https endpoints cannot be mixed")
		}
		if u.User != nil && c.Username == "" {
			c.Username = u.User.Username()
			c.Password, _ = u.User.Password()
		}
		if u.Port() == "" {
			u.Host = net.JoinHostPort(u.Hostname(), "2379")
		}
		c.Endpoints = append(c.Endpoints, u.Scheme+"://"+u.Host)
	}
	return c, nil
}

// Open returns a client without connecting. Cancelling ctx aborts a login in progress.
func Open(ctx context.Context, endpoints []string, stage string) (*Etcd, error) {
	c, err := parseEndpoints(endpoints)
	if err != nil {
		return nil, err
	}
	c.Logger = zap.NewNop()
	c.MaxUnaryRetries = 3 // enough to renew a login; do handles the rest
	c.DialOptions = []grpc.DialOption{grpc.WithChainUnaryInterceptor(failFast)}
	e := &Etcd{Timeout: requestTimeout, config: c, stage: stage}
	e.config.Context, e.cancel = context.WithCancel(clientv3.WithRequireLeader(ctx))
	return e, nil
}

// Close closes the connections. No other call may be running or follow.
func (e *Etcd) Close() {
	e.cancel()
	if e.client != nil {
		_ = e.client.Close()
	}
}

// connect creates the client on first use, because with a password that needs a running etcd.
func (e *Etcd) connect(timeout time.Duration) (_ *clientv3.Client, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.client == nil {
		c := e.config
		c.Endpoints, c.DialTimeout = []string{c.Endpoints[e.member]}, timeout
		if e.client, err = clientv3.New(c); err != nil {
			e.member = (e.member + 1) % len(e.config.Endpoints)
		}
	}
	return e.client, err
}

// errStaleLogin means that only a new client can log in. The client sends its old token even
// with a login. etcd 3.4.23 refuses that after a restart, and the client then retries forever.
var errStaleLogin = errors.New("the login has expired")

// failFast reports a refused connection and a stale login instead of waiting for them to pass.
func failFast(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	err := invoke(ctx, method, request, reply, conn, append(options, grpc.WaitForReady(false))...)
	if method == "/etcdserverpb.Auth/Authenticate" && errors.Is(rpctypes.Error(err), rpctypes.ErrInvalidAuthToken) {
		return errStaleLogin
	}
	return err
}

// discard closes a client, which ends its watches and lease renewals, and selects the next member.
func (e *Etcd) discard(client *clientv3.Client) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.client == client {
		e.client, e.member = nil, (e.member+1)%len(e.config.Endpoints)
		_ = client.Close()
	}
}

// isFinal reports whether every member would give the same result.
func isFinal(err error) bool {
	var refusal rpctypes.EtcdError
	return err == nil || errors.As(err, &refusal) && refusal.Code() != codes.Unavailable
}

// try runs requests on the current member, and leaves a member that fails.
func (e *Etcd) try(ctx context.Context, timeout time.Duration, requests func(context.Context, *clientv3.Client) error) error {
	client, err := e.connect(timeout)
	if err != nil {
		return err
	}
	attempt, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), timeout)
	defer cancel()
	if err = requests(attempt, client); !isFinal(err) && !errors.Is(ctx.Err(), context.Canceled) {
		e.discard(client)
	}
	return err
}

// do runs requests on a member that has a leader, within e.Timeout. It may repeat them.
func (e *Etcd) do(ctx context.Context, requests func(context.Context, *clientv3.Client) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, e.Timeout)
	defer cancel()
	members := len(e.config.Endpoints)
	for attempt := 0; ; attempt++ {
		timeout := requestTimeout
		if members > 1 {
			timeout = min(timeout, memberTimeout*time.Duration(1+attempt/members))
		}
		if err = e.try(ctx, timeout, requests); isFinal(err) {
			break
		}
		if (attempt+1)%members == 0 {
			task.Pause(ctx, retryInterval)
		}
		if ctx.Err() != nil {
			break
		}
	}
	switch endpoints := strings.Join(e.config.Endpoints, ", "); {
	case err == nil:
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("etcd at %s does not respond; check its address, certificate and quorum", endpoints)
	default:
		return fmt.Errorf("etcd at %s: %w", endpoints, err)
	}
}
