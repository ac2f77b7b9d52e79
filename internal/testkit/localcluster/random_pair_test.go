//go:build faults

package localcluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// giveUpAfter is how long a client waits for a confirmation. It exceeds node.max_pause.
const giveUpAfter = 1500 * time.Millisecond

// choice is something that a subject, or the backend, turns on and off.
type choice struct {
	name  string
	table string        // of the journal
	hides bool          // while it is on, the viewer gets no position
	delay time.Duration // after its confirmation, until that holds
	set   func(ctx context.Context, p *pair, via int, on bool) error
}

var choices = []choice{
	{"hide", "user", true, 0, func(ctx context.Context, p *pair, via int, on bool) error {
		return p.devices[via].Share(ctx, "", map[bool]string{true: "none", false: "exact"}[on], 0)
	}},
	{"block", "blocked", true, 0, func(ctx context.Context, p *pair, via int, on bool) error {
		if on {
			return p.devices[via].Friend(ctx, "block", p.viewer)
		}
		return errors.Join(p.devices[via].Friend(ctx, "unblock", p.viewer), p.befriend(ctx, via))
	}},
	{"unfriend", "friendship", true, time.Second, func(ctx context.Context, p *pair, via int, on bool) error {
		if on {
			return p.call(ctx, via, http.MethodDelete, "/v1/users/"+p.subject+"/friends/"+p.viewer, p.APIKey, nil)
		}
		return p.befriend(ctx, via)
	}},
	{"erase", "friendship", true, time.Second, func(ctx context.Context, p *pair, via int, on bool) error {
		if on {
			return p.ask(ctx, via, http.MethodDelete, "/v1/me", nil)
		}
		return p.befriend(ctx, via) // the devices have signed in again
	}},
	{"sos", "sos", false, 0, func(ctx context.Context, p *pair, via int, on bool) error {
		return p.ask(ctx, via, http.MethodPost, "/v1/me/sos", map[string]bool{"on": on})
	}},
	{"place", "", false, 0, func(_ context.Context, p *pair, _ int, on bool) error {
		p.atWork.Store(on)
		return nil
	}},
}

// command is one attempt to set a choice. confirmed is zero if the client gave up or was refused.
type command struct {
	on              bool
	sent, confirmed time.Time
}

// sighting is the time of a position, in Unix ms, and when the viewer received it.
type sighting struct {
	ts int64
	at time.Time
}

// pair is a subject with a device at each node, and a friend who watches through the load balancer.
type pair struct {
	*Cluster
	*choice
	subject, viewer string
	devices         []*kith.Client
	random          *rand.Rand
	atWork          atomic.Bool
	commands        []command

	mu     sync.Mutex
	shown  []sighting
	sos    []time.Time // when the viewer was told of an active SOS
	ended  []time.Time // when it was told of the end
	closes []string    // of the viewer's connection
}

const workLng = 20.02

func newPair(t *testing.T, c *Cluster, ch *choice, i int, random *rand.Rand) *pair {
	p := &pair{Cluster: c, choice: ch, subject: fmt.Sprint(ch.name, i), viewer: fmt.Sprint("viewer", i), random: random}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	connect := func(user string, o kith.Options, lng func() float64) *kith.Client {
		o.Token = func(context.Context) (string, error) { return c.Token(user) } // an erasure ends the earlier tokens
		client := kith.New(o)
		running.Go(func() {
			for t.Context().Err() == nil { // an erasure ends Run
				_ = client.Run(t.Context())
			}
		})
		running.Go(func() {
			for ok := true; ok; ok = task.Pause(t.Context(), time.Second) {
				_, _ = client.Fix(kith.Fix{Lat: -30, Lng: lng()})
			}
		})
		eventually(t, patience, func() error { return client.SetRadius(t.Context(), 5000) })
		return client
	}
	connect(p.viewer, kith.Options{URL: c.SocketURL(), Device: "phone", OnFriends: p.onFriends, OnSOS: p.onSOS, OnClosed: p.onClosed}, func() float64 { return 20 })
	for k := range c.Nodes { // the first becomes the home
		n := c.Nodes[(k+i/len(choices))%len(c.Nodes)]
		p.devices = append(p.devices, connect(p.subject, kith.Options{URL: "ws://" + n.Public + "/v1/ws", Device: n.Name}, func() float64 {
			return map[bool]float64{true: workLng, false: 20.001}[p.atWork.Load()]
		}))
	}
	eventually(t, patience, func() error { return p.befriend(t.Context(), 0) })
	if ch.name == "place" {
		place := map[string]any{"name": "Work", "lat": -30, "lng": workLng, "radius_m": 200}
		eventually(t, patience, func() error { return p.ask(t.Context(), 0, http.MethodPut, "/v1/me/places/work", place) })
	}
	return p
}

func (p *pair) onFriends(m kith.Friends) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range m.Near {
		p.shown = append(p.shown, sighting{f.TS, time.Now()})
	}
}

func (p *pair) onSOS(m kith.SOS) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if m.On {
		p.sos = append(p.sos, time.Now())
	} else {
		p.ended = append(p.ended, time.Now())
	}
}

func (p *pair) onClosed(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closes = append(p.closes, fmt.Sprint(time.Now().Format(time.StampMilli), " ", err))
}

func (p *pair) call(ctx context.Context, via int, method, path, token string, body any) error {
	return call(ctx, method, "http://"+p.Nodes[via].Public+path, token, body, nil)
}

// ask makes a call as the subject.
func (p *pair) ask(ctx context.Context, via int, method, path string, body any) error {
	token, err := p.Token(p.subject)
	if err != nil {
		return err
	}
	return p.call(ctx, via, method, path, token, body)
}

func (p *pair) befriend(ctx context.Context, via int) error {
	return p.call(ctx, via, http.MethodPut, "/v1/users/"+p.subject+"/friends/"+p.viewer+"?restore=true", p.APIKey, nil)
}

// choose alternates until ctx ends. After a failed attempt, the subject insists on the opposite,
// so that the abandoned command would undo a confirmed one.
func (p *pair) choose(t *testing.T, ctx context.Context) {
	for on := true; ctx.Err() == nil; on = !on {
		if began := time.Now(); p.attempt(t.Context(), on) != nil {
			// The server orders two devices' choices only to within their network delays.
			task.Pause(t.Context(), giveUpAfter-time.Since(began))
			on = !on
			assert.NoError(t, retry(t.Context(), patience, func() error { return p.attempt(t.Context(), on) }), p.subject)
			task.Pause(ctx, 6*time.Second)
		}
		hold := time.Duration(500+p.random.IntN(3000)) * time.Millisecond
		if p.name == "place" || p.name == "sos" && on && p.random.IntN(2) == 0 {
			hold += sosWithin
		}
		task.Pause(ctx, hold)
	}
}

func (p *pair) attempt(ctx context.Context, on bool) error {
	ctx, cancel := context.WithTimeout(ctx, giveUpAfter)
	defer cancel()
	c := command{on: on, sent: time.Now()}
	err := p.set(ctx, p, p.random.IntN(len(p.Nodes)), on)
	if err == nil {
		c.confirmed = time.Now()
	}
	p.commands = append(p.commands, c)
	return err
}
