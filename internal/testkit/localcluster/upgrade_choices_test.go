//go:build faults

package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

const gatheringSettings = "strangers: {tick: 5s}\n"

// connected returns a client once it has connected.
func (c *Cluster) connected(t *testing.T, n *Node, user, token string) *client {
	d := c.connect(t, n, user, token)
	require.Eventually(t, func() bool { return d.Stats().Connections > 0 }, patience, 10*time.Millisecond)
	return d
}

func (d *client) reportAt(t *testing.T, lat float64) {
	_, err := d.Fix(kith.Fix{Lat: lat, Lng: 20})
	require.NoError(t, err)
	require.NoError(t, d.Flush(t.Context()))
}

// prepareChoices returns a check in which a new user restricts sharing at the restarted node.
// Every node must then report the choices of all users so far.
func prepareChoices(c *Cluster) func(*testing.T, *Node) {
	var tokens []string
	return func(t *testing.T, restarted *Node) {
		t.Run("ChoicesAfter_"+restarted.Name, func(t *testing.T) {
			user := fmt.Sprint("chooser", len(tokens))
			require.NoError(t, c.Import([][2]string{{user, "kept"}, {user, "blocked"}}))
			d, ctx := c.connected(t, restarted, user, ""), t.Context()
			require.NoError(t, errors.Join(d.Share(ctx, "kept", "area", 0), d.Friend(ctx, "block", "blocked"), d.Share(ctx, "", "none", 0)))
			tokens = append(tokens, d.token)
			type share struct{ Mode string }
			for _, n := range c.Nodes {
				for _, token := range tokens {
					var me struct {
						Share   share
						Friends []struct {
							User  string
							Share share
						}
						Blocked []struct{ User string }
					}
					require.NoError(t, call(ctx, http.MethodGet, "http://"+n.Public+"/v1/me", token, nil, &me))
					require.Equal(t, "{{none} [{kept {area}}] [{blocked}]}", fmt.Sprint(me), n.Name)
				}
			}
		})
	}
}

// keepChoosing has new users block and hide at every node until the test ends, so that both releases
// write at the same time, also while a node migrates the database or drains. The check waits until
// every node has acknowledged a further choice, and then looks for all that were acknowledged so far.
func keepChoosing(t *testing.T, c *Cluster) func(*testing.T, *Node) {
	type choice struct{ node, user, kind string }
	var mu sync.Mutex
	var acknowledged []choice
	sofar := func() []choice {
		mu.Lock()
		defer mu.Unlock()
		return acknowledged
	}
	var jobs []func(context.Context)
	for _, n := range c.Nodes {
		jobs = append(jobs, func(ctx context.Context) {
			for i := 0; task.Pause(ctx, 500*time.Millisecond); i++ {
				user := fmt.Sprint("steady-", n.Name, "-", i)
				var err error
				for _, path := range []string{user, user + "-friend", user + "/friends/" + user + "-friend"} {
					err = errors.Join(err, call(ctx, http.MethodPut, "http://"+n.Public+"/v1/users/"+path, c.APIKey, nil, nil))
				}
				for _, kind := range []string{"block", "hide"} {
					if err == nil && c.protect(ctx, n, user, kind) == nil { // the node may be down
						mu.Lock()
						acknowledged = append(acknowledged, choice{n.Name, user, kind})
						mu.Unlock()
					}
				}
			}
		})
	}
	t.Cleanup(task.Start(t.Context(), jobs...))
	return func(t *testing.T, restarted *Node) {
		t.Run("SteadyChoicesAfter_"+restarted.Name, func(t *testing.T) {
			before := len(sofar())
			for _, n := range c.Nodes {
				require.Eventually(t, func() bool {
					return slices.ContainsFunc(sofar()[before:], func(made choice) bool { return made.node == n.Name && made.kind == "hide" })
				}, patience, 100*time.Millisecond, "%s accepts no choices", n.Name)
			}
			all := sofar()
			for _, made := range all {
				token, err := c.Token(made.user)
				require.NoError(t, err)
				var me struct {
					Share            struct{ Mode string }
					Friends, Blocked []struct{ User string }
				}
				require.NoError(t, call(t.Context(), http.MethodGet, "http://"+restarted.Public+"/v1/me", token, nil, &me))
				holds := map[string]bool{"block": len(me.Blocked) == 1 && len(me.Friends) == 0, "hide": me.Share.Mode == "none"}
				require.True(t, holds[made.kind], "the %s of %s at %s is lost", made.kind, made.user, made.node)
			}
			t.Logf("all %d acknowledged choices hold", len(all))
		})
	}
}

// protect makes a user hide from everyone, or block USER-friend.
func (c *Cluster) protect(ctx context.Context, n *Node, user, kind string) error {
	choice := map[string]string{"type": "share", "mode": "none"}
	if kind == "block" {
		choice = map[string]string{"type": "friend", "op": "block", "user": user + "-friend"}
	}
	return c.callAs(ctx, n, user, http.MethodPost, "/v1/me/choices", map[string]any{"choice": choice})
}

func (c *Cluster) callAs(ctx context.Context, n *Node, user, method, path string, in any) error {
	token, err := c.Token(user)
	if err != nil {
		return err
	}
	return call(ctx, method, "http://"+n.Public+path, token, in, nil)
}

// prepareKeptRoom returns a check in which a new member writes at the restarted node, and then
// hides. A member at each node must see all messages so far, and lose that position.
func prepareKeptRoom(t *testing.T, c *Cluster) func(*testing.T, *Node) {
	room := map[string]any{"room": "hike"}
	require.NoError(t, call(t.Context(), http.MethodPut, c.URL+"/v1/users/guide", c.APIKey, nil, nil))
	require.NoError(t, call(t.Context(), http.MethodPut, c.URL+"/v1/rooms/hike", c.APIKey, map[string]any{"owner": "guide", "keep": true, "open": true}, nil))
	var sent []string
	return func(t *testing.T, restarted *Node) {
		t.Run("RoomAfter_"+restarted.Name, func(t *testing.T) {
			join := func(t *testing.T, n *Node, user string) *client {
				d := c.connected(t, n, user, "")
				_, err := d.Room(t.Context(), "join", room)
				require.NoError(t, err)
				return d
			}
			var viewers []*client
			for _, n := range c.Nodes {
				viewers = append(viewers, join(t, n, "viewer-"+n.Name))
			}
			user := fmt.Sprint("hiker", len(sent))
			await := func(shown bool) {
				eventually(t, patience, func() error {
					for _, v := range viewers {
						r := v.Rooms()["hike"]
						var texts []string
						for _, m := range r.Messages {
							texts = append(texts, m.Text)
						}
						if p, absent := r.Absent[user]; !slices.Equal(texts, sent) || !absent || (p.TS != 0) != shown {
							return fmt.Errorf("%s has the messages %q; %s is absent: %t, with a position: %t", v.user, texts, user, absent, p.TS != 0)
						}
					}
					return nil
				})
			}
			var token string
			t.Run("Write", func(t *testing.T) {
				d := join(t, restarted, user)
				d.reportAt(t, -20)
				_, err := d.Room(t.Context(), "send", map[string]any{"room": "hike", "text": user})
				require.NoError(t, err)
				sent, token = append(sent, user), d.token
			})
			await(true)
			hide := map[string]any{"choice": map[string]any{"type": "share", "mode": "none"}}
			require.NoError(t, call(t.Context(), http.MethodPost, "http://"+restarted.Public+"/v1/me/choices", token, hide, nil))
			await(false)
		})
	}
}

// preparePool lets three people linger in a pool, and three in public in the same cell. In the check,
// one more opts in to the pool at the restarted node. Viewers at each node must see their own group only.
func preparePool(t *testing.T, c *Cluster, binary string) func(*testing.T, *Node) {
	k := c.kith()
	k.Binary = binary
	optIn := func(t *testing.T, n *Node, user, pool string, linger bool) *client {
		out, err := k.Command(t.Context(), "token", user, "--pool", "fair").Output()
		require.NoError(t, err)
		words := strings.Fields(string(out))
		d := c.connected(t, n, user, words[len(words)-1])
		require.NoError(t, d.MeetStrangersAs(t.Context(), 2*time.Hour, kith.Listing{Name: user, Pool: pool, Public: pool == "", Linger: linger}))
		d.reportAt(t, -10)
		return d
	}
	lingering := map[string][]string{}
	linger := func(t *testing.T, n *Node, pool string) {
		t.Run("Linger", func(t *testing.T) {
			user := fmt.Sprint("lingers-", pool, len(lingering[pool]))
			optIn(t, n, user, pool, true)
			lingering[pool] = append(lingering[pool], user)
		})
	}
	for _, n := range c.Nodes {
		linger(t, n, "")
		linger(t, n, "fair")
	}
	return func(t *testing.T, restarted *Node) {
		t.Run("PoolAfter_"+restarted.Name, func(t *testing.T) {
			linger(t, restarted, "fair")
			viewers := map[*client]string{}
			for _, n := range c.Nodes {
				for pool := range lingering {
					viewers[optIn(t, n, "looks-"+pool+n.Name, pool, false)] = pool
				}
			}
			eventually(t, patience, func() error {
				for v, pool := range viewers {
					var names []string
					for _, s := range v.Strangers() {
						require.Equal(t, pool != "", strings.Contains(s.Name, "fair"), "%s sees %s", v.user, s.Name)
						if strings.HasPrefix(s.Name, "lingers-") {
							names = append(names, s.Name)
						}
					}
					if slices.Sort(names); !slices.Equal(names, lingering[pool]) {
						return fmt.Errorf("%s sees %v, not %v", v.user, names, lingering[pool])
					}
				}
				return nil
			})
		})
	}
}
