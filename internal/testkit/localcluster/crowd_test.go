package localcluster

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// orbit is the radius in metres of the circle on which a person moves around their home.
const orbit = 400

// crowd is a population on a cluster. Unlike sim.Sim it has second devices and HTTP-only
// phones, remembers every fix, and receives the webhooks.
type crowd struct {
	*Cluster
	t        *testing.T // the running test: owner, or one of its subtests
	owner    *testing.T
	interval time.Duration // between two fixes of a person
	people   []*person
	byName   map[string]*person
	moving   sync.RWMutex // held exclusively while the crowd rests

	mu          sync.Mutex
	told        map[[2]string]webhookEvent // the latest of each pair
	falseEvents []string                   // about friends who were in range all the time
}

type webhookEvent struct {
	Type string
	Data struct {
		User, Friend string
		N            uint64
	}
}

// person is a user with one device, with two, or with an HTTP-only phone.
type person struct {
	sim.Human
	friends    map[string]*person
	token      string
	devices    []*kith.Client       // none = reports over HTTP
	hangUp     []context.CancelFunc // ends the Run of a device; used by its goroutine
	stationary bool                 // sends one fix, then only "still"
	phase      time.Duration        // of the fixes within the interval
	leave      func()               // disconnects, and stops the fixes
	running    sync.WaitGroup

	online  atomic.Bool
	settled atomic.Bool // online since the crowd last rested, so friends in range have no excuse
	excused atomic.Bool // has left, and may still be shown

	// Written by the person's goroutine, and read while the crowd rests.
	last    kith.Fix
	sent    []historyRow
	pending []kith.Fix // not yet accepted over HTTP
}

func (p *person) left() bool { return !p.online.Load() }

func (p *person) String() string {
	return fmt.Sprintf("%s (%d sockets, stationary %t)", p.Name, len(p.devices), p.stationary)
}

// newCrowd is a crowd in one city, with about 10 friends each.
func newCrowd(t *testing.T, opt Options, users int, interval time.Duration) *crowd {
	city, err := sim.FindCity("Berlin")
	require.NoError(t, err)
	population, err := sim.Make{Seed: 1, Users: users, Friends: 10, SameCity: 1, Town: &city, Scatter: 4500, Prefix: "-"}.Population()
	require.NoError(t, err)
	c := emptyCrowd(t, opt, interval)
	require.NoError(t, c.Import(Pairs(population)))
	c.populate(population.People, func(i int) (int, bool) { return [10]int{1, 2, 1, 0, 1, 1, 2, 1, 1, 1}[i%10], i%7 == 3 })
	return c
}

// emptyCrowd starts a cluster and a receiver for its webhooks.
func emptyCrowd(t *testing.T, opt Options, interval time.Duration) *crowd {
	c := &crowd{t: t, owner: t, interval: interval, byName: map[string]*person{}, told: map[[2]string]webhookEvent{}}
	receiver := httptest.NewUnstartedServer(c)
	if host := opt.Servers.Host; host != "" {
		require.NoError(t, receiver.Listener.Close())
		var err error
		receiver.Listener, err = net.Listen("tcp", host+":0")
		require.NoError(t, err)
	}
	receiver.Start()
	t.Cleanup(receiver.Close)
	opt.Settings += fmt.Sprintf("webhooks: [{url: %q, secret: whsec_a2l0aC10cmllcy13ZWJob29rcy1oZXJl, private: true}]\n", receiver.URL)
	c.Cluster = start(t, opt)
	return c
}

// populate connects people whose friendships are stored, and returns when all views are correct.
func (c *crowd) populate(people []sim.Human, kind func(i int) (sockets int, stationary bool)) {
	c.mu.Lock()
	for i, h := range people {
		p := &person{Human: h, friends: map[string]*person{}, phase: c.interval * time.Duration(i) / time.Duration(len(people))}
		var sockets int
		sockets, p.stationary = kind(i)
		c.add(p, sockets)
	}
	for _, p := range c.people {
		for _, i := range p.Friends {
			p.friends[c.people[i].Name] = c.people[i]
		}
	}
	c.mu.Unlock()
	for _, p := range c.people {
		c.t.Cleanup(p.running.Wait)
		c.arrive(p)
		time.Sleep(7 * time.Millisecond)
	}
	c.rest()
}

func (c *crowd) add(p *person, sockets int) {
	var err error
	p.token, err = c.Token(p.Name)
	require.NoError(c.t, err)
	for d := range sockets {
		p.devices = append(p.devices, kith.New(kith.Options{
			URL: c.SocketURL(), Device: fmt.Sprint("d", d), OnFriends: c.watch(p),
			HTTP:     &http.Client{Transport: address(fmt.Sprintf("198.18.%d.%d", len(c.people)/256, len(c.people)%256))},
			Token:    func(context.Context) (string, error) { return p.token, nil },
			OnClosed: func(error) { p.hangUp[d]() },
		}))
	}
	p.hangUp = make([]context.CancelFunc, sockets)
	c.people, c.byName[p.Name] = append(c.people, p), p
}

// address is a transport that names a person's own IP address, as a proxy before nginx would.
// Otherwise a crowd outside loopback would share one address's connection limit.
type address string

func (a address) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("X-Forwarded-For", string(a))
	return http.DefaultTransport.RoundTrip(r)
}

// arrive connects a person who is offline, and reports a first position.
func (c *crowd) arrive(p *person) {
	p.running.Wait()
	ctx, cancel := context.WithCancel(c.owner.Context())
	p.leave = func() {
		p.settled.Store(false)
		p.online.Store(false)
		cancel()
	}
	p.online.Store(true)
	p.excused.Store(false)
	c.step(p)
	for i := range p.devices {
		p.running.Go(func() { c.connect(ctx, p, i) })
	}
	p.running.Go(func() { c.move(ctx, p) })
}

// retryPause is the time after which a client of the textbook population tries again.
func retryPause() time.Duration { return 200*time.Millisecond + rand.N(1500*time.Millisecond) }

// connect keeps a device connected. It replaces the SDK's backoff with retryPause.
func (c *crowd) connect(ctx context.Context, p *person, device int) {
	for ctx.Err() == nil {
		var once context.Context
		once, p.hangUp[device] = context.WithCancel(ctx)
		if !assert.NoError(c.owner, p.devices[device].Run(once), p.Name) {
			return
		}
		task.Pause(ctx, retryPause())
	}
}

// move reports a position once per interval until ctx ends.
func (c *crowd) move(ctx context.Context, p *person) {
	for due := false; ctx.Err() == nil; {
		c.moving.RLock()
		if due && !p.stationary {
			c.step(p)
		}
		err := c.post(ctx, p)
		c.moving.RUnlock()
		pause := c.interval - time.Duration(time.Now().Add(-p.phase).UnixNano())%c.interval
		if due = true; err != nil {
			retry := retryPause()
			pause, due = min(pause, retry), pause < retry
		}
		task.Pause(ctx, pause)
	}
}

// step reports the person's present position on a circle, travelled at 15 m/s.
func (c *crowd) step(p *person) {
	now := time.Now()
	angle := p.phase.Seconds()*1000 + 15*float64(now.UnixMilli())/1000/orbit
	p.report(c.owner, kith.Fix{
		Lat: p.Lat + orbit*math.Cos(angle)/degree, Lng: p.Lng + orbit*math.Sin(angle)/degree/math.Cos(p.Lat*math.Pi/180),
		Seq: p.last.Seq + 1, TS: now.UnixMilli(),
	})
}

func (p *person) report(t *testing.T, f kith.Fix) {
	p.last = f
	if len(p.devices) == 0 {
		p.pending, p.sent = append(p.pending, f), append(p.sent, historyRow{"http", f})
	}
	for i, d := range p.devices {
		var err error
		f.Seq, err = d.Fix(f)
		assert.NoError(t, err)
		p.sent = append(p.sent, historyRow{fmt.Sprint("d", i), f})
	}
}

func (c *crowd) post(ctx context.Context, p *person) error {
	if len(p.pending) == 0 {
		return nil
	}
	err := call(ctx, http.MethodPost, c.URL+"/v1/fixes", p.token, map[string]any{"device": "http", "fixes": p.pending}, nil)
	if err == nil {
		p.pending = nil
	}
	return err
}

// watch returns a handler that records friends who vanish from a view although in range.
func (c *crowd) watch(p *person) func(kith.Friends) {
	return func(m kith.Friends) {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, g := range m.Gone {
			c.noteEvent(p, g.User, "gone: "+g.Reason)
		}
		if !m.Full {
			return
		}
		for name := range p.friends {
			if !slices.ContainsFunc(m.Near, func(f kith.Friend) bool { return f.User == name }) {
				c.noteEvent(p, name, "absent from a full view")
			}
		}
	}
}

// ServeHTTP receives a webhook.
func (c *crowd) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var e webhookEvent
	if err := json.NewDecoder(r.Body).Decode(&e); err != nil { // the sender was killed
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if pair := [2]string{e.Data.User, e.Data.Friend}; c.byName[e.Data.User] != nil && e.Data.N > c.told[pair].Data.N {
		c.told[pair] = e
		c.noteEvent(c.byName[e.Data.User], e.Data.Friend, "webhook "+e.Type)
	}
}

func (c *crowd) noteEvent(p *person, friend, what string) {
	if f := p.friends[friend]; f != nil && p.settled.Load() && f.settled.Load() && alwaysNear(p, f) {
		c.falseEvents = append(c.falseEvents, fmt.Sprintf("%s %v about %v: %s", time.Now().Format(time.StampMilli), p, f, what))
	}
}

func (c *crowd) takeFalseEvents() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer func() { c.falseEvents = nil }()
	return summary(c.falseEvents)
}

// depart disconnects one person in twenty for good. They must not remain as ghosts.
func (c *crowd) depart() {
	for i := 0; i < len(c.people); i += 20 {
		c.people[i].leave()
	}
}

// unfriend ends a few friendships through one node. The pairs must stop seeing each other.
func (c *crowd) unfriend(at *Node) {
	for _, p := range c.people[:10] {
		for name, f := range p.friends {
			if !alwaysNear(p, f) {
				continue
			}
			c.mu.Lock()
			delete(p.friends, name)
			delete(f.friends, p.Name)
			c.mu.Unlock()
			eventually(c.t, patience, func() error {
				return call(c.t.Context(), http.MethodDelete, "http://"+at.Public+"/v1/users/"+p.Name+"/friends/"+name, c.APIKey, nil, nil)
			})
			break
		}
	}
}
