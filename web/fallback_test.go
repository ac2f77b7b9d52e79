package web

import (
	"context"
	"fmt"
	"regexp"
	"testing"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

func TestAnSOSAndAHideNeedNoSocket(t *testing.T) {
	database := pgtest.URL(t)
	n := serve(t, "store.url="+database, "gateway.max_ping=5m") // listen answers no ping
	n.befriend("alice", "bob")
	origin, sockets := relayPaths(t, n, "/v1/ws")
	b := openBrowser(t, origin)
	b.grantLocation(origin)
	alice := b.signIn(origin, "alice", place(homeLat, homeLng, 10))

	alice.disconnected(sockets, func() {
		bob := n.listen("bob")
		resume := pgtest.StallLogins(t, database)
		alice.click("#sos button")
		alice.click("dialog[open] .danger")
		alice.has("#my-sos", "Your SOS is on.")
		t.Log(bob(`"type":"sos"`)) // it has no position yet if the machine is starved of CPU
		resume()
		bob(fmt.Sprintf(`"type":"sos".*"lat":%v`, homeLat))

		alice.click("#tab-me")
		alice.click("#ghost")
		alice.has("#my-sos", "Your friends do not get your location")
	})
	alice.has("#my-sos", "Your SOS is on.")
}

// listen connects a user. await returns the latest frame once that matches a pattern.
func (n *node) listen(user string) (await func(pattern string) string) {
	ctx := n.t.Context()
	ws, _, err := websocket.Dial(ctx, n.url+"/v1/ws", nil)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { _ = ws.CloseNow() })
	require.NoError(n.t, wsjson.Write(ctx, ws, map[string]any{"type": "connect", "token": token(user, 10*patience), "ping_s": 300}))
	var frame []byte
	await = func(pattern string) string {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		for wanted := regexp.MustCompile(pattern); !wanted.Match(frame); {
			_, frame, err = ws.Read(ctx)
			require.NoError(n.t, err, pattern)
		}
		return string(frame)
	}
	await(`"type":"connected"`)
	return await
}
