package sim

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// postWithin is how long a tracker waits for a response.
const postWithin = 20 * time.Second

// tracker is a tracking app, which posts its fixes over HTTP and has no map. The oracle
// expects friends to see its owner all the time, also between two reports.
type tracker struct {
	person *person
	wake   chan struct{}

	mu      sync.Mutex
	seq     uint64
	pending []kith.Fix // at most unacknowledged
	counts  kith.Stats
}

func newTracker(p *person) *tracker { return &tracker{person: p, wake: make(chan struct{}, 1)} }

// add queues a fix, and returns its sequence number.
func (t *tracker) add(f kith.Fix) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.seq++
	f.Seq = t.seq
	if t.pending = append(t.pending, f); len(t.pending) > unacknowledged {
		t.pending = t.pending[1:]
		t.counts.Dropped++
	}
	select {
	case t.wake <- struct{}{}:
	default:
	}
	return f.Seq
}

func (t *tracker) stats() kith.Stats {
	t.mu.Lock()
	defer t.mu.Unlock()
	counts := t.counts
	counts.Pending = len(t.pending)
	return counts
}

// run posts the queued fixes until ctx ends.
func (t *tracker) run(ctx context.Context) {
	p, client := t.person, t.person.line.client()
	p.track.mu.Lock()
	p.track.connect(1, 0, 0, p.sim.now())
	p.track.mu.Unlock()
	for {
		select {
		case <-t.wake:
		case <-ctx.Done():
			return
		}
		for !t.flush(ctx, client) {
			select {
			case <-time.After(200*time.Millisecond + rand.N(1500*time.Millisecond)):
			case <-ctx.Done():
				return
			}
		}
	}
}

// flush posts the queued fixes once, and reports whether the node has accepted them.
func (t *tracker) flush(ctx context.Context, client *http.Client) bool {
	t.mu.Lock()
	fixes := slices.Clone(t.pending)
	t.mu.Unlock()
	if len(fixes) == 0 {
		return true
	}
	status, err := t.post(ctx, client, fixes)
	if err != nil {
		return false
	}
	if tally := t.person.sim.tally; status != http.StatusOK {
		tally.count(tally.errors, fmt.Sprint("HTTP ", status))
		return false
	}
	last := fixes[len(fixes)-1].Seq
	t.person.onAck(kith.Ack{Seq: last})
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pending = slices.DeleteFunc(t.pending, func(f kith.Fix) bool { return f.Seq <= last })
	t.counts.Acked += uint64(len(fixes))
	return true
}

func (t *tracker) post(ctx context.Context, client *http.Client, fixes []kith.Fix) (status int, err error) {
	cfg := &t.person.sim.cfg
	token, err := cfg.Token(t.person.name())
	if err != nil {
		return 0, err
	}
	body, err := json.Marshal(map[string]any{"device": "sim", "fixes": fixes})
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, postWithin)
	defer cancel()
	url := "http" + strings.TrimSuffix(strings.TrimPrefix(cfg.URL, "ws"), "/v1/ws") + "/v1/fixes"
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")
	resp, err := client.Do(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode, err
}
