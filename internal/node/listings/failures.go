package listings

import (
	"fmt"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
)

const (
	logEvery = time.Minute
	// reportFor is how long kith doctor reports a failure. Viewers retry much sooner, so a lasting one is renewed.
	reportFor = 5 * time.Minute
)

// advice explains each cause to the operator.
var advice = map[string]string{
	protocol.CauseDatabase: "a read from the database failed; see the log of the node that read",
	protocol.CauseTimeout:  "a cell did not answer in time; check the load and the links of its node, and the database, and finish any upgrade",
	protocol.CauseSettings: "the nodes differ in strangers.cell_m; give all the same value",
}

// failures remembers why lists were incomplete.
type failures struct {
	mu     sync.Mutex
	logged map[logKey]time.Time
	last   string // the cause and the advice
	at     time.Time
}

// logKey keeps a line without the error from suppressing one with it.
type logKey struct {
	cause  string
	hasErr bool
}

// note logs a failure, at most once a minute for each cause, and keeps it for Problem.
// A late answer is only logged, since it needs no operator and would fire an alert.
func (s *Service) note(f protocol.ListFailure) {
	text, attributes := advice[f.Cause], []any{"cause", f.Cause}
	if s.Members != nil && f.Cell != 0 {
		owner := s.Members.CellOwner(f.Cell)
		text, attributes = text+" (the cell runs on "+owner+")", append(attributes, "cell_node", owner)
	}
	if f.Err != nil {
		attributes = append(attributes, "err", f.Err)
	}
	all, key, now := &s.failures, logKey{f.Cause, f.Err != nil}, s.now()
	all.mu.Lock()
	if !f.Late {
		all.last, all.at = text, now
	}
	due := now.Sub(all.logged[key]) >= logEvery
	if due {
		all.logged[key] = now
	}
	all.mu.Unlock()
	if due {
		s.log.Warn("strangers: lists are incomplete: "+advice[f.Cause], attributes...)
	}
}

// Problem says why lists have recently been incomplete and what to do, or returns "".
func (s *Service) Problem() string {
	all := &s.failures
	all.mu.Lock()
	defer all.mu.Unlock()
	if ago := s.now().Sub(all.at); ago < reportFor {
		return fmt.Sprintf("lists of strangers were incomplete %v ago: %s", ago.Round(time.Second), all.last)
	}
	return ""
}
