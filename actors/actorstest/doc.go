// Package actorstest runs many Cores in one test, in virtual time and from one seed:
//
//	w := actorstest.NewWorld(1, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
//	w.Faults = actorstest.Faults{Delay: 50 * time.Millisecond, Reorder: true}
//	w.Add(host.Spec{Kind: actors.FirstAppKind, New: actors.Persist(func() *counter { return &counter{} })}, true)
//	visits := actors.Name{Kind: actors.FirstAppKind, Key: "visits"}
//	fmt.Println(w.Request(visits, next{}))
//	w.Kill(visits)
//	fmt.Println(w.Request(visits, next{}))
//
// A [World] delivers messages with delay, out of order, twice or not at all. Everything that happens
// follows from the seed, so a failure can be repeated. Actors may have clocks of their own, stand still for
// a while, and die together, as those of one process do. Their timers, requests, children and saves run
// through the same code as on a node.
//
// A [Room] tests a room actor.
package actorstest
