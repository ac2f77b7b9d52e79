package scenarios

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// The Go client keeps the state of its rooms, also over a restart, and comes as a guest.
func TestRoomsWithTheGoClient(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(often)
		run := func(o kith.Options) *kith.Client {
			o.URL, o.HTTP = socketURL(n.url), n.http
			c := kith.New(o)
			ctx, stop := context.WithCancel(t.Context())
			over := make(chan error, 1)
			go func() { over <- c.Run(ctx) }()
			t.Cleanup(func() { stop(); <-over })
			eventually(t, func() bool { return c.Stats().Connections > 0 })
			return c
		}
		alice := run(kith.Options{Token: func(context.Context) (string, error) { return n.token("alice"), nil }})
		done, err := alice.Room(t.Context(), "create", map[string]any{"name": "Ride"})
		require.NoError(t, err)
		room := done.Room
		invite, err := alice.Room(t.Context(), "invite", map[string]any{"room": room, "uses": 1})
		require.NoError(t, err)
		sam := run(kith.Options{Guest: &kith.Guest{Invite: invite.Invite, Name: "Sam"}})
		both := func(what string, is func(kith.Room) bool) {
			t.Helper()
			for _, c := range []*kith.Client{alice, sam} {
				eventually(t, func() bool { return is(c.Rooms()[room]) }, "%s: %+v", what, c.Rooms())
			}
		}
		both("both are there", func(r kith.Room) bool { return len(r.Peers) == 2 && r.Name == "Ride" })
		_, err = sam.Fix(kith.Fix{Lat: 52.5, Lng: 13.4})
		require.NoError(t, err)
		said, err := sam.Room(t.Context(), "send", map[string]any{"room": room, "text": "here"})
		require.NoError(t, err)
		both("it is read", func(r kith.Room) bool { return len(r.Messages) == 1 && r.Messages[0].N == said.N })
		both("he is seen", func(r kith.Room) bool {
			for _, p := range r.Peers {
				if p.Name == "Sam" && p.Lat != nil && *p.Lat == 52.5 {
					return true
				}
			}
			return false
		})
		_, err = sam.Room(t.Context(), "close", map[string]any{"room": room})
		require.ErrorContains(t, err, "forbidden")

		n.restart()
		both("all is as before but for the messages", func(r kith.Room) bool { return len(r.Peers) == 2 && len(r.Messages) == 0 })
		_, err = alice.Room(t.Context(), "close", map[string]any{"room": room})
		require.NoError(t, err)
		both("it is over", func(r kith.Room) bool { return r.Room == "" })
	})
}
