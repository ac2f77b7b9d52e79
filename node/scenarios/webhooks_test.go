package scenarios

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/node/config"
)

const webhookSecret = "whsec_a2l0aC1zZWNyZXQtb2YtdGhlLXRlc3RzLW9uZSE="

// backend is a service that is sent events, and applies those of rising n.
type backend struct {
	t      *testing.T
	url    string
	refuse atomic.Bool // answers 500
	tries  atomic.Int32

	mu   sync.Mutex
	last map[[2]string]wire.Event
	all  []wire.Event
}

func newBackend(tw *town) *backend {
	b := &backend{t: tw.t, last: map[[2]string]wire.Event{}}
	b.url = tw.serve(b)
	return b
}

// ServeHTTP takes an event that the official library verifies.
func (b *backend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer b.tries.Add(1)
	text, err := io.ReadAll(r.Body)
	if err != nil || b.refuse.Load() { // the sender may have been killed
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	official, bad := standardwebhooks.NewWebhook(webhookSecret)
	var e wire.Event
	if bad != nil || official.Verify(text, r.Header) != nil || json.Unmarshal(text, &e) != nil {
		b.t.Errorf("not an event that can be verified")
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.all = append(b.all, e)
	if pair := [2]string{string(e.Data.User), string(e.Data.Friend)}; e.Data.N > b.last[pair].Data.N {
		b.last[pair] = e
	}
}

// hears waits until the last event of a pair is this one.
func (b *backend) hears(kind, user, friend string) (e wire.Event) {
	b.t.Helper()
	eventually(b.t, func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		e = b.last[[2]string{user, friend}]
		return e.Type == kind
	}, "%s %s %s", kind, user, friend)
	return e
}

func (b *backend) count() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.all)
}

func (b *backend) hooks(c *config.Config) {
	c.Webhooks = []config.Webhook{{URL: b.url, Secret: []config.Secret{webhookSecret}, Private: true}}
}

func TestWebhooks_TellWhoIsNear(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		b := newBackend(tw)
		tw.start(b.hooks)
		tw.befriend("alice", "bob")
		alice, bob := tw.person("alice", "phone"), tw.person("bob", "phone")
		alice.at(0)
		bob.at(1_000)
		e := b.hears(wire.FriendNear, "alice", "bob")
		require.InDelta(t, 1_000, *e.Data.Distance, 1)
		require.EqualValues(t, 1, e.Data.N)
		b.hears(wire.FriendNear, "bob", "alice")
		bob.at(20_000)
		e = b.hears(wire.FriendGone, "alice", "bob")
		require.Nil(t, e.Data.Distance)
		require.EqualValues(t, 2, e.Data.N)
		b.hears(wire.FriendGone, "bob", "alice")
		bob.at(2_000)
		require.EqualValues(t, 3, b.hears(wire.FriendNear, "alice", "bob").Data.N)
		b.hears(wire.FriendNear, "bob", "alice")
		bob.leave()
		tw.wait(tw.cfg.Presence.OfflineGrace - time.Second)
		require.Equal(t, 6, b.count(), "bob may come back")

		b.hears(wire.FriendGone, "alice", "bob")
		b.hears(wire.FriendGone, "bob", "alice")
		require.Equal(t, 8, b.count())
		eventually(t, func() bool { // what was taken a moment ago is not repeated
			status, _ := tw.operator(http.MethodPost, "/v1/webhooks/resync", nil)
			return status == http.StatusNoContent && b.count() >= 10
		})
		require.EqualValues(t, 4, b.hears(wire.FriendGone, "alice", "bob").Data.N)
	})
}

// TestWebhooks_OneThatNeverAnswersDelaysNobody, and what it has not taken comes again after
// a restart.
func TestWebhooks_OneThatNeverAnswersDelaysNobody(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		asked := make(chan struct{}, 100)
		stuck := tw.serve(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			asked <- struct{}{}
			<-t.Context().Done()
		}))
		b := newBackend(tw)
		tw.start(func(c *config.Config) {
			b.hooks(c)
			c.Webhooks = append(c.Webhooks, config.Webhook{URL: stuck, Secret: c.Webhooks[0].Secret, Private: true})
		})
		tw.befriend("alice", "bob")
		alice, bob := tw.person("alice", "phone"), tw.person("bob", "phone")
		alice.at(0)
		bob.at(100)
		<-asked
		for i := range 4 {
			bob.at(20_000)
			alice.sees("gone bob away")
			b.hears(wire.FriendGone, "alice", "bob")
			bob.at(100)
			alice.sees("near bob")
			require.EqualValues(t, 2*i+3, b.hears(wire.FriendNear, "alice", "bob").Data.N, "another webhook does not wait either")
		}
		for len(asked) > 0 {
			<-asked
		}
		tw.restart()
		eventually(t, func() bool { return len(asked) > 0 })
	})
}

// hearsOfAlice waits for exactly these events, such as "near gone", between Alice and each of
// her two friends, in both directions.
func (b *backend) hearsOfAlice(bob, carol string) {
	b.t.Helper()
	require.EventuallyWithT(b.t, func(c *assert.CollectT) {
		b.mu.Lock()
		defer b.mu.Unlock()
		heard := map[string]string{}
		for _, e := range b.all {
			if pair := string(e.Data.User + " " + e.Data.Friend); int(e.Data.N) > len(strings.Fields(heard[pair])) {
				heard[pair] = strings.TrimSpace(heard[pair] + " " + strings.TrimPrefix(e.Type, "friend."))
				assert.Len(c, strings.Fields(heard[pair]), int(e.Data.N), "an event of %s is missing", pair)
			}
		}
		assert.Equal(c, map[string]string{"alice bob": bob, "bob alice": bob, "alice carol": carol, "carol alice": carol}, heard)
	}, patience, poll)
}
