package scenarios

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// person is one device of a user, with what it has seen.
type person struct {
	*kith.Client
	tw   *town
	t    *testing.T
	user presence.PublicID
	hang context.CancelFunc
	over chan error

	mu    sync.Mutex
	seen  []string // "near bob", "gone bob away", "requested bob"…
	ended []error  // of connections
}

func (tw *town) person(user, device string) *person {
	tw.t.Helper()
	p := &person{t: tw.t, user: presence.PublicID(user), tw: tw, over: make(chan error, 1)}
	note := func(format string, args ...any) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.seen = append(p.seen, fmt.Sprintf(format, args...))
	}
	connected := make(chan struct{}, 1)
	p.Client = kith.New(kith.Options{
		URL: socketURL(tw.url), HTTP: tw.http, Device: device, Now: tw.now.now, NoStills: true,
		Token: func(context.Context) (string, error) { return tw.token(user), nil },
		OnConnected: func(kith.Connected) {
			select {
			case connected <- struct{}{}:
			default:
			}
		},
		OnFriends: func(m kith.Friends) {
			for _, n := range m.Near {
				if n.Entered {
					note("near %s", n.User)
				}
			}
			for _, g := range m.Gone {
				note("gone %s %s", g.User, g.Reason)
			}
		},
		OnNotice: func(n kith.Notice) {
			note("%s %s", n.Op, n.User)
		},
		OnPlace: func(e kith.PlaceEvent) {
			note("%s %s %s", e.Event, e.User, e.Name)
		},
		OnSOS: func(s kith.SOS) {
			note("sos %s %t", s.User, s.On)
		},
		OnStrangers: func(m kith.Strangers) {
			if m.Next != 0 {
				note("strangers")
			}
		},
		OnClosed: func(err error) {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.ended = append(p.ended, err)
		},
	})
	ctx, cancel := context.WithCancel(context.Background())
	p.hang = cancel
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.over <- p.Run(ctx)
	}()
	tw.t.Cleanup(func() {
		cancel()
		<-done
	})
	select {
	case <-connected:
	case <-time.After(patience):
		tw.t.Fatalf("%s cannot connect: %v", user, p.disconnects())
	}
	return p
}

// leave closes the connection and waits until it is closed.
func (p *person) leave() {
	p.hang()
	p.over <- <-p.over
}

// still has people say that they have not moved, and waits until the node knows.
func (tw *town) still(all ...*person) {
	tw.t.Helper()
	for _, p := range all {
		since := presence.Millis(tw.now.now().UnixMilli())
		p.Still()
		eventually(tw.t, func() bool {
			var is []struct {
				LastSeen presence.Millis `json:"last_seen"`
			}
			_, body := tw.operator(http.MethodPost, "/v1/presence", map[string]any{"users": []presence.PublicID{p.user}})
			return json.Unmarshal([]byte(body), &is) == nil && len(is) == 1 && is[0].LastSeen >= since
		})
	}
}

// at sends a position, metres north of a place in Berlin, and waits for its ack.
func (p *person) at(metres float64) {
	p.t.Helper()
	_, err := p.Fix(kith.Fix{Lat: latNorth(metres), Lng: 13.4, TS: p.tw.now.now().UnixMilli()})
	require.NoError(p.t, err)
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
	defer cancel()
	require.NoError(p.t, p.Flush(ctx))
}

// sees waits until this happened, and forgets it and all before.
func (p *person) sees(what string) {
	p.t.Helper()
	eventually(p.t, func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		for i, s := range p.seen {
			if s == what {
				p.seen = p.seen[i+1:]
				return true
			}
		}
		return false
	}, "%s; has seen %v", what, p.has())
}

// has is what happened since it was last asked for.
func (p *person) has() []string {
	if p.tw.network != nil {
		synctest.Wait()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]string{}, p.seen...)
}

// seesAt waits until user is in the view, about so many metres away.
func (p *person) seesAt(user string, metres float64) kith.Friend {
	p.t.Helper()
	var f kith.Friend
	eventually(p.t, func() bool {
		var ok bool
		f, ok = p.View()[user]
		return ok && f.DistanceM > metres-2 && f.DistanceM < metres+2
	})
	return f
}

func socketURL(url string) string { return "ws" + strings.TrimPrefix(url, "http") + "/v1/ws" }

// disconnects returns why the person's connections have ended.
func (p *person) disconnects() []error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.ended)
}
