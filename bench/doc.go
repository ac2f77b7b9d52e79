// Package bench measures Kith at the level of its actors and of whole nodes,
// beside a peer or a floor that does the same job in the same run. It has no
// code of its own but in tests: `make bench` runs it, docs/benchmarks.md says
// how to read it.
//
// Rules of measuring:
//
//	B1  A ratio is made of figures of one run: the two sides take turns, and the
//	    median of the rounds' ratios counts.
//	B2  Whatever a side was asked to do it must have done: every benchmark counts
//	    the work at its end and fails if some of it is missing.
//	B3  What makes the load shares the machine, and its cost is in the figure.
//	B4  Memory is measured in a process that does nothing else, after a garbage
//	    collection.
//	B5  Latency counts from the moment at which a fix was to be sent, whether or
//	    not the sender was late.
//
// Workloads, beside the comments of the benchmarks:
//
//   - Proxied sockets are those of 1,000 users at 2,000 fixes/s on three nodes.
//   - History is written with fsync. On PostgreSQL, one connection commits 334 fixes at a time, as
//     a node with 200,000 users does; CPU time is that of client and server. The archive is on SeaweedFS.
//
// Environment variables:
//
//	KITH_BENCH_CENTRIFUGO  Centrifugo's binary, which make bench-rivals builds in bin/.
//	                       Without it, make bench skips Centrifugo.
//	TMPDIR                 The location of the databases, and so the disk that is measured.
//
// make bench-doc rewrites the tables of "Nodes and components" in docs/benchmarks.md. Update the
// other figures by hand; go test ./docs then says what to change in the README. To compare two
// commits, run make bench-save on the first and make benchdiff on the second. The targets that
// take AT=commit build that commit themselves.
package bench
