package account

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/store"
)

const (
	revocationPoll  = 250 * time.Millisecond
	revocationBatch = 5000 // keys per query
)

// watchedKeys has one entry for each socket that uses a key.
type watchedKeys struct {
	mu  sync.Mutex
	all map[*keyWatch]struct{}
}

type keyWatch struct {
	hash    store.Secret
	revoked func()
}

func (w *watchedKeys) empty() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.all) == 0
}

func (w *watchedKeys) byHash() map[store.Secret][]func() {
	w.mu.Lock()
	defer w.mu.Unlock()
	callbacks := make(map[store.Secret][]func(), len(w.all))
	for watch := range w.all {
		callbacks[watch.hash] = append(callbacks[watch.hash], watch.revoked)
	}
	return callbacks
}

// Watch implements ports.Keys.
func (k *Keys) Watch(key string, revoked func()) (stop func()) {
	w, watch := &k.watched, &keyWatch{*hashed(key), revoked}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all == nil {
		w.all = map[*keyWatch]struct{}{}
	}
	w.all[watch] = struct{}{}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.all, watch)
	}
}

// PollRevocations serves Watch until ctx ends. It polls the database because a message from
// the revoking node could be lost, or never be sent if that node dies after its commit.
func (k *Keys) PollRevocations(ctx context.Context) {
	tick := time.NewTicker(revocationPoll)
	defer tick.Stop()
	for handled := int64(-1); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			if !k.watched.empty() {
				handled = k.notifyRevoked(ctx, handled)
			}
		}
	}
}

// notifyRevoked returns the revocation count up to which all watchers are notified. After
// an error that is the old count, so the next poll retries.
func (k *Keys) notifyRevoked(ctx context.Context, handled int64) int64 {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	count, err := k.db.RevocationCount(ctx)
	if err != nil || count == handled {
		return handled
	}
	callbacks := k.watched.byHash() // after the count: a later watcher's own Check sees these revocations
	for hashes := range slices.Chunk(slices.Collect(maps.Keys(callbacks)), revocationBatch) {
		revoked, err := k.db.RevokedKeys(ctx, hashes)
		if err != nil {
			return handled
		}
		for _, hash := range revoked {
			for _, notify := range callbacks[hash] {
				notify()
			}
		}
	}
	return count
}
