//go:build faults

package localcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// slowCommits delays each commit that logs a change by the seconds in table delay. A
// cancellation does not abort it. The table commits gets the time just before it is visible.
const slowCommits = `CREATE TABLE delay AS SELECT 0.0 AS seconds; CREATE TABLE commits (at timestamptz);
CREATE FUNCTION slow_commit() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE until timestamptz := clock_timestamp() + (SELECT seconds FROM delay) * interval '1 second';
BEGIN
	WHILE clock_timestamp() < until LOOP
		BEGIN
			PERFORM pg_sleep_until(until);
		EXCEPTION WHEN query_canceled THEN
		END;
	END LOOP;
	INSERT INTO commits VALUES (clock_timestamp());
	RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER slow_commit AFTER INSERT ON change_log DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow_commit()`

// TestFault_ChangeLog makes each kind of change under each fault, through the first node. No exact
// position may reach the former viewer later than 1 s after the commit. Unless a node
// stops, the others must not resync their users.
func TestFault_ChangeLog(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*testing.T, *withdrawal){
		"LateCommit": lateCommit, "CallerKilled": callerKilled, "LinkCut": linkCut,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := busyCrowd(t, namespaces(t, 3))
			c.sql(t, slowCommits)
			for _, change := range []string{"block", "unfriend", "hide", "area", "erase", "revoke"} {
				t.Run(change, func(t *testing.T) {
					c.sql(t, "UPDATE delay SET seconds = 0")
					w := newWithdrawal(t, c.Cluster, change)
					fault(t, w)
					w.check(t)
				})
			}
			c.sql(t, "UPDATE delay SET seconds = 0")
			c.verify()
		})
	}
}

func lateCommit(t *testing.T, w *withdrawal) {
	w.begin(t, w.usualHome(), w.Nodes[2])
	w.sql(t, "UPDATE delay SET seconds = 12")
	require.Error(t, w.request(t.Context()))
}

// callerKilled kills the node while its commit is in progress, so that it never learns the result.
func callerKilled(t *testing.T, w *withdrawal) {
	w.begin(t, w.usualHome(), w.Nodes[2])
	w.sql(t, "UPDATE delay SET seconds = 2")
	result := make(chan error, 1)
	go func() { result <- w.request(t.Context()) }()
	w.awaitValue(t, "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
	w.via.Kill()
	w.resyncs = nil
	t.Cleanup(func() { require.NoError(t, w.via.Start(context.Background())) })
	require.Error(t, <-result)
}

// linkCut cuts the links of the first node, but not its gossip.
func linkCut(t *testing.T, w *withdrawal) {
	w.begin(t, w.usualHome(), w.usualHome())
	heal := drop(t, w.via, "tcp %sport 7947", inbound, outbound)
	defer heal()
	require.NoError(t, w.request(t.Context()))
	time.Sleep(3 * time.Second)
	w.heldUp = w.usualHome() == w.via
}

// withdrawal is a subject who reports three times a second, and a viewer on the second node.
type withdrawal struct {
	*Cluster
	change, subjectName, viewerName string
	via                             *Node // receives the operator's calls
	subject                         *kith.Client
	browser                         struct{ Device, Key string } // of the viewer
	resyncs                         []string                     // before the change; nil = not checked
	heldUp                          bool                         // positions from before the change waited in a cut link

	acks              atomic.Int64
	reported, arrived atomic.Int64 // of the newest exact position at the viewer, in Unix ms
}

func newWithdrawal(t *testing.T, c *Cluster, change string) *withdrawal {
	w := &withdrawal{Cluster: c, change: change, subjectName: change + "-subject", viewerName: change + "-viewer", via: c.Nodes[0]}
	var link struct{ URL string }
	eventually(t, patience, func() error { return w.operate(t.Context(), http.MethodPut, w.subjectName, nil, nil) })
	require.NoError(t, w.operate(t.Context(), http.MethodPost, w.viewerName+"/invites", map[string]any{"friends": []string{w.subjectName}}, &link))
	_, invite, _ := strings.Cut(link.URL, "#signin=")
	require.NoError(t, call(t.Context(), http.MethodPost, c.URL+"/v1/signin/redeem", "", map[string]string{"invite": invite}, &w.browser))
	return w
}

// usualHome is the calling node if the subject makes the change, since users call their home.
func (w *withdrawal) usualHome() *Node {
	if slices.Contains([]string{"block", "hide", "area"}, w.change) {
		return w.Nodes[0]
	}
	return w.Nodes[2]
}

// begin connects both users, and returns when the viewer sees the subject move.
func (w *withdrawal) begin(t *testing.T, home, entry *Node) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	connect := func(n *Node, token string, o kith.Options) *kith.Client {
		o.URL, o.Device, o.Token = "ws://"+n.Public+"/v1/ws", cmp.Or(o.Device, "phone"), func(context.Context) (string, error) { return token, nil }
		client := kith.New(o)
		running.Go(func() { _ = client.Run(t.Context()) })
		eventually(t, patience, func() error { return client.SetRadius(t.Context(), 5000) })
		return client
	}
	token, err := w.Token(w.subjectName)
	require.NoError(t, err)
	connect(home, token, kith.Options{Device: "tablet"}) // or the home would follow the phone
	w.subject = connect(entry, token, kith.Options{OnAck: func(kith.Ack) { w.acks.Add(1) }})
	viewer := connect(w.Nodes[1], w.browser.Key, kith.Options{OnFriends: func(m kith.Friends) {
		for _, f := range m.Near {
			if f.Precision == "exact" && f.TS > w.reported.Load() {
				w.reported.Store(f.TS)
				w.arrived.Store(time.Now().UnixMilli())
			}
		}
	}})
	_, err = viewer.Fix(kith.Fix{Lat: -30, Lng: 20})
	require.NoError(t, err)
	running.Go(func() {
		for i := 0; t.Context().Err() == nil; i++ {
			_, _ = w.subject.Fix(kith.Fix{Lat: -30, Lng: 20 + 0.00001*float64(i)})
			time.Sleep(time.Second / 3)
		}
	})
	moving := time.Now().Add(time.Second).UnixMilli()
	require.Eventually(t, func() bool { return w.reported.Load() > moving }, patience, 20*time.Millisecond)
	require.Equal(t, home.Name, w.homes(t, w.subjectName)[w.subjectName])
	w.sql(t, "DELETE FROM commits")
	w.resyncs = w.fullResyncs(t)
}

func (w *withdrawal) operate(ctx context.Context, method, path string, in, out any) error {
	return call(ctx, method, "http://"+w.via.Public+"/v1/users/"+path, w.APIKey, in, out)
}

func (w *withdrawal) request(ctx context.Context) error {
	switch w.change {
	case "block":
		return w.subject.Friend(ctx, "block", w.viewerName)
	case "hide":
		return w.subject.Share(ctx, "", "none", 0)
	case "area":
		return w.subject.Share(ctx, w.viewerName, "area", 0)
	case "unfriend":
		return w.operate(ctx, http.MethodDelete, w.subjectName+"/friends/"+w.viewerName, nil, nil)
	case "erase":
		return w.operate(ctx, http.MethodDelete, w.subjectName, nil, nil)
	}
	return w.operate(ctx, http.MethodDelete, w.viewerName+"/devices/"+url.PathEscape(w.browser.Device), nil, nil)
}

// check watches the viewer while the subject, unless erased, sends twenty more fixes.
func (w *withdrawal) check(t *testing.T) {
	committed, err := strconv.ParseInt(w.awaitValue(t, "SELECT (extract(epoch FROM max(at)) * 1000)::bigint FROM commits"), 10, 64)
	require.NoError(t, err)
	acks := w.acks.Load()
	time.Sleep(5 * time.Second)
	require.Eventually(t, func() bool { return w.change == "erase" || w.acks.Load() > acks+20 }, patience, 20*time.Millisecond)
	reported, arrived := w.reported.Load()-committed, w.arrived.Load()-committed
	t.Logf("the last exact position was reported %d ms and arrived %d ms after the commit", reported, arrived)
	assert.Less(t, reported, int64(1000))
	if !w.heldUp {
		assert.Less(t, arrived, int64(1000))
	}
	if w.resyncs != nil {
		assert.Equal(t, w.resyncs, w.fullResyncs(t))
	}
}

func (w *withdrawal) fullResyncs(t *testing.T) (counts []string) {
	for _, n := range w.Nodes[1:] {
		resp, err := httpClient.Get("http://" + n.Admin + "/metrics")
		require.NoError(t, err)
		text, err := io.ReadAll(resp.Body)
		require.NoError(t, errors.Join(err, resp.Body.Close()))
		counts = append(counts, regexp.MustCompile(`\nkith_full_resyncs_total (.*)`).FindStringSubmatch(string(text))[1])
	}
	return counts
}

func (c *Cluster) sql(t *testing.T, statements string) string {
	return run(t, "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-d", c.primaryURL, "-c", statements)
}

func (c *Cluster) awaitValue(t *testing.T, query string) (value string) {
	eventually(t, patience, func() error {
		if value = c.sql(t, query); value == "" {
			return fmt.Errorf("no result of %s", query)
		}
		return nil
	})
	return value
}
