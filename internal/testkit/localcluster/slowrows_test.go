//go:build faults

package localcluster

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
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
// users. These are separate clusters, because a node passes a user's calls on to the user's home.
func TestFault_SlowRows(t *testing.T) {
	one, four := slowRates(t, 1), slowRates(t, 4)
	for _, kind := range slices.Sorted(maps.Keys(one)) {
		t.Logf("%s: one node makes %.1f a second, and four make %.1f: %.2f times as many", kind, one[kind], four[kind], four[kind]/one[kind])
		assert.GreaterOrEqual(t, four[kind]/one[kind], 2.5, kind)
	}
}

// slowRates returns the writes per second of each kind, with three clients per node.
func slowRates(t *testing.T, nodes int) map[string]float64 {
	const perNode, writes = 3, 6 // clients, and writes per client
	c, ctx := start(t, Options{Nodes: nodes}), t.Context()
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
	clients := perNode * nodes
	var pairs [][2]string
	for _, k := range kinds {
		for i := range clients * writes {
			user := name(k.name, 0, i)
			pairs = append(pairs, [2]string{user, user + "-friend"}, [2]string{user + "-other", user + "-friend"})
		}
	}
	require.NoError(t, c.Import(pairs))
	c.sql(t, slowRows)

	rates := map[string]float64{}
	for _, k := range kinds {
		errs, began := make([]error, clients), time.Now()
		var writing sync.WaitGroup
		for client := range clients {
			writing.Go(func() {
				for i := range writes {
					write := func() error { return k.write(c.Nodes[client%nodes], name(k.name, client, i)) }
					err := write()
					// A call times out if most clients happen to have the same home. Its error says to repeat it.
					for try := 0; try < 3 && err != nil && strings.Contains(err.Error(), "503"); try++ {
						err = write()
					}
					errs[client] = errors.Join(errs[client], err)
				}
			})
		}
		writing.Wait()
		rates[k.name] = float64(clients*writes) / time.Since(began).Seconds()
		require.NoError(t, errors.Join(errs...), k.name)
		require.Equal(t, fmt.Sprint(clients*writes), c.sql(t, `SELECT count(*) FROM "user" u WHERE public ~ '^`+k.name+`-[0-9]+$' AND `+k.stored), k.name)
	}
	return rates
}
