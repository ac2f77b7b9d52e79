package publisher

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"sync"

	"github.com/kith-nearby/kith/internal/feed/discovery"
	"github.com/kith-nearby/kith/internal/feed/ring"
)

func (p *Publisher) useFixedRing() error {
	r, err := ring.Fixed(p.opt.Ring)
	if err != nil {
		return err
	}
	p.apply(r, 0)
	p.synced.Store(true)
	return nil
}

// followEtcd starts watching the ring, and waits for the first read to succeed or fail.
func (p *Publisher) followEtcd() (err error) {
	if p.etcd, err = discovery.Open(p.ctx, p.opt.Etcd, p.opt.Stage); err != nil {
		return err
	}
	read := make(chan struct{})
	p.running.Go(func() {
		var first sync.Once
		var logged string
		p.etcd.Watch(p.ctx, func(s discovery.Stored) {
			p.update(s)
			first.Do(func() {
				if len(s.Ring.Slots) == 0 && !errors.Is(s.Problem, discovery.ErrNoRing) {
					p.loadCache()
				}
				close(read)
			})
			if s.Problem == nil {
				logged = ""
			} else if s.Problem.Error() != logged {
				logged = s.Problem.Error()
				p.opt.Log.Warn("cannot read the feed ring; keeping the last one", "slots", len(p.routing().table), "err", s.Problem)
			}
		})
	})
	<-read
	p.running.Go(p.vote)
	return nil
}

func (p *Publisher) update(s discovery.Stored) {
	defer p.synced.Store(s.Problem == nil)
	// Revisions alone do not identify a ring: they repeat when etcd is restored or replaced.
	if now := p.routing(); len(s.Ring.Slots) == 0 || s.Revision == now.revision && reflect.DeepEqual(s.Ring, now.ring) {
		return
	}
	p.apply(s.Ring, s.Revision)
	p.opt.Log.Info("feed ring applied", "revision", s.Revision, "slots", len(s.Ring.Slots), "standbys", len(s.Ring.Standbys))
	if err := saveCache(p.opt.CacheFile, s.Ring); err != nil {
		p.opt.Log.Warn("cannot cache the feed ring; the feed will need etcd after a restart", "err", err)
	}
}

// loadCache applies the ring of the previous run. It ignores a missing or damaged file.
func (p *Publisher) loadCache() {
	data, _ := os.ReadFile(p.opt.CacheFile)
	if r, err := ring.Decode(data); err == nil {
		p.apply(r, 0)
	}
}

// saveCache replaces the file atomically. Only its owner can read it.
func saveCache(path string, r ring.Ring) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(r.Encode())
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
