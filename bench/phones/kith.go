//go:build linux

package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// kithClient is the Go client with its default options.
type kithClient struct {
	*kith.Client
	ctx   context.Context
	phone *phone
}

// dialKith returns when the first fix is acknowledged. The first session also sets up the account.
func dialKith(ctx context.Context, p *phone, background, first bool) client {
	c := &kithClient{ctx: ctx, phone: p}
	connected := make(chan struct{})
	opened := sync.OnceFunc(func() { close(connected) })
	c.Client = kith.New(kith.Options{
		URL: "ws://" + p.addr + "/v1/ws", Device: "phone",
		Token:       func(context.Context) (string, error) { return p.token(), nil },
		OnConnected: func(kith.Connected) { opened() },
		OnClosed:    func(error) { p.crowd.count(func(r *report) { r.Reconnects++ }) },
		OnPlace:     func(kith.PlaceEvent) { p.crowd.count(func(r *report) { r.Places++ }) },
		OnFriends:   c.onFriends(),
	})
	c.setBackground(background)
	go func() { check(c.Run(ctx)) }()
	<-connected
	if first && p.speed() == 0 {
		c.putHome()
	}
	c.fix(p.measure())
	check(c.Flush(ctx))
	if first && p.number%sosEvery == 0 {
		_, err := c.SetSOS(ctx, true)
		check(err)
	}
	return c
}

// onFriends times each position at its first arrival, unless a friend has only come into view.
func (c *kithClient) onFriends() func(kith.Friends) {
	seen := map[string]int64{}
	return func(m kith.Friends) {
		for _, f := range m.Near {
			if !m.Full && !f.Entered && seen[f.User] != f.TS {
				c.phone.crowd.shown(c.phone, f.User, f.TS)
			}
			seen[f.User] = f.TS
		}
	}
}

var api = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 32}}

func (c *kithClient) putHome() {
	p := c.phone
	place := fmt.Sprintf(`{"name":"Home","lat":%f,"lng":%f,"radius_m":150}`, p.Lat, p.Lng)
	request, err := http.NewRequestWithContext(c.ctx, http.MethodPut, "http://"+p.addr+"/v1/me/places/home", strings.NewReader(place))
	check(err)
	request.Header = http.Header{"Authorization": {"Bearer " + p.token()}, "Content-Type": {"application/json"}}
	response, err := api.Do(request)
	check(err)
	if check(response.Body.Close()); response.StatusCode >= http.StatusMultipleChoices {
		check(fmt.Errorf("storing a place: %s", response.Status))
	}
}

func (c *kithClient) fix(f kith.Fix) {
	_, err := c.Fix(f)
	check(err)
}

// rest does nothing, since the client sends stills by itself.
func (c *kithClient) rest() {}

func (c *kithClient) setBackground(on bool) {
	if sdk, ok := any(c.Client).(interface {
		SetBackground(context.Context, bool) error
	}); ok {
		check(sdk.SetBackground(c.ctx, on))
	}
}

func (c *kithClient) changeAccount() {
	if err := c.Share(c.ctx, c.phone.Absent, "none", 0); err != nil {
		fmt.Fprintln(os.Stderr, "changing a share:", err)
	}
}
