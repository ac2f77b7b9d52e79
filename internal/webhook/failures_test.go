package webhook

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// brokenQueries is a store whose reads for webhooks fail.
type brokenQueries struct{ Store }

var errQuery = errors.New("the query is broken")

func (brokenQueries) Told(context.Context, presence.UserID, int) ([]store.Near, error) {
	return nil, errQuery
}

func (brokenQueries) ViewHomes(context.Context) ([]store.Home, error) { return nil, errQuery }

func (brokenQueries) Repeat(context.Context, int, presence.Millis) (bool, error) {
	return false, errQuery
}

func (brokenQueries) Waiting(context.Context, int, int) ([]store.Event, int, error) {
	return nil, 0, errQuery
}

func TestFailingQueriesAreLoggedOnceAMinute(t *testing.T) {
	for _, clustered := range []bool{false, true} {
		play(t, 2, newReceiver(t), func(s *stage) {
			if s.c.Return = 8 * time.Second; clustered {
				s.joinCluster()
			}
			s.kill()
			s.open(brokenQueries{s.db})
			time.Sleep(50 * time.Second)
			s.kill()
			for _, line := range []string{"job=webhook-audit", "job=webhook-resync", "the queue of events"} {
				require.Equal(t, 1, strings.Count(s.log.String(), line), "%s in %s", line, s.log.String())
			}
		})
	}
}
