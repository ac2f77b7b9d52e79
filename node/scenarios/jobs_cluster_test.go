package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/nodetest"
)

// jobsTown is a cluster on PostgreSQL with a webhook, whose nodes the test opens. Alice is a
// friend of Bob and of Carol.
type jobsTown struct {
	*town
	db   store.Database // the test's own connection
	hook *backend
}

func newJobsTown(t *testing.T, grace time.Duration) *jobsTown {
	r := &jobsTown{town: planTown(t, 3, nil)}
	r.hook = newBackend(r.town)
	r.cfg.Store.Retention, r.cfg.Presence.OfflineGrace, r.cfg.Presence.FixInterval = 24*time.Hour, grace, time.Second
	r.configure(onPostgres(t), r.hook.hooks)
	var err error
	r.db, err = database.Open(t.Context(), &r.cfg, r.opt.Log)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, r.db.Close()) })
	_, err = r.db.ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) {
		_ = yield(store.Pair{A: "alice", B: "bob"}, nil) && yield(store.Pair{A: "alice", B: "carol"}, nil)
	}, 1, nil)
	require.NoError(t, err)
	return r
}

// populate has Alice and Bob report by HTTP to node 0, which leads all jobs, and Carol to node 1.
func (r *jobsTown) populate() {
	r.open(0)
	r.as("alice", 0).at(0)
	r.as("bob", 0).at(100)
	eventually(r.t, func() bool {
		holder, _ := r.db.LeaseHolder(r.t.Context(), "retention")
		return holder != "" && r.hook.tries.Load() > 0
	}, "node 0 leads")
	r.open(1, 2)
	r.as("carol", 1).at(200)
	eventually(r.t, func() bool {
		all, _ := r.db.Trackers(r.t.Context(), 0, 0, 10)
		return len(all) == 3
	}, "the phones are stored")
}

// allBack waits until Alice's view, asked for at a node, has both friends.
func (r *jobsTown) allBack(at int) {
	r.t.Helper()
	r.as("alice", at).sees(map[string]float64{"bob": 100, "carol": 200})
}

// eraseAlice ends all pairs. The events that this causes follow any false one.
func (r *jobsTown) eraseAlice(at int) {
	r.t.Helper()
	r.as("alice", at).ok(http.MethodDelete, "/v1/me", nil)
	r.hook.hearsOfAlice("near gone", "near gone")
}

func TestJobs_ContinueWhenTheLeaderIsKilled(t *testing.T) {
	t.Parallel()
	r := newJobsTown(t, patience)
	r.hook.refuse.Store(true)
	r.populate()
	bob := r.id("bob")
	require.NoError(t, r.db.Append(t.Context(), []*model.Batch{{User: bob, Device: "old", Fixes: []model.Fix{{Seq: 1, TS: 1_600_000_000_000}}}}))
	r.kill(0)
	r.hook.refuse.Store(false)
	r.hook.hearsOfAlice("near", "near")
	eventually(t, func() bool {
		page, _ := r.db.Query(t.Context(), store.HistoryQuery{User: bob, Limit: 10})
		return len(page.Rows) == 1
	}, "retention removes the old fix")
	r.allBack(2)
	r.eraseAlice(2)
}

func TestJobs_RestartsAreInvisibleToPhonesAndWebhooks(t *testing.T) {
	t.Parallel()
	r := newJobsTown(t, 30*time.Second)
	r.populate()
	r.hook.hearsOfAlice("near", "near")
	for i := range r.slots {
		r.drain(i)
		r.open(i)
		r.allBack(i)
	}
	for i := range r.slots {
		r.drain(i)
	}
	r.redis.FlushAll() // only PostgreSQL knows of the phones now
	r.open(0, 1)
	r.allBack(1)
	r.eraseAlice(0)
}

// The store has Carol near Alice, as a crashed node leaves it. Carol has no actor; Alice
// and Bob have theirs on another node than the auditor's.
func TestJobs_TheAuditReportsOnlyWhoIsGone(t *testing.T) {
	t.Parallel()
	r := newJobsTown(t, time.Second)
	r.open(0, 1)
	r.as("alice", 1).at(0)
	r.as("bob", 1).at(100)
	alice, carol := r.id("alice"), r.id("carol")
	_, err := r.db.Publish(t.Context(), []*model.Transition{
		{User: alice, Friend: carol, Near: true, At: 1, Session: 1}, {User: carol, Friend: alice, Near: true, At: 1, Session: 1},
	}, 100)
	require.NoError(t, err)
	r.open(2)
	r.hook.hearsOfAlice("near", "near gone")

	before := r.hook.tries.Load()
	operator := r.holder(nodetest.Key, 2)
	require.Eventually(t, func() bool { // an event that is still pending is not repeated
		operator.ok(http.MethodPost, "/v1/webhooks/resync", nil)
		return r.hook.tries.Load() >= before+4
	}, patience, 500*time.Millisecond)
	r.hook.hearsOfAlice("near", "near gone")
}
