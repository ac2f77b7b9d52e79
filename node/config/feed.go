package config

import (
	"github.com/kith-nearby/kith/internal/feed/discovery"
	"github.com/kith-nearby/kith/internal/feed/ring"
)

// Feed publishes live positions to other services. It is off unless one of its keys is set.
type Feed struct {
	// Ring is a fixed list of Redis servers, each URL or URL#NAME.
	Ring []string `koanf:"ring"`
	// Etcd lists the members of the etcd cluster that holds a changeable ring.
	Etcd []string `koanf:"etcd"`
}

// Enabled reports whether the feed is on.
func (f *Feed) Enabled() bool { return len(f.Ring)+len(f.Etcd) > 0 }

func (f *Feed) validate(fs *Faults) {
	if len(f.Ring) > 0 {
		if _, err := ring.Fixed(f.Ring); err != nil {
			fs.add("feed.ring", err.Error(), "list each server once, as redis://HOST:PORT or redis://HOST:PORT#NAME")
		}
		if len(f.Etcd) > 0 {
			fs.add("feed.ring", "is set together with feed.etcd", "remove one; kith feed ring add stores servers in etcd")
		}
	}
	if err := discovery.CheckEndpoints(f.Etcd); err != nil {
		fs.add("feed.etcd", err.Error(), "list the client URLs of etcd, such as http://127.0.0.1:2379")
	}
}
