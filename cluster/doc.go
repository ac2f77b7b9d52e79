// Package cluster is who is here, and the streams to them. Members is gossip
// (memberlist): its View says which instances there are, each with a small number.
// Streams carries batches of bytes to those numbers, and knows nothing of
// what is in them.
//
// It is a part of the server. Applications must not import it, because any release may change it.
//
// Members (tests say TestM1_…):
//
//	M1  An instance has one number, from 1, for as long as it is remembered: Forget
//	    after it has gone. Then another may get it, as late as can be. A process that
//	    registers again keeps its number, and its former instance gets a new one.
//	M2  Of a name the latest epoch alone is here, and of a process its latest life,
//	    whatever gossip still shows.
//	M3  Look tells each death once, and who said goodbye from who died.
//	M4  Who crashes, leaves, drains or returns is seen so by all. A return is another
//	    instance.
//	M5  Nodes of another stage, with other Settings or without a common secret are never seen.
//	M6  A node that the registry lists and gossip does not show is joined, again and again.
//	M7  What memberlist calls only notes: it neither waits nor calls memberlist.
//	M8  A node that leaves waits for its goodbye no longer than it may.
//	M9  Who has met the others knows all who are here. One that does not answer keeps
//	    nobody from that.
//	M10 A node that leaves tells each member directly, so none that it reaches records a death.
//	M11 A presumed death can be taken back only while gossip still shows the member.
//
// Links (tests say TestL1_…):
//
//	L1  Batches arrive whole, once, and in the order of Send.
//	L2  When a batch between two nodes is lost, both are told to resync. So are two that meet
//	    for the first time, or after either has given the other up.
//	L3  A node that takes nothing is waited for, with a window of 1 MiB under way.
//	    Without a stream, Send buffers nothing.
//	L4  A stream begins only between two that know the same secret and mean each other's
//	    present life.
//	L5  A new life of this process, or of the other, begins new streams.
//	L6  Close delivers what was sent. After Kill, and after Close, nothing runs.
//	L7  A stream that breaks loses nothing: the next one between the same lives resends
//	    the batches that have not arrived, unless L12 applies.
//	L9  A stream ends if the other node's hello takes 5 s, or if that node falls silent; see
//	    Config.Keepalive. A node whose Receive waits is not silent.
//	L10 Enqueue and Flush never wait.
//	L11 A Turn that blocks delays later batches by at most 10 ms.
//	L12 A member that has no stream and has been silent for as long as L9 allows is given up.
//	    The link tells the Receiver and drops the queued batches. Send fails until the next stream.
//	L13 A Receiver can tell the first stream to a new or returning member from a loss.
package cluster
