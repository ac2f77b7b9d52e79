package account

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/internal/store"
)

const revocationBatch = 5000 // keys per query

// watchedKeys has one callback for each socket that uses a key.
type watchedKeys struct {
	mu  sync.Mutex
	all map[store.Secret][]*func()
}

func (w *watchedKeys) hashes() []store.Secret {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Collect(maps.Keys(w.all))
}

// Watch implements ports.Keys.
func (k *Keys) Watch(key string, revoked func()) (stop func()) {
	w, hash := &k.watched, *hashed(key)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all == nil {
		w.all = map[store.Secret][]*func(){}
	}
	w.all[hash] = append(w.all[hash], &revoked)
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.all[hash] = slices.DeleteFunc(w.all[hash], func(f *func()) bool { return f == &revoked }); len(w.all[hash]) == 0 {
			delete(w.all, hash)
		}
	}
}

// Revoked notifies the watchers of a key that the change log reports as revoked.
func (k *Keys) Revoked(hash store.Secret) {
	k.watched.mu.Lock()
	watchers := slices.Clone(k.watched.all[hash])
	k.watched.mu.Unlock()
	for _, notify := range watchers {
		(*notify)()
	}
}

// Recheck looks up all watched keys, for a node that has missed entries of the change log.
func (k *Keys) Recheck(ctx context.Context) error {
	for hashes := range slices.Chunk(k.watched.hashes(), revocationBatch) {
		revoked, err := k.db.RevokedKeys(ctx, hashes)
		if err != nil {
			return err
		}
		for _, hash := range revoked {
			k.Revoked(hash)
		}
	}
	return nil
}
