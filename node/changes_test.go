package node_test

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// watched is an owner on node 0 and a viewer on node 1, who is signed in with a browser key.
type watched struct {
	name, viewerName presence.PublicID
	id, viewerID     presence.UserID
	owner, viewer    *routedSocket
}

// restrictions are the changes after which the viewer gets no exact position. told waits until
// one of the two sockets shows that the change was applied.
var restrictions = map[string]struct {
	do   func(context.Context, *account.Accounts, store.Database, *watched) error
	told func(*watched)
}{
	"block": {func(ctx context.Context, a *account.Accounts, _ store.Database, w *watched) error {
		return a.Friend(ctx, w.id, ports.OpBlock, w.viewerName)
	}, ownerGets("me")},
	"unfriend": {func(ctx context.Context, a *account.Accounts, _ store.Database, w *watched) error {
		return a.SetFriends(ctx, w.viewerName, w.name, false)
	}, ownerGets("me")},
	"hide": {func(ctx context.Context, a *account.Accounts, _ store.Database, w *watched) error {
		return a.Share(ctx, w.id, "", presence.None, 0, nil)
	}, ownerGets("me")},
	"area": {func(ctx context.Context, a *account.Accounts, _ store.Database, w *watched) error {
		return a.Share(ctx, w.id, w.viewerName, presence.Area, 0, nil)
	}, ownerGets("me")},
	"erase": {func(ctx context.Context, a *account.Accounts, _ store.Database, w *watched) error {
		return a.EraseUser(ctx, w.name)
	}, ownerIsGone},
	"revoke": {func(ctx context.Context, _ *account.Accounts, db store.Database, w *watched) error {
		return db.RevokeKey(ctx, w.viewerID, "laptop")
	}, viewerIsSignedOut},
}

func ownerGets(frame string) func(*watched) { return func(w *watched) { w.owner.first(frame) } }

func ownerIsGone(w *watched) {
	require.Eventually(w.viewer.t, func() bool {
		return slices.ContainsFunc(w.viewer.all("friends"), func(f routedFrame) bool { return len(f.Gone) > 0 })
	}, time.Minute, 10*time.Millisecond)
}

func viewerIsSignedOut(w *watched) {
	require.EqualValues(w.viewer.t, presence.Unauthorized, w.viewer.first("closed").Code)
}

// changesRing is three nodes, each with its own connection to PostgreSQL.
func changesRing(t *testing.T) *jobsRing {
	r := newJobsRing(t, time.Minute)
	r.cfg.Webhooks, r.cfg.Node.DrainWithin, r.cfg.Presence.FixInterval = nil, time.Second, 30*time.Second
	for i := range r.nodes {
		r.open(i)
	}
	for i := range r.nodes {
		r.await("links", func() bool { return r.metric(i, "kith_links") == "2" })
	}
	return r
}

// metric returns a value to poll for, or "" if the scrape has timed out.
func (r *jobsRing) metric(i int, series string) string {
	_, page := (&guest{url: r.nodes[i].AdminURL(), http: r.client}).raw(r.t, http.MethodGet, "/metrics", "")
	if match := regexp.MustCompile(`\n` + regexp.QuoteMeta(series) + ` (.*)`).FindStringSubmatch(page); match != nil {
		return match[1]
	}
	return ""
}

// silent returns accounts that write to the database and tell nobody, like a node that has
// given up on its commit or died after it.
func (r *jobsRing) silent() *account.Accounts {
	return &account.Accounts{
		Store: r.db, Now: time.Now, InspectAll: r.nodes[1].Accounts().InspectAll,
		Tell: func(actors.Address, actors.Message) {}, TellRooms: func(actors.Message) {},
	}
}

// watch connects two new friends, who are also friends of the witness.
func (r *jobsRing) watch(name string) *watched {
	t, w := r.t, &watched{name: presence.PublicID(name), viewerName: presence.PublicID(name + "-viewer")}
	operator := holderOf(nodetest.Key, r.nodes[0])
	link := operator.expect(t, 201, "POST /v1/users/"+name+"-viewer/invites", fmt.Sprintf(`{"friends":[%q,"witness"]}`, name))
	_, invite, _ := strings.Cut(decodeAs[httpapi.SignInLinkBody](t, link).URL, "#signin=")
	signedIn := holderOf("", r.nodes[1]).expect(t, 201, "POST /v1/signin/redeem", fmt.Sprintf(`{"invite":%q,"device":"laptop"}`, invite))
	r.nodes[1].SyncChanges(t)
	w.id, w.viewerID = r.id(w.name), r.id(w.viewerName)
	w.owner = r.as(w.name, 0).connect(t, "phone").at(100)
	w.viewer = holderOf(decodeAs[httpapi.SignedInBody](t, signedIn).Key, r.nodes[1]).connect(t, "laptop").at(0)
	w.viewer.sees(name, 100)
	return w
}

func (s *routedSocket) saw(user presence.PublicID, metres float64) bool {
	for _, f := range s.all("friends") {
		for _, n := range f.Near {
			if n.User == string(user) && math.Abs(n.Distance-metres) < 0.5 {
				return true
			}
		}
	}
	return false
}

func TestChanges_HoldThroughFaults(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"late commit", "caller killed", "link cut", "home drains"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			r := changesRing(t)
			all := map[string]*watched{}
			for name := range restrictions {
				require.NoError(t, r.nodes[0].SetCards(t.Context(), []presence.Person{{User: presence.PublicID(name)}, {User: "witness"}}))
				all[name] = r.watch(name)
			}
			caller, home, drained := r.silent(), 0, make(chan error, 1)
			switch fault {
			case "link cut":
				caller = r.nodes[2].Accounts()
				r.nodes[2].CutLinks()
			case "home drains":
				leaving := r.nodes[0]
				r.nodes[0], home = nil, 2
				go func() { drained <- leaving.Close(t.Context()) }()
			}
			for name, w := range all {
				require.NoError(t, restrictions[name].do(t.Context(), caller, r.db, w), name)
			}
			switch fault {
			case "caller killed":
				r.kill(2)
			case "home drains":
				require.NoError(t, <-drained)
			}
			for name, w := range all {
				if home == 0 || name == "erase" || name == "revoke" {
					restrictions[name].told(w)
				}
				if name == "erase" {
					w.owner.first("closed")
					continue
				}
				if home != 0 {
					w.owner = r.as(w.name, home).connect(t, "phone")
				}
				acks := len(w.owner.all("ack"))
				w.owner.at(222)
				r.await("ack", func() bool { return len(w.owner.all("ack")) > acks })
			}
			r.as("witness", home).connect(t, "phone").at(300) // takes the same link, later
			for name, w := range all {
				if name != "revoke" {
					w.viewer.sees("witness", 300)
				}
				require.False(t, w.viewer.saw(w.name, 222), name)
			}
		})
	}
}

func TestChanges_ImportReachesOnlineUsers(t *testing.T) {
	t.Parallel()
	r := changesRing(t)
	bob, carol := r.as("bob", 0).connect(t, "phone").at(0), r.as("carol", 1).connect(t, "phone").at(100)
	bob.first("friends")
	carol.first("friends")
	_, err := r.db.ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) { yield(store.Pair{A: "bob", B: "carol"}, nil) }, 1, nil)
	require.NoError(t, err)
	bob.sees("carol", 100)
	carol.sees("bob", 100)
	bob.first("me")
	carol.first("me")
}

// A node that cannot continue the log reloads its users and checks its keys.
func TestChanges_TrimmedPastANode(t *testing.T) {
	t.Parallel()
	r := changesRing(t)
	require.NoError(t, r.nodes[0].SetCards(t.Context(), []presence.Person{{User: "one"}, {User: "two"}, {User: "witness"}}))
	unfriended, revoked := r.watch("one"), r.watch("two")
	pgtest.Exec(t, string(r.cfg.Store.URL), fmt.Sprintf(`DELETE FROM friendship WHERE %d IN ("user", friend); DELETE FROM device_key WHERE "user" = %d;
		UPDATE counter SET value = value + 1 WHERE name = 'rev'; DELETE FROM change_log; INSERT INTO change_log DEFAULT VALUES`, unfriended.id, revoked.viewerID))
	viewerIsSignedOut(revoked)
	r.await("gone", func() bool { return len(r.as(unfriended.viewerName, 1).near(t)) == 0 })
	r.await("counted", func() bool { return r.metric(1, `kith_change_log_gaps_total{reason="trimmed"}`) == "1" })
}

// After a failover that loses a commit, the database issues its revision again.
func TestChanges_LostByAFailover(t *testing.T) {
	t.Parallel()
	r := changesRing(t)
	require.NoError(t, r.nodes[0].SetCards(t.Context(), []presence.Person{{User: "ann"}, {User: "witness"}}))
	w := r.watch("ann")
	require.NoError(t, r.silent().Share(t.Context(), w.id, "", presence.Exact, presence.Millis(time.Now().Add(time.Hour).UnixMilli()), nil))
	w.owner.first("me")
	r.as("bob", 0).at(t, 50) // reports over HTTP, and cannot notice that its actor stops
	r.await("tracker", func() bool {
		all, err := r.db.Trackers(t.Context(), 0, 0, 1)
		return err == nil && len(all) > 0
	})
	pgtest.Exec(t, string(r.cfg.Store.URL), `UPDATE "user" SET until = 0, then_mode = 0, rev = 0; UPDATE counter SET value = value - 1 WHERE name = 'rev';
		DELETE FROM change_log WHERE number = (SELECT max(number) FROM change_log)`)
	require.NoError(t, r.nodes[0].Accounts().Share(t.Context(), w.id, "", presence.None, 0, nil))
	require.EqualValues(t, presence.Moved, w.owner.first("closed").Code)
	r.nodes[1].SyncChanges(t)
	r.as("ann", 0).connect(t, "phone").at(222).first("ack")
	viewer := r.as(w.viewerName, 1).connect(t, "phone").at(0)
	r.as("witness", 0).connect(t, "phone").at(300)
	viewer.sees("witness", 300)
	require.False(t, viewer.saw("ann", 222))
	r.as("alice", 1).connect(t, "phone").at(0).sees("bob", 50)
}

// The fast path reaches a home that cannot read the log.
func TestChanges_HomeWithoutTheLog(t *testing.T) {
	t.Parallel()
	r := changesRing(t)
	require.NoError(t, r.nodes[0].SetCards(t.Context(), []presence.Person{{User: "ann"}, {User: "witness"}}))
	w := r.watch("ann")
	r.nodes[0].StopChanges()
	r.nodes[1].StopChanges()
	require.Eventually(t, func() bool { // the lookup of the homes may time out on a busy machine
		operator := holderOf(nodetest.Key, r.nodes[2])
		operator.raw(t, http.MethodPut, "/v1/users/ann/friends/ann-viewer", "")
		operator.expect(t, 204, "DELETE /v1/users/ann/friends/ann-viewer", "")
		return len(r.as(w.viewerName, 1).near(t)) == 0
	}, time.Minute, 100*time.Millisecond)
}
