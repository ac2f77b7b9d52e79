package status

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
)

// pingedStore answers pings with err. context.DeadlineExceeded makes it hang.
type pingedStore struct {
	mu    sync.Mutex
	err   error
	pings int
}

// set changes the answer, and returns the number of pings since the last change.
func (s *pingedStore) set(err error) (pings int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	pings, s.pings, s.err = s.pings, 0, err
	return pings
}

func (s *pingedStore) ping(ctx context.Context) error {
	s.mu.Lock()
	s.pings++
	err := s.err
	s.mu.Unlock()
	if err == context.DeadlineExceeded {
		<-ctx.Done()
	}
	return err
}

func withReadiness(t *testing.T, test func(*testing.T, *Readiness, *pingedStore)) {
	synctest.Test(t, func(t *testing.T) {
		db := &pingedStore{}
		r := &Readiness{Ping: db.ping, Work: Work{Changes: new(follower)}}
		defer r.Wait()
		defer r.Set(Draining)
		require.Equal(t, "starting", r.NotReady())
		r.Set(Serving)
		require.Empty(t, r.NotReady())
		synctest.Wait()
		test(t, r, db)
		r.Set(Draining)
		require.Equal(t, "draining", r.NotReady())
	})
}

func TestReadiness_IsCurrentWithoutCallers(t *testing.T) {
	for err, want := range map[error]string{
		store.ErrUnavailable:     "store_down",
		context.DeadlineExceeded: "store_down",
		fmt.Errorf("%w: %w", store.ErrUnavailable, sqlite.ErrNoWrites): ports.StoreFull,
	} {
		withReadiness(t, func(t *testing.T, r *Readiness, db *pingedStore) {
			db.set(err)
			time.Sleep(2*pingEvery + pingTimeout)
			require.Zero(t, testutil.ToFloat64(r.Gauge()))
			require.Equal(t, want, r.NotReady())
			db.set(nil)
			time.Sleep(2*pingEvery + pingTimeout)
			require.EqualValues(t, 1, testutil.ToFloat64(r.Gauge()))
			require.Empty(t, r.NotReady())
		})
	}
}

func TestReadiness_TheFirstCallerAfterAnOutageIsAdmitted(t *testing.T) {
	withReadiness(t, func(t *testing.T, r *Readiness, db *pingedStore) {
		db.set(store.ErrUnavailable)
		time.Sleep(2 * pingEvery)
		require.Equal(t, "store_down", r.NotReady())
		db.set(nil)
		require.Empty(t, r.NotReady())
	})
}

func TestReadiness_CallersSharePings(t *testing.T) {
	withReadiness(t, func(t *testing.T, r *Readiness, db *pingedStore) {
		db.set(store.ErrUnavailable)
		time.Sleep(2 * pingEvery)
		var callers sync.WaitGroup
		for range 1000 {
			callers.Go(func() { r.NotReady() })
			time.Sleep(time.Millisecond)
		}
		callers.Wait()
		require.Less(t, db.set(context.DeadlineExceeded), 30)

		began := time.Now()
		require.Equal(t, "store_down", r.NotReady())
		require.Less(t, time.Since(began), time.Second, "a probe does not wait for a database that hangs")
	})
}

func TestReadiness_AnOutageHidesNoOtherReason(t *testing.T) {
	for _, err := range []error{store.ErrUnavailable, context.DeadlineExceeded, sqlite.ErrNoWrites} {
		withReadiness(t, func(t *testing.T, r *Readiness, db *pingedStore) {
			db.set(err)
			time.Sleep(2*pingEvery + pingTimeout)
			require.NotEmpty(t, r.NotReady())
			require.Empty(t, r.NotReadyApartFromOutage())
			r.Fenced = func() bool { return true }
			require.Equal(t, ports.Fenced, r.NotReadyApartFromOutage())
			r.Set(Draining)
			require.Equal(t, "draining", r.NotReadyApartFromOutage())
		})
	}
}

// fixedTokens is a verdict of the comparison with other nodes.
type fixedTokens struct {
	mismatch string
	skewed   bool
}

func (f fixedTokens) Mismatch() string        { return f.mismatch }
func (f fixedTokens) Skewed() bool            { return f.skewed }
func (fixedTokens) RefusesNewUsers() bool     { return false }
func (fixedTokens) Findings() []ports.Finding { return nil }

func TestReadiness_AnOutvotedNodeTakesNoClientsBeforeItStepsDown(t *testing.T) {
	for tokens, want := range map[fixedTokens]struct{ reason, problem string }{
		{mismatch: "auth.issuer"}: {"auth_differs", "because of its auth.issuer;"},
		{skewed: true}:            {"clock_skewed", "run NTP"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &Readiness{Ping: new(pingedStore).ping, Work: Work{Changes: new(follower), Tokens: tokens}, SteppedDown: func() bool { return false }}
			defer r.Wait()
			defer r.Set(Draining)
			r.Set(Serving)
			synctest.Wait()
			require.Equal(t, want.reason, r.NotReady())
			require.Equal(t, want.reason, Admission{Of: r}.NotReady())
			require.Equal(t, want.reason, r.NotReadyApartFromOutage())
			require.Contains(t, r.Problem(), want.problem)
		})
	}
}
