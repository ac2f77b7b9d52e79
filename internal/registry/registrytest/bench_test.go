package registrytest

import (
	"fmt"
	"testing"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// A simulation of thousands of histories stands or falls with this.
func BenchmarkRedis(b *testing.B) {
	r := NewRedis(registry.Default())
	var lives []registry.Life
	for i := range 7 {
		life := registry.Life{Instance: model.Instance{Name: fmt.Sprintf("n%d", i)}, Boot: "b"}
		life.Epoch = r.Do(registry.Register{Name: life.Name, Boot: life.Boot}).(registry.Done).Epoch
		lives = append(lives, life)
		for j := range 2 {
			id := presence.RoomID(fmt.Sprintf("r%d.%d", i, j))
			r.Do(registry.Pin{Life: life, Room: id})
			r.Do(registry.UpsertPeer{Life: life, Room: id, Epoch: latest, Peer: "p", Guest: "g", Version: 1})
		}
	}
	b.Run("Beat", func(b *testing.B) {
		b.ReportAllocs()
		for i := range b.N {
			r.Do(registry.Beat{Life: lives[i%7], Marker: "m"})
		}
	})
	b.Run("Upsert", func(b *testing.B) {
		b.ReportAllocs()
		for i := range b.N {
			r.Do(registry.UpsertPeer{Life: lives[i%7], Room: "r0.0", Epoch: latest, Peer: "p", Guest: "g", Version: uint64(i + 2)})
		}
	})
	b.Run("List", func(b *testing.B) {
		b.ReportAllocs()
		for range b.N {
			r.Do(registry.List{})
		}
	})
	b.Run("Sweep", func(b *testing.B) {
		b.ReportAllocs()
		for range b.N {
			r.Do(registry.Sweep{})
		}
	})
}
