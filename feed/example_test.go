package feed_test

import (
	"context"
	"fmt"
	"log"

	"github.com/kith-nearby/kith/feed"
)

func Example() {
	ctx := context.Background()
	s, err := feed.Open(ctx, feed.Options{Etcd: []string{"http://etcd1:2379"}, Stage: "dev"})
	if err != nil {
		log.Panic(err)
	}
	defer s.Close()
	if _, err := s.Follow("alice", "bob"); err != nil {
		log.Panic(err)
	}
	for p, err := s.Next(ctx); err == nil; p, err = s.Next(ctx) {
		fmt.Println(p.User, "has moved")
	}
}
