//go:build faults

package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// privacyChanges are the changes after which a viewer must receive no more positions.
var privacyChanges = []string{"block", "hide", "unfriend", "revoke"}

// couple is two friends in range. The subject is about to stop sharing with the viewer.
type couple struct {
	*Cluster
	change          string // one of privacyChanges
	via             *Node  // receives the change
	subject, viewer *client
	browser         struct{ Device, Key string } // of the viewer, to be revoked
	fixes           int
}

// client is a device that is connected to one node, without the load balancer.
type client struct {
	*kith.Client
	user, token string
	node        *Node
	newest      atomic.Int64  // time of the newest position received
	ended       chan struct{} // closed when the server has refused the client for good
}

// newCouple returns when the viewer, whose home is at, sees the subject. Blocking and hiding
// need the subject's socket, so for those the subject's home is via; otherwise it is at too.
func newCouple(t *testing.T, c *Cluster, name, change string, via, at *Node) *couple {
	p := &couple{Cluster: c, change: change, via: via}
	subject, viewer := name+"-"+change+"-subject", name+"-"+change+"-viewer"
	for _, path := range []string{subject, viewer, subject + "/friends/" + viewer} {
		eventually(t, patience, func() error { return p.operate(t.Context(), http.MethodPut, path, nil, nil) })
	}
	if change == "revoke" { // only a browser's key opens a socket
		var link struct{ URL string }
		require.NoError(t, p.operate(t.Context(), http.MethodPost, viewer+"/invites", struct{}{}, &link))
		_, invite, _ := strings.Cut(link.URL, "#signin=")
		require.NoError(t, call(t.Context(), http.MethodPost, c.URL+"/v1/signin/redeem", "", map[string]string{"invite": invite}, &p.browser))
	}
	home := at
	if change == "block" || change == "hide" {
		home = via
	}
	p.subject, p.viewer = c.connect(t, home, subject, ""), c.connect(t, at, viewer, p.browser.Key)
	_, err := p.viewer.Fix(kith.Fix{Lat: -30, Lng: 20})
	require.NoError(t, err)
	require.NoError(t, p.move(t.Context()))
	eventually(t, patience, func() error {
		if _, seen := p.viewer.View()[subject]; !seen {
			return fmt.Errorf("%s does not see %s", viewer, subject)
		}
		return nil
	})
	homes := c.homes(t, subject, viewer)
	require.Equal(t, map[string]string{subject: home.Name, viewer: at.Name}, homes)
	return p
}

// connect runs a client until the test ends. Without a key it uses a user token.
func (c *Cluster) connect(t *testing.T, n *Node, user, key string) *client {
	d := &client{user: user, token: key, node: n, ended: make(chan struct{})}
	if key == "" {
		var err error
		d.token, err = c.Token(user)
		require.NoError(t, err)
	}
	d.Client = kith.New(kith.Options{
		URL: "ws://" + n.Public + "/v1/ws", Device: "phone",
		Token: func(context.Context) (string, error) { return d.token, nil },
		OnFriends: func(m kith.Friends) {
			for _, f := range m.Near {
				d.newest.Store(max(d.newest.Load(), f.TS))
			}
		},
	})
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		defer close(d.ended)
		_ = d.Run(t.Context())
	})
	return d
}

// homes returns the name of each user's home node.
func (c *Cluster) homes(t *testing.T, users ...string) map[string]string {
	var states []struct{ User, Node string }
	eventually(t, patience, func() error {
		return call(t.Context(), http.MethodPost, c.URL+"/v1/presence", c.APIKey, map[string]any{"users": users}, &states)
	})
	homes := map[string]string{}
	for _, s := range states {
		homes[s.User], _, _ = strings.Cut(s.Node, "#") // NAME#EPOCH
	}
	return homes
}

func (p *couple) operate(ctx context.Context, method, path string, in, out any) error {
	return call(ctx, method, "http://"+p.via.Public+"/v1/users/"+path, p.APIKey, in, out)
}

// move sends a new position of the subject and waits until it is acknowledged.
func (p *couple) move(ctx context.Context) error {
	p.fixes++
	if _, err := p.subject.Fix(kith.Fix{Lat: -30, Lng: 20 + 0.0001*float64(p.fixes)}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return p.subject.Flush(ctx)
}

// withdraw requests the change once.
func (p *couple) withdraw(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, httpClient.Timeout)
	defer cancel()
	switch p.change {
	case "block":
		return p.subject.Friend(ctx, "block", p.viewer.user)
	case "hide":
		return p.subject.Share(ctx, "", "none", 0)
	case "unfriend":
		return p.operate(ctx, http.MethodDelete, p.subject.user+"/friends/"+p.viewer.user, nil, nil)
	default:
		return p.operate(ctx, http.MethodDelete, p.viewer.user+"/devices/"+url.PathEscape(p.browser.Device), nil, nil)
	}
}

// checkWithdrawn checks that the viewer receives no further position and loses the subject.
// A subject who hides seems to go offline, and so stays in the view for the offline grace.
func (p *couple) checkWithdrawn(ctx context.Context) error {
	time.Sleep(5 * time.Second) // one second is promised
	before := p.viewer.newest.Load()
	err := p.move(ctx)
	if err == nil {
		time.Sleep(time.Second)
		err = retry(ctx, time.Minute, func() error { return p.checkUnseen(ctx) })
	}
	if p.viewer.newest.Load() > before {
		err = errors.New("the viewer received a new position")
	}
	if err != nil {
		return fmt.Errorf("%s through %s, viewer on %s: %w", p.change, p.via.Name, p.viewer.node.Name, err)
	}
	return nil
}

func (p *couple) checkUnseen(ctx context.Context) error {
	var view struct{ Near []kith.Friend }
	err := call(ctx, http.MethodGet, "http://"+p.viewer.node.Public+"/v1/nearby", p.viewer.token, nil, &view)
	if p.change == "revoke" {
		if !hasStatus(err, http.StatusUnauthorized) {
			return errors.Join(errors.New("the key is not refused"), err)
		}
		select {
		case <-p.viewer.ended:
			return nil
		default:
			return errors.New("the key's socket is still open")
		}
	}
	if len(view.Near) > 0 || len(p.viewer.View()) > 0 {
		return errors.New("the subject is still in the view")
	}
	return err
}

// checkWithdrawn checks all couples at the same time.
func checkWithdrawn(ctx context.Context, couples []*couple) error {
	errs := make([]error, len(couples))
	var checking sync.WaitGroup
	for i, p := range couples {
		checking.Go(func() { errs[i] = p.checkWithdrawn(ctx) })
	}
	checking.Wait()
	return errors.Join(errs...)
}

// retry calls f until it succeeds or the time is over. Unlike eventually, it may run on any goroutine.
func retry(ctx context.Context, within time.Duration, f func() error) error {
	for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		if err := f(); err == nil || ctx.Err() != nil || time.Since(began) > within {
			return err
		}
	}
}

func hasStatus(err error, status int) bool {
	return err != nil && strings.Contains(err.Error(), fmt.Sprintf(": %d %s:", status, http.StatusText(status)))
}
