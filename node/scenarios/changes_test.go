package scenarios

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// watched is an owner on node 0 and a viewer on node 1, who is signed in with a browser key.
type watched struct {
	name, viewerName presence.PublicID
	id, viewerID     presence.UserID
	owner, viewer    *rawClient
	browser          model.DeviceID // the viewer's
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
		return db.RevokeKey(ctx, w.viewerID, w.browser)
	}, viewerIsSignedOut},
}

func ownerGets(frame string) func(*watched) { return func(w *watched) { w.owner.first(frame) } }

func ownerIsGone(w *watched) { eventually(w.viewer.t, w.viewer.sawGone) }

func viewerIsSignedOut(w *watched) {
	require.EqualValues(w.viewer.t, model.Unauthorized, w.viewer.closed())
}

// newChangesTown is three nodes, each with its own connection to PostgreSQL.
func newChangesTown(t *testing.T) *jobsTown {
	r := newJobsTown(t, 2*patience)
	r.cfg.Webhooks, r.cfg.Presence.FixInterval = nil, 30*time.Second
	r.open()
	return r
}

// silent returns accounts that write to the database and tell nobody, like a node that has
// given up on its commit or died after it.
func (r *jobsTown) silent() *account.Accounts {
	return &account.Accounts{
		Store: r.db, Now: time.Now, InspectAll: r.slots[1].Accounts.InspectAll,
		Tell: func(actors.Address, actors.Message) {}, TellRooms: func(actors.Message) {},
	}
}

// watch connects two new friends, who are also friends of the witness.
func (r *jobsTown) watch(name string) *watched {
	t, w := r.t, &watched{name: presence.PublicID(name), viewerName: presence.PublicID(name + "-viewer")}
	operator := r.holder(nodetest.Key, 0)
	operator.ok(http.MethodPut, "/v1/users/"+name, nil)
	operator.ok(http.MethodPut, "/v1/users/witness", nil)
	var signedIn httpapi.SignedInBody
	operator.repeat("signing in", func() *http.Response { // a call that ends with 503 may have used up its link
		link := operator.ok(http.MethodPost, "/v1/users/"+name+"-viewer/invites", fmt.Sprintf(`{"friends":[%q,"witness"]}`, name))
		_, invite, _ := strings.Cut(decodeAs[httpapi.SignInLinkBody](t, link).URL, "#signin=")
		resp, answer := r.holder("", 1).do(http.MethodPost, "/v1/signin/redeem", fmt.Sprintf(`{"invite":%q,"device":"laptop"}`, invite))
		if resp.StatusCode != http.StatusServiceUnavailable {
			require.Equal(t, http.StatusCreated, resp.StatusCode, answer)
			signedIn = decodeAs[httpapi.SignedInBody](t, answer)
		}
		return resp
	})
	w.browser = signedIn.Device
	r.syncChanges()
	w.id, w.viewerID = r.id(string(w.name)), r.id(string(w.viewerName))
	w.owner = r.as(string(w.name), 0).connect("phone").at(100)
	w.viewer = r.holder(signedIn.Key, 1).connect(string(w.browser)).at(0)
	w.viewer.sees(name, 100)
	return w
}

func TestChanges_HoldThroughFaults(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"late commit", "caller killed", "link cut", "home drains"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			r := newChangesTown(t)
			all := map[string]*watched{}
			for name := range restrictions {
				all[name] = r.watch(name)
			}
			accounts, home, drained := r.silent(), 0, make(chan error, 1)
			switch fault {
			case "link cut":
				accounts = r.slots[2].Accounts
				r.slots[2].Others.Links.Kill()
			case "home drains":
				leaving := r.swap(0, nil)
				home = 2
				go func() { drained <- leaving.Close(t.Context()) }()
			}
			for name, w := range all {
				var err error
				calls := 0
				eventually(t, func() bool { // as a client repeats a call after 503
					calls, err = calls+1, restrictions[name].do(t.Context(), accounts, r.db, w)
					return !errors.Is(err, store.ErrUnavailable)
				}, name)
				if calls == 1 || !errors.Is(err, store.ErrNotFound) { // the first call may have taken effect
					require.NoError(t, err, name)
				}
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
					w.owner = r.as(string(w.name), home).connect("phone")
				}
				acks := len(w.owner.all("ack"))
				w.owner.at(222)
				eventually(t, func() bool { return len(w.owner.all("ack")) > acks }, "ack")
			}
			r.as("witness", home).connect("phone").at(300) // takes the same link, later
			for name, w := range all {
				if name != "revoke" {
					w.viewer.sees("witness", 300)
				}
				require.False(t, w.viewer.saw(string(w.name), 222), name)
			}
		})
	}
}

func TestChanges_ImportReachesOnlineUsers(t *testing.T) {
	t.Parallel()
	r := newChangesTown(t)
	bob, carol := r.as("bob", 0).connect("phone").at(0), r.as("carol", 1).connect("phone").at(100)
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
	r := newChangesTown(t)
	unfriended, revoked := r.watch("one"), r.watch("two")
	pgtest.Exec(t, string(r.cfg.Store.URL), fmt.Sprintf(`DELETE FROM friendship WHERE %d IN ("user", friend); DELETE FROM device_key WHERE "user" = %d;
		UPDATE counter SET value = value + 1 WHERE name = 'rev'; DELETE FROM change_log; INSERT INTO change_log DEFAULT VALUES`, unfriended.id, revoked.viewerID))
	viewerIsSignedOut(revoked)
	eventually(t, func() bool { return len(r.as(string(unfriended.viewerName), 1).near()) == 0 }, "gone")
	eventually(t, func() bool { return metricOf(r.slots[1], "kith_change_log_gaps_total", "trimmed") == 1 }, "counted")
}

// After a failover that loses a commit, the database issues its revision again.
func TestChanges_LostByAFailover(t *testing.T) {
	t.Parallel()
	r := newChangesTown(t)
	w := r.watch("ann")
	require.NoError(t, r.silent().Share(t.Context(), w.id, "", presence.Exact, presence.Millis(time.Now().Add(time.Hour).UnixMilli()), nil))
	w.owner.first("me")
	r.as("bob", 0).at(50) // reports over HTTP, and cannot notice that its actor stops
	eventually(t, func() bool {
		all, err := r.db.Trackers(t.Context(), 0, 0, 1)
		return err == nil && len(all) > 0
	}, "tracker")
	pgtest.Exec(t, string(r.cfg.Store.URL), `UPDATE "user" SET until = 0, then_mode = 0, rev = 0; UPDATE counter SET value = value - 1 WHERE name = 'rev';
		DELETE FROM change_log WHERE number = (SELECT max(number) FROM change_log)`)
	require.NoError(t, r.slots[0].Accounts.Share(t.Context(), w.id, "", presence.None, 0, nil))
	require.EqualValues(t, model.Moved, w.owner.closed())
	r.syncChanges()
	r.as("ann", 0).connect("phone").at(222).first("ack")
	viewer := r.as(string(w.viewerName), 1).connect("phone").at(0)
	r.as("witness", 0).connect("phone").at(300)
	viewer.sees("witness", 300)
	require.False(t, viewer.saw("ann", 222))
	r.as("alice", 1).connect("phone").at(0).sees("bob", 50)
}

// The fast path reaches a home that cannot read the log.
func TestChanges_HomeWithoutTheLog(t *testing.T) {
	t.Parallel()
	r := newChangesTown(t)
	w := r.watch("ann")
	r.slots[0].ChangeLog.Close()
	r.slots[1].ChangeLog.Close()
	eventually(t, func() bool { // the lookup of the homes may time out on a busy machine
		operator := r.holder(nodetest.Key, 2)
		operator.do(http.MethodPut, "/v1/users/ann/friends/ann-viewer", "")
		operator.expect(204, "DELETE /v1/users/ann/friends/ann-viewer", "")
		return len(r.as(string(w.viewerName), 1).near()) == 0
	})
}

// A restored database issues the ids of the lost users again.
func TestChanges_ARestoreLosesOnlyNewUsers(t *testing.T) {
	t.Parallel()
	tw := newTown(t, onPostgres(t))
	tw.befriend("ana", "ben")
	database := tw.cfg.Store.URL
	pgtest.Exec(t, database, "CREATE TABLE dump AS SELECT max(number) AS last FROM change_log")
	stranger, id := tw.user("stranger").at(100), tw.id("stranger")
	stranger.first("ack")
	pgtest.Exec(t, database, fmt.Sprintf(`DELETE FROM "user" WHERE id = %[1]d; SELECT setval(pg_get_serial_sequence('"user"', 'id'), %[1]d - 1);
		DELETE FROM change_log WHERE number > (SELECT last FROM dump)`, id))

	tw.befriend("ana", "cy")
	require.Greater(t, tw.id("cy"), id, "an id is never used again")
	ana := tw.user("ana").at(0)
	tw.as("ben", anyNode).at(200)
	ana.sees("ben", 200)
	require.Len(t, tw.as("ana", anyNode).near(), 1)
	require.EqualValues(t, model.Moved, stranger.closed())
}
