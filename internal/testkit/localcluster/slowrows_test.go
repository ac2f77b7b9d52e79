//go:build faults

package localcluster

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// slowRows makes each written row of a user take 150 ms. The counter and the change log, which all
// writes share, stay fast.
const slowRows = `CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.15); RETURN NULL; END';
	DO $$ DECLARE t text; BEGIN
		FOREACH t IN ARRAY '{user, friendship, blocked, choice, geofence, room, stay}'::text[] LOOP
			EXECUTE format('CREATE TRIGGER slow AFTER INSERT OR UPDATE OR DELETE ON %I FOR EACH ROW EXECUTE FUNCTION slow()', t);
		END LOOP;
	END $$`

// TestFault_SlowRows compares the writes per second of four nodes with those of one, for unrelated
// users. Each working node has four clients, each of which makes one write after the other.
func TestFault_SlowRows(t *testing.T) {
	const perNode, writes = 4, 3 // clients, and writes per client
	c, ctx := start(t, Options{Nodes: 4}), t.Context()
	kinds := []struct {
		name   string
		write  func(n *Node, user string) error
		stored string // a condition on the user u
	}{
		{"friendships", func(n *Node, user string) error {
			return call(ctx, http.MethodPut, "http://"+n.Public+"/v1/users/"+user+"/friends/"+user+"-other", c.APIKey, nil, nil)
		}, `(SELECT count(*) FROM friendship WHERE "user" = u.id) = 2`},
		{"blocks", func(n *Node, user string) error { return c.protect(ctx, n, user, "block") }, `id IN (SELECT "user" FROM blocked)`},
		{"hides", func(n *Node, user string) error { return c.protect(ctx, n, user, "hide") }, "mode = 2"},
		{"places", func(n *Node, user string) error {
			return c.callAs(ctx, n, user, http.MethodPut, "/v1/me/places/home", map[string]any{"name": "Home", "lat": 10, "lng": 20, "radius_m": 100})
		}, `id IN (SELECT "user" FROM geofence)`},
		{"rooms", func(n *Node, user string) error {
			return c.callAs(ctx, n, user, http.MethodPut, "/v1/rooms/"+user, map[string]any{"name": "Trip"})
		}, "id IN (SELECT owner FROM room)"},
	}
	name := func(kind string, client, i int) string { return fmt.Sprint(kind, "-", client*writes+i) }
	clients := perNode * (1 + len(c.Nodes))
	var pairs [][2]string
	for _, k := range kinds {
		for i := range clients * writes {
			user := name(k.name, 0, i)
			pairs = append(pairs, [2]string{user, user + "-friend"}, [2]string{user + "-other", user + "-friend"})
		}
	}
	require.NoError(t, c.Import(pairs))
	c.sql(t, slowRows)

	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			rate := func(nodes []*Node, firstClient int) float64 {
				nodes = slices.Repeat(nodes, perNode)
				errs, began := make([]error, len(nodes)), time.Now()
				var writing sync.WaitGroup
				for j, n := range nodes {
					writing.Go(func() {
						for i := range writes {
							errs[j] = errors.Join(errs[j], k.write(n, name(k.name, firstClient+j, i)))
						}
					})
				}
				writing.Wait()
				require.NoError(t, errors.Join(errs...))
				return float64(writes*len(nodes)) / time.Since(began).Seconds()
			}
			one, four := rate(c.Nodes[:1], 0), rate(c.Nodes, perNode)
			t.Logf("%s: one node makes %.1f a second, and four make %.1f: %.2f times as many", k.name, one, four, four/one)
			require.Equal(t, fmt.Sprint(clients*writes), c.sql(t, `SELECT count(*) FROM "user" u WHERE public ~ '^`+k.name+`-[0-9]+$' AND `+k.stored))
			assert.GreaterOrEqual(t, four/one, 2.5)
		})
	}
}
