package host_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
)

const fetcherKind = 46

type get struct {
	actors.Returns[string]
	URL string
}

// download is a request for a handler. It is also the message of the timer that repeats it.
type download struct {
	actors.Msg
	url   string
	asker actors.Ask
	tries int
}

type fetcher struct{}

func (fetcher) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case get:
		out.Call(download{url: m.URL, asker: out.Asker})
	case download:
		out.Call(m)
	case *actors.Result:
		d := m.Request.(download)
		switch d.tries++; {
		case m.Err == nil:
			out.Reply(d.asker, m.Value)
		case d.tries == 3:
			out.Reply(d.asker, m.Err)
		default:
			out.After(fmt.Sprint(d.asker), now.Add(100*time.Millisecond), d)
		}
	}
}

var fetcherSpec = host.Spec{Kind: fetcherKind, Name: "fetcher", New: func(uint64, time.Time) actors.Core { return fetcher{} }}

func Example_calls() {
	var calls atomic.Int32
	fetch := func(_ context.Context, url string) (string, error) {
		if calls.Add(1) == 1 {
			return "", errors.New("connection refused")
		}
		return "the page " + url, nil
	}
	ctx := context.Background()

	services := new(host.Services)
	host.HandleCall(services, func(ctx context.Context, d download) (string, error) {
		return fetch(ctx, d.url)
	}, host.CallOptions{Timeout: time.Minute, Workers: 4})
	h, err := host.Open(host.Default(), host.Ports{Services: services}, []host.Spec{fetcherSpec}, nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	to := actors.Address{Kind: fetcherKind}
	h.Start(to, &actors.Begin{})
	fmt.Println(host.Ask(ctx, h, to, get{URL: "/a"}))
	fmt.Println(h.Close(ctx))
	// Output:
	// the page /a <nil>
	// <nil>
}

func TestAFetcherGivesUp(t *testing.T) {
	w := actorstest.NewWorld(1, time.Now())
	w.Add(fetcherSpec, false) // not durable
	w.Serve(func(request any) (any, error) { return nil, errors.New("down") })

	to := actors.Address{Kind: fetcherKind}
	w.Start(to, &actors.Begin{})
	_, err := w.Request(to, get{URL: "/a"})
	require.EqualError(t, err, "down")
}
