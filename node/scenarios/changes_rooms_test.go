package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Each change is written to the store alone, as if its node had died after the commit.
func TestChanges_ReachRooms(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, n *town) {
		n.start(often)
		ctx, db, now := t.Context(), n.nodes()[0].Store, presence.Millis(time.Now().UnixMilli())
		alice := n.user("alice")
		alice.do("create", msg{"room": "r", "open": true})
		alice.event("state")
		join := func(name string) presence.UserID {
			p := n.user(name)
			p.do("join", msg{"room": "r"})
			p.event("state")
			p.fix(1, 52.5, 13.4)
			alice.seesPeer(name, 52.5)
			p.do("send", msg{"room": "r", "text": name})
			u, err := db.User(ctx, presence.PublicID(name))
			require.NoError(t, err)
			return u.ID
		}
		committed := func(_ any, err error) { require.NoError(t, err) }

		committed(db.HideIn(ctx, "r", join("hider"), true, now))
		alice.seesPeer("hider", 0)

		owner, err := db.User(ctx, "alice")
		require.NoError(t, err)
		committed(db.Do(ctx, store.Shun, join("blocker"), owner.ID, now))
		alice.seesPeer("blocker", 0)

		committed(db.Leave(ctx, "r", join("leaver"), now))
		require.Equal(t, "leaver", alice.event("left")["user"])

		join("kicked")
		committed(db.Kick(ctx, "r", owner.ID, "kicked", now))
		require.Equal(t, "kicked", alice.event("left")["user"])

		erased := join("erased")
		committed(db.Leave(ctx, "r", erased, now))
		alice.event("left")
		require.Len(t, alice.look("r")["messages"], 4, "the kick has removed one")
		committed(db.Erase(ctx, erased))
		n.syncChanges()
		require.Len(t, alice.look("r")["messages"], 3)

		committed(db.CloseRoom(ctx, "r", owner.ID, now))
		alice.event("closed")
	})
}
