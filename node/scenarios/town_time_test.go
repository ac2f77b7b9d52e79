package scenarios

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

const (
	patience = 2 * time.Minute // for what must happen; a busy machine may need much of it
	poll     = 100 * time.Millisecond
)

// dawn is when a clock that stands still begins. It is on a tick of strangers, and later than
// the deadlines of sockets, which follow the running clock.
var dawn = time.Date(2031, 5, 5, 6, 0, 0, 0, time.UTC)

// eventually waits until ok holds. Unlike require.Eventually it calls ok in the test's goroutine,
// and backs off so that a long wait costs little CPU.
func eventually(t *testing.T, ok func() bool, msgAndArgs ...any) {
	t.Helper()
	for began, pause := time.Now(), time.Millisecond; !ok(); pause = min(2*pause, poll) {
		if time.Since(began) > patience {
			require.FailNow(t, "timed out", msgAndArgs...)
		}
		<-time.After(pause)
	}
}

// shifted is the clock of a town's nodes and clients, which can be set forward.
type shifted struct {
	from time.Time // when it stands still, until it is set; zero = it runs
	by   atomic.Int64
}

func (s *shifted) now() time.Time {
	now := s.from
	if now.IsZero() {
		now = time.Now()
	}
	return now.Add(time.Duration(s.by.Load()))
}

// wait lets virtual time pass, with every timer and ping on the way. Hours are cheaper with later.
func (tw *town) wait(d time.Duration) {
	if tw.cluster != nil {
		d = max(d, linkDelay)
	}
	time.Sleep(d)
	synctest.Wait()
}

// later sets the clock forward in one step, and lets the actors do all that is due.
func (tw *town) later(d time.Duration) {
	tw.t.Helper()
	tw.quiesce() // or a timer that the step makes due would overtake a waiting message
	tw.now.by.Add(int64(d))
	for _, n := range tw.nodes() {
		n.Host.Wake()
	}
	tw.quiesce()
}

// quiesce waits until no actor has work, and no message is between the nodes.
func (tw *town) quiesce() {
	tw.t.Helper()
	if tw.cluster != nil { // a fault may hold messages back
		tw.wait(0)
		return
	}
	nodes := tw.nodes()
	ctx, cancel := context.WithTimeout(tw.t.Context(), patience)
	defer cancel()
	eventually(tw.t, func() bool {
		before, _ := traffic(nodes)
		for _, n := range nodes {
			require.NoError(tw.t, n.Host.Quiesce(ctx))
		}
		received, pending := traffic(nodes)
		return received == before && !pending
	}, "messages between the nodes do not arrive")
	if tw.network != nil {
		synctest.Wait()
	}
}

// traffic returns how many messages the nodes have received from each other, and whether
// more are under way.
func traffic(nodes []*Node) (received int64, pending bool) {
	var sent int64
	for _, n := range nodes {
		for _, other := range nodes {
			if other == n {
				continue
			}
			m := n.Others.Members.View().Of(other.Instance())
			if m == nil {
				return 0, true
			}
			counts := n.Others.Courier.Traffic(m.Node)
			sent, received, pending = sent+counts.Sent, received+counts.Received, pending || counts.Queued > 0
		}
	}
	return received, pending || sent != received
}

// shortGrace is for tests that wait for the offline grace in real time. It outlasts the
// differences between the moments at which busy nodes notice a death.
func shortGrace(c *config.Config) { c.Presence.OfflineGrace = 10 * time.Second }
