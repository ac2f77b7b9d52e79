// Package feed subscribes to Kith's location feed. A Subscriber follows users, or the
// strangers around a place, and keeps following them when the ring of Redis servers changes
// or a connection breaks.
//
//	s, err := feed.Open(ctx, feed.Options{Etcd: []string{"http://etcd1:2379"}, Stage: "dev"})
//	if err != nil {
//		log.Panic(err)
//	}
//	defer s.Close()
//	if _, err := s.Follow("alice", "bob"); err != nil {
//		log.Panic(err)
//	}
//	for p, err := s.Next(ctx); err == nil; p, err = s.Next(ctx) {
//		fmt.Println(p.User, "has moved")
//	}
//
// Delivery is at most once, and there is no history: a subscription starts with the next
// position that is published. docs/feed.md describes the feed and its privacy rules.
package feed
