package kith

import (
	"context"
	"errors"
	"iter"
	"maps"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/domain/rest"
)

// Options says how a Client connects. URL and Token are needed.
type Options struct {
	URL    string                                    // ws://HOST:PORT/v1/ws; v1/ws is added to a path that is empty or ends with /
	Token  func(ctx context.Context) (string, error) // called for each connection, and before a token ends; see TokenRefused
	Guest  *Guest                                    // comes into a room without an account; then Token may be nil
	Device string                                    // 1 to 64 characters; "" = a random name. Of two Clients of one user with the same the older is closed
	Radius float64                                   // metres; 0 = the server's default
	Buffer int                                       // fixes kept without an acknowledgement; 0 = 10 000
	PerS   float64                                   // frames with fixes sent a second, for long; 0 = 4, below the server's default. More fixes share a frame
	HTTP   *http.Client                              // for the handshake and HTTP calls; nil = the default one
	Now    func() time.Time                          // the device's clock; nil = time.Now

	// AckDelay lets the server delay an acknowledgement for up to this long (at most 30 s), which
	// saves it work and delays no position; 0 = 1 s, negative = no delay. Flush cancels the first
	// second of it.
	AckDelay time.Duration

	// Ping is the silence to ask for before the server pings; 0 = as long as the server allows.
	// With a shorter one, both sides notice a dead connection sooner.
	Ping time.Duration

	// NoStills: the program itself says that the device has not moved. Otherwise, once
	// there was a Fix, the Client does so as rarely as keeps the user visible, until an
	// hour after the last Fix or Still of the program.
	NoStills bool

	// The handlers are called from one goroutine, in the order of the frames;
	// each may be nil. They must not wait long: nothing is read meanwhile.
	OnConnected func(Connected)
	OnFriends   func(Friends)
	OnFar       func(Far)   // see WatchFar
	OnSelf      func(*Self) // the own position, after each connect and on change; nil = the server has none
	OnPlace     func(PlaceEvent)
	OnSOS       func(SOS)              // see ActiveSOS
	OnSOSSeen   func(friends []string) // those who have seen this user's SOS; after OnSOS
	OnOffers    func()                 // the offers of Places have changed
	OnMe        func(Me)
	OnStrangers func(Strangers)
	OnRoom      func(RoomEvent)
	OnAck       func(Ack)
	OnNotice    func(Notice)
	OnError     func(*ServerError)
	OnClosed    func(err error) // each time that a connection ended or none came about

	// OnChoice reports each change of Choices. Its calls are made one at a time and in order, but
	// also by the method that caused the change, so they can overlap those of the other handlers.
	OnChoice func(Choice)

	// OnAllowed gets what the user allows others to see, after each connect and on change. It gets nil
	// when the connection ends. Without this handler, the client does not ask the server.
	OnAllowed func(*Allowed)
}

// Stats counts what a Client has done.
type Stats struct {
	Connections uint64
	Acked       uint64 // fixes
	Refused     uint64 // fixes
	Dropped     uint64 // fixes that found no room
	Pending     int    // fixes without an acknowledgement
}

// Client is one device of one user. Its methods may be called at any time, also
// without a connection.
type Client struct {
	opt    Options
	pauses pauses
	pace   *rate.Limiter // of frames with fixes

	running     chan struct{} // full during Run, which owns the next field
	abandonedAt time.Time     // of the last connection whose connect got no answer

	mu        sync.Mutex
	pending   pending
	view      map[string]Friend
	strangers map[string]Stranger
	share     Share // with everyone, as the server said last
	seq       uint64
	ahead     int64       // ms that the server's clock is ahead of the device's, as it was found at connects
	reading   reading     // of the last fix that left no doubt
	measured  bool        // ahead holds: it was found on the current connection
	heard     int64       // when its last frame came, unix ms by the device
	silent    bool        // it has had a gap in which the device slept, or its clock was set forward
	mark      clockMark   // the last look at the device's clock
	undated   []clockMark // when the last of the pending fixes were passed in; only while not measured
	ends      []int64     // of shares, as the server gave them; at most mostEnds
	still     bool        // to be sent
	remind    bool        // a still is to be sent if the session does not know the position
	reminded  bool        // this connection has sent a still with the position
	delivered bool        // this connection has carried the newest fix
	saidAt    time.Time   // of the last Fix or Still
	sureAt    int64       // when the program last knew the position, unix ms by the device
	idleSince int64       // since when Run has not run and the program has not reported, likewise; 0 = neither
	lapsed    bool        // that has lasted longer than longestIdle, and there has been no report since
	toldAt    int64       // when the session last learnt the position, unix ms by the device
	session   uint64      // of the connection, or of the last one
	toldIn    uint64      // the session that knows where the device is; 0 = none
	stale     int64       // ms; an older fix tells the server nothing of that
	token     string
	subject   string // of the first token
	ownToken  string // the first token, or that of the last connection
	user      string // whose fixes are pending; "" until the first connection
	connected bool
	stats     Stats
	rooms     map[string]*Room
	calls     map[string]func(answer) // commands that wait for their answer
	callID    uint64
	commands  []queued

	hurry        bool // Flush waits, so a pong is to follow the pending fixes
	reported     bool // this connection has sent fixes
	mayBeDelayed bool // it has since sent a single fix, and no such pong after it

	outbox    outbox
	fallback  fallback
	instance  string // starts the keys of choices; "" until the first
	choices   uint64 // the number of the last
	signedOut bool
	stop      context.CancelFunc      // ends Run; nil if it is not running
	drop      context.CancelCauseFunc // ends the connection

	far        map[string]FarFriend
	watchesFar bool
	allowed    *Allowed

	background      bool
	helloBackground bool      // what the last connect said of it
	fixedAt         time.Time // of the last Fix that was not left out
	filter          rest.Filter

	sos map[string]SOS // the active calls, by user

	leftStrangers atomic.Bool // LeaveStrangers was called after the last opt-in

	wake    chan struct{} // there is something to send
	changed chan struct{} // closed and replaced whenever pending or the outbox may have become empty
}

// Limits of what a Client keeps and sends.
const (
	defaultBuffer = 10_000
	defaultPerS   = 4
	frameBurst    = 20
	mostCommands  = 64

	defaultAckDelay = time.Second
)

// New returns a Client; Run makes it work.
func New(opt Options) *Client {
	if opt.Buffer <= 0 {
		opt.Buffer = defaultBuffer
	}
	if opt.AckDelay == 0 {
		opt.AckDelay = defaultAckDelay
	}
	if opt.PerS <= 0 {
		opt.PerS = defaultPerS
	}
	if opt.Device == "" {
		opt.Device = "go-" + strconv.FormatUint(uint64(rand.Uint32()), 36)
	}
	if opt.Now == nil {
		opt.Now = time.Now
	}
	if u, err := url.Parse(opt.URL); err == nil && (u.Path == "" || strings.HasSuffix(u.Path, "/")) {
		opt.URL = u.JoinPath("v1/ws").String()
	}
	if opt.Guest != nil {
		opt.Token = func(context.Context) (string, error) { return "", nil } // it comes with connected
	}
	return &Client{
		opt:     opt,
		pace:    rate.NewLimiter(rate.Limit(opt.PerS), frameBurst),
		pauses:  pauses{rand: rand.Float64},
		pending: pending{most: opt.Buffer},
		view:    map[string]Friend{},
		mark:    clockMark{at: opt.Now().UnixMilli()},
		// Seq rises per device over restarts of the program too.
		seq:     uint64(opt.Now().UnixMilli()),
		rooms:   map[string]*Room{},
		calls:   map[string]func(answer){},
		wake:    make(chan struct{}, 1),
		changed: make(chan struct{}),
		running: make(chan struct{}, 1),
	}
}

// ErrFix says that the latitude or longitude of a fix is NaN or infinite.
var ErrFix = errors.New("kith: the position of the fix is not finite")

// ErrStop ends Run when Options.Token returns it or an error that wraps it, for example after
// the user has signed out.
var ErrStop = errors.New("kith: stopped by the token function")

// ErrUser says that a later token was for another user than the first. The fixes
// that wait are not theirs, so nothing was sent.
var ErrUser = errors.New("kith: the token belongs to another user; create a separate Client for that user")

// Fix queues one position report and returns its Seq. TS is by the device's clock, which is
// corrected if it is wrong, or by a satellite's; 0, or one that is many years off, becomes now. An
// optional measurement that is NaN or infinite is not known, and left out. The Seq is 0 for
// a fix that is not sent; see SetBackground and SignOut.
func (c *Client) Fix(f Fix) (uint64, error) {
	if !finite(f.Lat) || !finite(f.Lng) {
		return 0, ErrFix
	}
	for _, v := range []**float64{&f.Accuracy, &f.Altitude, &f.Speed, &f.Heading, &f.Battery} {
		if *v != nil && !finite(**v) {
			*v = nil
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.signedOut {
		return 0, nil
	}
	now := c.now()
	c.checkClock(now)
	ts := c.date(f.TS, now, c.ahead)
	c.noteReport()
	if c.measured { // otherwise setClock dates it
		f.TS = ts
		c.vouch(ts - c.ahead)
	}
	if c.skips(f, ts-c.ahead) {
		return 0, nil
	}
	c.seq++
	f.Seq = c.seq
	c.pending.add(f)
	if !c.measured {
		c.undated = append(c.undated[max(len(c.undated)+1-len(c.pending.fixes), 0):], c.mark.look(now))
	}
	c.saidAt = time.Now()
	c.fixedAt = c.saidAt
	c.nudge()
	return f.Seq, nil
}

func finite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

// Still says that the device has not moved, as the Client does by itself unless
// Options.NoStills is set. If the server does not know where the device is, it is told the
// newest fix, however old. With NoStills it is not: in another Session than before, send a Fix first.
func (c *Client) Still() {
	c.mu.Lock()
	if !c.signedOut {
		c.still, c.saidAt, c.sureAt = c.connected, time.Now(), c.now()
		c.noteReport()
	}
	c.mu.Unlock()
	c.nudge()
}

// Resend sends again, on the connection that there is, all that is not yet
// acknowledged, as after a doubt whether it went out. The server removes doubles.
func (c *Client) Resend() {
	c.mu.Lock()
	c.pending.rewind()
	c.mu.Unlock()
	c.nudge()
}

// View returns who is near, by user.
func (c *Client) View() map[string]Friend {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.view)
}

// Sharing returns how the user shares with everyone, whichever device has set it; the
// zero Share before the first connection.
func (c *Client) Sharing() Share {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.share
}

// All goes through who is near without a copy. Nothing of the Client may be
// called before it ends: it holds the lock.
func (c *Client) All() iter.Seq[Friend] {
	return func(yield func(Friend) bool) {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, f := range c.view {
			if !yield(f) {
				return
			}
		}
	}
}

// Stats returns what has been counted so far.
func (c *Client) Stats() Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.stats
	s.Dropped, s.Pending = c.pending.dropped, c.pending.len()
	return s
}

// Flush waits until every fix is acknowledged, refused or dropped.
func (c *Client) Flush(ctx context.Context) error {
	for {
		c.mu.Lock()
		left, changed := c.pending.len(), c.changed
		c.hurry = left > 0 && c.opt.AckDelay > 0
		c.mu.Unlock()
		if left == 0 {
			return nil
		}
		c.nudge()
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Run connects, and connects again, until ctx ends (nil), the server closes for good (ClosedError),
// a token is another user's (ErrUser), or SignOut is called (ErrSignedOut). Errors of Options.Token are
// retried, except ErrStop, and one that is no network error before there ever was a token.
// Run may be called again; it then waits for the previous call to return.
func (c *Client) Run(ctx context.Context) (err error) {
	select {
	case c.running <- struct{}{}:
		defer func() { <-c.running }()
	case <-ctx.Done():
		return nil
	}
	ctx, stop := context.WithCancel(ctx)
	defer c.fallback.running.Wait()
	defer stop()
	if c.setStop(ctx, stop) {
		err = c.reconnect(ctx)
	}
	if !c.setStop(ctx, nil) {
		return ErrSignedOut
	}
	return err
}

// setStop notes the start of Run, or with nil its end. It reports false after SignOut.
func (c *Client) setStop(life context.Context, stop context.CancelFunc) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stop, c.fallback.life = stop, life
	c.noteRun(stop != nil)
	c.fallback.end()
	c.startFallback()
	c.wakeWaiters()
	return !c.signedOut
}

func (c *Client) reconnect(ctx context.Context) error {
	refused := context.WithValue(ctx, refusedKey{}, true)
	for asking := ctx; ; {
		began := time.Now()
		worked, err := c.connection(ctx, asking)
		if ctx.Err() != nil {
			return nil
		}
		invoke(c.opt.OnClosed, err)
		what, closed := judge(err)
		switch {
		case errors.Is(err, errToken) && c.givesUp(err), errors.Is(err, ErrUser):
			return err
		case what == never && closed.Code == codeReplaced && time.Since(c.abandonedAt) < 2*dialTimeout:
			c.abandonedAt = time.Time{} // that connect may have arrived after the one that followed it
		case what == never:
			return closed
		case what == newToken && closed.Code == codeExpired && c.opt.Guest == nil:
			asking = refused
		case what == newToken && !c.fresher(refused):
			return closed
		case worked:
			asking = ctx
		}
		pause := c.pauses.next(time.Since(began), what == atOnce, worked)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil
		}
	}
}

// givesUp reports whether an error of Options.Token ends Run.
func (c *Client) givesUp(err error) bool {
	_, network := errors.AsType[net.Error](err)
	return errors.Is(err, ErrStop) || !network && c.token == ""
}

// fresher reports whether a token other than the refused one may be had.
func (c *Client) fresher(ctx context.Context) bool {
	token, err := c.fetchToken(ctx)
	if err != nil {
		return !c.givesUp(err)
	}
	return token != c.token && c.opt.Guest == nil
}

func (c *Client) nudge() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}
