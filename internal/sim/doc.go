// Package sim is a simulated population: people with homes, friends, phones and
// ways, who talk to a node over real WebSockets by the client rules, and an
// oracle that knows where each of them is and checks what the others are shown.
//
// How it works. A Population is made from a seed (people.go, graph.go). Each
// person walks, drives, rides or stays (walk.go), and a phone reports that with
// jitter, a battery, and now and then a fix that is late, coarse or sent twice. Some
// phones give only approximate locations (phone.go). All of them are moved by one schedule (schedule.go) through
// clients of sdk/go, whose line can be cut or frozen (line.go), or through
// tracking apps (tracker.go). The oracle keeps
// what each person reported (track.go) and judges by brute force (oracle.go,
// receipt.go), with geometry of its own (sphere.go). Recording and
// Population.WriteCSV make files for `kith replay` and `kith import friends`.
//
// The oracle checks views while people move. Checking only at rest would miss transient errors, and
// asking the node for positions would compare it with itself. It considers every position that the
// node may have had during a window of time. A friend must be shown if all pairs of those positions
// are clearly within the radius, must not be if all are clearly beyond it, and must neither enter
// nor leave in between (nearness.go). The window is --tolerance,
// extended on a busy machine so that a stall is not an error. Shorter errors go unnoticed.
// twin_test.go tests the oracle against deliberately wrong servers.
//
// Invariants:
//
//	M1  The same seed and settings make the same people, friends and ways.
//	M2  What the oracle calls a fault is one whatever order the messages under
//	    way arrive in: a person may be at any position that was reported and is
//	    not surely outdated, and is judged only while surely present.
//	M3  At rest, with everything acknowledged and nothing under way, each pair of
//	    friends is judged by their last positions.
//	M4  The oracle shares no code with the server: not its geometry, not its
//	    frames.
//	M5  Memory is bounded per person: tracks keep the last marksKept reports, the
//	    clients as many as fit in between.
//	M6  Run owns every goroutine and ends them before it returns.
package sim
