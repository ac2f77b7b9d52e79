//go:build faults

package localcluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// standbyOutage is longer than a node waits for a commit.
const standbyOutage = 15 * time.Second

// TestFault_Failover stops the synchronous standby for a while, and later kills the primary.
func TestFault_Failover(t *testing.T) {
	t.Parallel()
	failover(t, func(c *crowd, couples []*couple, confirm func()) {
		var err error
		c.Standby, err = c.Standby.Restart(t.Context())
		require.NoError(t, err)
		confirm()
		assert.NoError(t, checkWithdrawn(t.Context(), couples), "before the failover")
	})
}

// TestFault_FailoverToStoppedStandby kills the primary while the standby is still down, so
// every commit that did not wait for the standby is lost.
func TestFault_FailoverToStoppedStandby(t *testing.T) {
	t.Parallel()
	failover(t, func(*crowd, []*couple, func()) {})
}

// failover stops the standby under load and requests privacy changes meanwhile. Then it calls
// afterOutage, whose confirm repeats those changes until they succeed, and fails over.
func failover(t *testing.T, afterOutage func(c *crowd, couples []*couple, confirm func())) {
	c := busyCrowd(t, Options{Standby: true})
	var couples []*couple
	for i, change := range privacyChanges {
		couples = append(couples, newCouple(t, c.Cluster, "outage", change, c.Nodes[i%3], c.Nodes[(i+1)%3]))
	}
	// Each change is requested once during the outage. Those that fail are repeated after it.
	var withdrawing sync.WaitGroup
	t.Cleanup(withdrawing.Wait)
	errs := make([]error, len(couples))
	withdraw := func(i int) { withdrawing.Go(func() { errs[i] = couples[i].withdraw(t.Context()) }) }
	confirm := func() {
		withdrawing.Wait()
		for i, p := range couples {
			eventually(t, patience, func() error {
				if errs[i] != nil {
					t.Logf("repeating %s after: %v", p.change, errs[i])
					errs[i] = p.withdraw(t.Context())
				}
				if hasStatus(errs[i], http.StatusNotFound) { // the earlier attempt was committed
					errs[i] = nil
				}
				return errs[i]
			})
		}
	}

	// Account changes take turns. The block goes first, so that it is the one whose commit
	// waits for the standby.
	accounts := &accountLoad{Cluster: c.Cluster}
	accounts.start(t)
	time.Sleep(c.interval)
	accounts.stop()
	c.Standby.Stop()
	withdraw(0)
	time.Sleep(time.Second)
	accounts.start(t)
	for i := 1; i < len(couples); i++ {
		withdraw(i)
	}
	time.Sleep(standbyOutage - time.Second)
	afterOutage(c, couples, confirm)

	require.NoError(t, c.Failover(t.Context()))
	for _, n := range c.Nodes {
		t.Logf("%s accepts changes after another %v", n.Name, eventually(t, patience, func() error {
			return call(t.Context(), http.MethodPut, "http://"+n.Public+"/v1/users/after-"+n.Name, c.APIKey, nil, nil)
		}))
	}
	confirm()
	assert.NoError(t, checkWithdrawn(t.Context(), couples), "after the failover")
	for _, p := range couples {
		assert.NoError(t, p.checkStored(t.Context()), p.change)
	}
	accounts.stop()
	accounts.verify(t)
	c.verify()
	for _, n := range c.Nodes {
		assert.True(t, n.isReady(t.Context()), "%s is not ready", n.Name)
	}
}

// checkStored checks that the database has the change. It ignores the live views.
func (p *couple) checkStored(ctx context.Context) error {
	var stored struct {
		Share            struct{ Mode string }
		Friends, Devices []any
	}
	path := map[string]string{"hide": p.subject.user, "revoke": p.viewer.user + "/devices"}[p.change]
	if err := p.operate(ctx, http.MethodGet, cmp.Or(path, p.subject.user+"/friends"), nil, &stored); err != nil {
		return err
	}
	if len(stored.Friends)+len(stored.Devices) > 0 || p.change == "hide" && stored.Share.Mode != "none" {
		return fmt.Errorf("the confirmed change is lost: %+v", stored)
	}
	return nil
}

// accountLoad creates named users through every node, and retries each until it succeeds.
type accountLoad struct {
	*Cluster
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu        sync.Mutex
	confirmed []string
	retries   int
}

func (l *accountLoad) start(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	l.cancel = cancel
	t.Cleanup(l.running.Wait)
	for _, n := range l.Nodes {
		l.running.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
				user, attempts := rand.Text(), 0
				err := retry(t.Context(), patience, func() error {
					attempts++
					return call(t.Context(), http.MethodPut, "http://"+n.Public+"/v1/users/"+user, l.APIKey, map[string]string{"name": user}, nil)
				})
				if t.Context().Err() != nil || !assert.NoError(t, err) {
					return
				}
				l.mu.Lock()
				l.confirmed, l.retries = append(l.confirmed, user), l.retries+attempts-1
				l.mu.Unlock()
			}
		})
	}
}

// stop waits for the changes in progress.
func (l *accountLoad) stop() {
	l.cancel()
	l.running.Wait()
}

func (l *accountLoad) verify(t *testing.T) {
	var lost []string
	for _, user := range l.confirmed {
		var stored struct{ Name string }
		eventually(t, patience, func() error { // the API key is rate limited
			if err := call(t.Context(), http.MethodGet, l.URL+"/v1/users/"+user, l.APIKey, nil, &stored); !hasStatus(err, http.StatusNotFound) {
				return err
			}
			return nil
		})
		if stored.Name != user {
			lost = append(lost, "confirmed user "+user+" is lost")
		}
	}
	assert.NoError(t, summary(lost))
	assert.NotEmpty(t, l.confirmed)
	t.Logf("%d account changes confirmed, with %d retries; %d lost", len(l.confirmed), l.retries, len(lost))
}
