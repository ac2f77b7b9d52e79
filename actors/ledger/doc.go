// Package ledger is the actor that keeps in Redis which rooms this instance serves and who
// is in them. State is its Core; there is one a node, and none without a Redis.
//
// It is a part of the server. Applications must not import it, because any release may change it.
//
// How it works. Each room says again and again who is in it (protocol.Roll). The ledger
// compares that with what it has written, and asks Redis for one change after the other,
// so no two of them can come in the wrong order. Pins and releases precede peer writes.
//
// On a single node (New) rooms do not wait for the ledger, and are served while Redis is
// down. In a cluster (NewShared) the pin decides which node serves a room: users ask for
// the owner with FindRoom, and a room serves only while it has a Grant.
//
// Invariants, at rest and with a Redis that answers:
//
//	L1  Redis has a room under this instance iff the room is served here, and its peers
//	    are those of the last Roll.
//	L2  What came late, or was lost with a Redis, is mended within Look: by the index of
//	    this instance, of which the rest is deleted.
//	L3  A new life of the instance writes everything anew. What stands there under the
//	    old one is the reaper's.
//	L4  Memory: one entry a room and a peer, and one page of the index.
//
// In a cluster, at all times:
//
//	L5  A room has a Grant only while it is pinned to this instance, and no longer than
//	    the instance's last heartbeat allows.
//	L6  On a drain, a pin is released only after the room has confirmed that it stopped.
package ledger
