package scenarios

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/testkit/sqlmeter"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// fillLoginQueue connects clients until the node refuses an upgrade.
func (tw *town) fillLoginQueue(users []string) {
	for i := 0; ; i++ {
		require.Less(tw.t, i, 5000, "the queue does not fill")
		ws, response, err := websocket.Dial(tw.t.Context(), tw.url+"/v1/ws", &websocket.DialOptions{HTTPClient: tw.http})
		if err != nil {
			require.Equal(tw.t, http.StatusServiceUnavailable, response.StatusCode)
			return
		}
		go func() {
			defer ws.CloseNow()
			err := wsjson.Write(tw.t.Context(), ws, msg{"type": "connect", "token": tw.token(users[i%len(users)])})
			for err == nil {
				_, _, err = ws.Read(tw.t.Context())
			}
		}()
	}
}

// stallLogins keeps the login queue full until resume.
func (tw *town) stallLogins() (resume func()) {
	crowd := make([]string, 100)
	for i := range crowd {
		crowd[i] = fmt.Sprint("user", i)
		tw.befriend(crowd[i])
	}
	tw.wait(time.Second)
	resume = sqlmeter.StallLogins(tw.t, database.File(&tw.cfg))
	for _, user := range crowd {
		tw.as(user, anyNode).at(0)
	}
	tw.fillLoginQueue(crowd)
	return resume
}

func TestAnSOSPassesAWaveOfLogins(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Gateway.ConnectsPerS, c.Gateway.IPConnectsPerS = 10_000, 10_000 })
		tw.befriend("ann", "bob")
		bob := tw.user("bob").at(0)
		resume := tw.stallLogins()

		ann := kith.New(kith.Options{URL: tw.url, HTTP: tw.http, Device: "pixel", NoStills: true, Token: func(context.Context) (string, error) { return tw.token("ann"), nil }})
		go func() { _ = ann.Run(t.Context()) }()
		_, err := ann.Fix(kith.Fix{Lat: latNorth(100), Lng: 13.4})
		require.NoError(t, err)
		pressed := time.Now()
		_, err = ann.SetSOS(t.Context(), true)
		require.ErrorIs(t, err, kith.ErrWaiting)
		require.InDelta(t, latNorth(100), bob.await("sos", nil)["lat"], 1e-6)
		require.Less(t, time.Since(pressed), 5*time.Second)
		require.Zero(t, ann.Stats().Connections)

		resume()
		require.NoError(t, ann.Flush(t.Context()))
		tw.wait(time.Minute)
		require.Empty(t, bob.all("sos"), "it arrives once")
		tw.requireStored("ann", 1)
	})
}

func TestABusyNodeSchedulesReturnsAndStillTakesAnSOS(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("ann", "bob")
		bob := tw.user("bob").at(0)
		resume := tw.stallLogins()
		for range 3200 { // this books the returns of about 2.5 s
			if ws, _, err := websocket.Dial(t.Context(), tw.url+"/v1/ws", &websocket.DialOptions{HTTPClient: tw.http}); err == nil {
				_ = ws.CloseNow()
			}
		}
		ann := kith.New(kith.Options{URL: tw.url, HTTP: tw.http, NoStills: true, Token: func(context.Context) (string, error) { return tw.token("ann"), nil }})
		go func() { _ = ann.Run(t.Context()) }()
		go func() { _, _ = ann.SetSOS(t.Context(), true) }()
		tw.wait(0)
		resume()
		tw.wait(2100 * time.Millisecond)
		require.Len(t, bob.all("sos"), 1)
		require.Zero(t, ann.Stats().Connections)
		tw.wait(time.Second)
		require.EqualValues(t, 1, ann.Stats().Connections)
	})
}
