// Package discovery keeps the location feed's ring in etcd. It uses these keys:
//
//	/kith/<stage>/config/pub_sub_ring   the ring, as JSON
//	/kith/<stage>/feed/nodes/<name>     a node's Report, under a lease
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
	"google.golang.org/grpc/backoff"
)

// requestTimeout limits each operation on etcd.
const requestTimeout = 5 * time.Second

// Etcd is a client for the keys of one stage. It is safe for concurrent use.
type Etcd struct {
	config clientv3.Config
	stage  string
	cancel context.CancelFunc

	mu     sync.Mutex
	client *clientv3.Client // nil before the first request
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
	c.Logger, c.DialTimeout = zap.NewNop(), requestTimeout
	c.DialKeepAliveTime, c.DialKeepAliveTimeout = 10*time.Second, requestTimeout
	// gRPC's default backoff would keep a node on an old ring for two minutes after an outage.
	c.DialOptions = []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
		MinConnectTimeout: requestTimeout,
	}), grpc.WithChainUnaryInterceptor(detectStaleLogin)}
	e := &Etcd{config: c, stage: stage}
	e.config.Context, e.cancel = context.WithCancel(ctx)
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
func (e *Etcd) connect() (_ *clientv3.Client, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.client == nil {
		e.client, err = clientv3.New(e.config)
	}
	return e.client, err
}

// errStaleLogin means that only a new client can log in. The client sends its old token even
// with a login. etcd 3.4.23 refuses that after a restart, and the client then retries forever.
var errStaleLogin = errors.New("the login has expired")

func detectStaleLogin(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	err := invoke(ctx, method, request, reply, conn, options...)
	if method == "/etcdserverpb.Auth/Authenticate" && errors.Is(rpctypes.Error(err), rpctypes.ErrInvalidAuthToken) {
		return errStaleLogin
	}
	return err
}

// discard closes a client, which ends its watches and lease renewals.
func (e *Etcd) discard(client *clientv3.Client) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.client == client {
		e.client = nil
		_ = client.Close()
	}
}

// do runs requests within requestTimeout.
func (e *Etcd) do(ctx context.Context, requests func(context.Context, *clientv3.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client, err := e.connect()
	if err == nil {
		if err = requests(ctx, client); errors.Is(err, errStaleLogin) {
			e.discard(client)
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
