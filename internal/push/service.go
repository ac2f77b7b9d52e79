package push

import (
	"context"
	"crypto/ecdh"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/internal/work/dbclock"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/internal/work/throttle"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxEndpoint = 2048 // bytes
	authLength  = 16   // bytes; RFC 8291, section 3.2
)

// errNoService refuses an endpoint under .invalid, which never resolves (RFC 6761, 6.4). Edge on
// Android issues such endpoints.
var errNoService = fmt.Errorf("%w: this browser has no working push service; turn notifications on in another browser", ports.ErrPushEndpoint)

// Config configures a Service.
type Config struct {
	PrivateKey string // Web Push is off unless PublicKey accepts it
	Contact    string // a mailto: or https: URL; unless it is Reachable, PublicURL or the project's URL is used
	PublicURL  string
	Private    bool   // allows endpoints with private addresses, and http
	NtfyServer string // the origin of an ntfy server that is allowed the same without Private
	NtfyDaily  int    // messages a day to ntfy.sh after which only SOS messages are sent; 0 = no limit
	Now        func() time.Time
	Log        *slog.Logger
	// Transport carries all requests in place of the network; nil = the network.
	Transport http.RoundTripper
}

// Store is the part of the store that a Service needs.
type Store interface {
	store.Push
	store.PushClaims
	store.PushTests
	ActiveSOS(ctx context.Context, viewer presence.UserID, now presence.Millis) ([]model.Alert, error)
	User(ctx context.Context, public presence.PublicID) (store.User, error)
	HasNtfyTopics(ctx context.Context) (bool, error)
	PushSubscriptions(ctx context.Context, user presence.UserID) ([]notify.ListedSubscription, error)
	RecordPushResponses(ctx context.Context, responses []notify.Response, now presence.Millis) (deferred []string, err error)
	PushAllowance(ctx context.Context, service string) (notify.Allowance, error)
	ChangePushAllowance(ctx context.Context, service string, now presence.Millis, change func(*notify.Allowance)) error
}

// Service implements ports.Push and ports.Notifications, and owns the senders.
type Service struct {
	cfg       Config
	store     Store
	publicKey string // "" = Web Push is off
	results   *prometheus.CounterVec
	warnings  throttle.Lines[string]
	clock     *dbclock.Clock
	active    context.Context // done once there is a key or a topic
	activate  func()
	stop      func()

	dailyReached atomic.Bool // see Config.NtfyDaily
}

// Start starts sending, or waits for a topic if there is no key.
func Start(db Store, cfg Config) *Service {
	s := &Service{cfg: cfg, store: db, clock: dbclock.New(db, cfg.Now), publicKey: PublicKey(cfg.PrivateKey), results: newResults()}
	if s.active, s.activate = context.WithCancel(context.Background()); s.publicKey != "" {
		s.activate()
	}
	stopWatching, stopSending := task.Start(context.Background(), s.watchTopics), s.WhenActive(func() func() {
		sos, ordinary := newSender(s, sosQueue), newSender(s, ordinaryQueue)
		return task.Start(context.Background(), sos.run, ordinary.run, sos.expire, ordinary.expire, s.readDaily)
	})
	s.stop = func() {
		stopWatching()
		stopSending()
	}
	return s
}

// Close cancels running requests. Their messages remain queued.
func (s *Service) Close() { s.stop() }

// Port returns nil if Web Push is off.
func (s *Service) Port() ports.Push {
	if s.publicKey == "" {
		return nil
	}
	return s
}

// PublicKey implements ports.Push.
func (s *Service) PublicKey() string { return s.publicKey }

// Subscribe implements ports.Push.
func (s *Service) Subscribe(ctx context.Context, user presence.UserID, sub model.PushSubscription) (string, error) {
	host, err := checkEndpoint(sub.Endpoint, s.cfg.Private)
	if err != nil {
		return "", err
	}
	point, auth := decode(sub.P256DH), decode(sub.Auth)
	if _, err := ecdh.P256().NewPublicKey(point); err != nil {
		return "", fmt.Errorf("%w: p256dh is not an uncompressed P-256 point in base64url", ports.ErrPushKeys)
	}
	if len(auth) != authLength {
		return "", fmt.Errorf("%w: auth is not %d bytes in base64url", ports.ErrPushKeys, authLength)
	}
	sub.P256DH, sub.Auth = encode(point), encode(auth)
	sum := sha256.Sum256([]byte(sub.Endpoint)) // web/src/push.js derives the same id
	stored := store.PushSubscription{PushSubscription: sub, ID: hex.EncodeToString(sum[:16]), User: user, Service: host}
	if err := s.store.AddPushSubscription(ctx, stored, s.now()); err != nil {
		return "", account.GatewayError(err)
	}
	return stored.ID, nil
}

// Unsubscribe implements ports.Notifications.
func (s *Service) Unsubscribe(ctx context.Context, user presence.UserID, id string) error {
	return account.GatewayError(s.store.DeletePushSubscription(ctx, user, id))
}

// Subscriptions lists a user's browsers and topics.
func (s *Service) Subscriptions(ctx context.Context, user presence.UserID) ([]notify.ListedSubscription, error) {
	all, err := s.store.PushSubscriptions(ctx, user)
	return all, account.GatewayError(err)
}

// SendTest implements ports.Notifications.
func (s *Service) SendTest(ctx context.Context, user presence.UserID) error {
	return account.GatewayError(s.store.QueuePushTest(ctx, user, s.now()))
}

// checkEndpoint returns the host of an acceptable endpoint. The HTTP client checks the
// addresses to which a name resolves.
func checkEndpoint(endpoint string, private bool) (host string, err error) {
	if len(endpoint) > maxEndpoint {
		return "", fmt.Errorf("%w: it is longer than %d bytes", ports.ErrPushEndpoint, maxEndpoint)
	}
	if err := webhook.CheckURL(endpoint, private); err != nil {
		return "", fmt.Errorf("%w: it %w", ports.ErrPushEndpoint, err)
	}
	u, _ := url.Parse(endpoint) // CheckURL has parsed it
	if strings.HasSuffix(strings.TrimSuffix(strings.ToLower(u.Hostname()), "."), ".invalid") {
		return "", errNoService
	}
	return strings.ToLower(u.Host), nil
}

// warn logs each message at most once per second.
func (s *Service) warn(message string, args ...any) {
	if skipped, ok := s.warnings.Allow(message, time.Now()); ok {
		s.cfg.Log.Warn(message, append(args, "skipped", skipped)...)
	}
}
