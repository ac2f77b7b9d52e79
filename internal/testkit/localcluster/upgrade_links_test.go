//go:build faults

package localcluster

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// prepareLinks returns a check in which a new user at each node creates a follow link. A viewer of
// each link at each node must see the sharer, and be disconnected when the link ends.
func prepareLinks(c *Cluster) func(*testing.T, *Node) {
	var sharers int
	return func(t *testing.T, restarted *Node) {
		t.Run("LinksAfter_"+restarted.Name, func(t *testing.T) {
			for _, home := range c.Nodes {
				sharers++
				d := c.connected(t, home, fmt.Sprint("sharer", sharers), "")
				link, err := d.CreateLink(t.Context(), "", 0)
				require.NoError(t, err, home.Name)
				d.reportAt(t, -30)
				viewers := map[*Node]*client{}
				for _, n := range c.Nodes {
					viewers[n] = watchLink(t, n, link)
				}
				eventually(t, patience, func() error {
					for n, v := range viewers {
						if !v.follows(d.user) {
							return fmt.Errorf("the viewer at %s does not see the sharer at %s", n.Name, home.Name)
						}
					}
					return nil
				})
				require.NoError(t, d.EndLink(t.Context(), link.ID))
				eventually(t, patience, func() error {
					for n, v := range viewers {
						select {
						case <-v.ended:
						default:
							return fmt.Errorf("the viewer at %s outlasts the link of the sharer at %s", n.Name, home.Name)
						}
					}
					return nil
				})
			}
		})
	}
}

func watchLink(t *testing.T, n *Node, link kith.Link) *client {
	_, invite, _ := strings.Cut(link.URL, "#invite=")
	v := &client{node: n, ended: make(chan struct{})}
	v.Client = kith.New(kith.Options{URL: "ws://" + n.Public + "/v1/ws", Guest: &kith.Guest{Invite: invite}})
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		defer close(v.ended)
		_ = v.Run(t.Context())
	})
	return v
}

// follows reports whether a viewer has a position of the sharer.
func (d *client) follows(sharer string) bool {
	for _, r := range d.Rooms() {
		if r.Peers[sharer].Lat != nil {
			return true
		}
	}
	return false
}
