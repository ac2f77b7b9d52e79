package scenarios

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/live"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// counted counts the reads of single users.
type counted struct {
	store.Database
	n atomic.Int64
}

func (c *counted) User(ctx context.Context, public presence.PublicID) (store.User, error) {
	c.n.Add(1)
	return c.Database.User(ctx, public)
}

// TestViews_AThousandUsers asks for as many users as one call may name: a third
// is present, a third is not, a third does not exist.
func TestViews_AThousandUsers(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		const n = 999
		node := tw.start().node
		name := func(i int) presence.PublicID { return presence.PublicID(fmt.Sprintf("user%d", i)) }
		var pairs iter.Seq2[store.Pair, error] = func(yield func(store.Pair, error) bool) {
			for i := range n {
				if i%3 != 2 && !yield(store.Pair{A: name(i), B: "hub"}, nil) {
					return
				}
			}
		}
		_, err := node.Store.ImportFriends(t.Context(), pairs, 1, nil)
		require.NoError(t, err)
		at, err := geo.FromDegrees(1, 1)
		require.NoError(t, err)
		for i := 0; i < n; i += 3 {
			u, err := node.Store.User(t.Context(), name(i))
			require.NoError(t, err)
			now := time.Now()
			fix := model.Fix{At: at, Seq: 1, TS: presence.Millis(now.UnixMilli())}
			live.Users{Host: node.Host, Record: node.Writer.Record, Leave: node.Leave, Track: node.Trackers.Note, Holds: node.Holds}.Report(&model.Batch{User: u.ID, Device: "d", Fixes: []model.Fix{fix}, Received: presence.Micros(now.UnixMicro())})
		}
		require.NoError(t, node.Host.Quiesce(t.Context()))

		all := make([]presence.PublicID, n)
		for i := range all {
			all[i] = name(i)
		}
		users := &counted{Database: node.Store}
		v := views.New(node.Host, account.NewNames(users), node.Instance)
		got, err := v.Presence(t.Context(), all)
		require.NoError(t, err)
		require.Zero(t, users.n.Load(), "the names are read in one query")
		for i, s := range got {
			require.Equal(t, name(i), s.User)
			want := ports.Status{User: name(i), State: presence.Offline}
			if i%3 == 0 {
				want = ports.Status{User: name(i), State: presence.Live, LastSeen: s.LastSeen, Node: node.Instance().String()}
				require.Positive(t, s.LastSeen)
			}
			require.Equal(t, want, s)
		}
	})
}

// TestNearby_SaysEnteredOnlyOnce: who asks over HTTP is shown each friend as new once.
func TestNearby_SaysEnteredOnlyOnce(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob", "cy")
		at := func(user string, seq int, lat float64) {
			status, answer := tw.call(http.MethodPost, "/v1/fixes", tw.token(user), map[string]any{"fixes": []any{map[string]any{"seq": seq, "lat": lat, "lng": 13.4}}})
			require.Equal(t, http.StatusOK, status, answer)
			require.NoError(t, tw.node.Host.Quiesce(t.Context()))
		}
		entered := func() (all []string) {
			var view struct {
				Near []struct {
					User    string
					Entered bool
				}
			}
			_, answer := tw.call(http.MethodGet, "/v1/nearby", tw.token("alice"), nil)
			require.NoError(t, json.Unmarshal([]byte(answer), &view))
			for _, n := range view.Near {
				if n.Entered {
					all = append(all, n.User)
				}
			}
			return all
		}
		at("alice", 1, 52.5)
		at("bob", 1, 52.5)
		require.Equal(t, []string{"bob"}, entered())
		require.Empty(t, entered())
		at("cy", 1, 52.5)
		at("bob", 2, 52.501)
		require.Equal(t, []string{"cy"}, entered())
		at("bob", 3, 52.7)
		at("bob", 4, 52.5)
		require.Equal(t, []string{"bob"}, entered(), "he was away")
		require.Empty(t, entered())
	})
}
