package scenarios

import (
	"net/http"
	"time"

	"github.com/stretchr/testify/require"
)

// linksCrowd gives every user a follow link.
func linksCrowd(g *growth, size int) []operation {
	g.populate(size)
	g.seed(`INSERT INTO room (public, name, owner, open, capacity, created, until, rev, keep) SELECT 'link:' || id, '', id, 0, 101, 1, ?1, 1, 1 FROM user`,
		g.now.now().Add(time.Hour).UnixMilli())
	g.seed(`INSERT INTO stay (room, user, role, here, visit, since) SELECT id, owner, 1, 0, 1, 1 FROM room`)
	sharer := g.as(crowdUser(0), anyNode)
	return []operation{{name: "a link is made, watched, listed and ended", do: func(int) {
		l := sharer.createLink(nil)
		viewer, _ := g.anonymous().watch(msg{"invite": l.secret})
		require.Len(g.t, sharer.links(), 2)
		sharer.ok(http.MethodDelete, "/v1/me/links/"+l.ID, nil)
		viewer.closed()
	}}}
}
