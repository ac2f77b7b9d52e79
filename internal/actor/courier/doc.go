// Package courier carries actors' messages between nodes. What the host sends to actors
// elsewhere it packs into batches for a Link, and what comes over the link it unpacks
// for the host. types.go lists the messages that can cross.
//
// Nodes of different releases must understand each other:
//
//   - A new type needs a row in messageTypes. Never reuse a number.
//   - Older nodes ignore a new field, and send its zero value. To rename a field, keep the old name in a cbor tag.
//   - List a new enumeration value in enumerations. Older nodes drop messages that use it.
//
// Invariants (tests say TestC1_…):
//
//	C1  Every field of a message crosses, but for those that mean something on one node
//	    only. A test looks for fields that were forgotten.
//	C2  Times of the server's clock cross as ages, so that two nodes need not agree on
//	    what time it is. The time of a fix is the same everywhere.
//	C3  Items of a kind or with a value that this version does not know are counted and
//	    left out, and so is what cannot be true. Fields that it does not know are passed
//	    over. No input makes it panic, and memory grows linearly with the input.
//	C4  While a link is slow, only the newest position of each pair waits.
//	C5  A message for several actors at one node crosses once. A long list of
//	    recipients that repeats crosses once too.
//	C6  What waits for a node has a bound. Beyond it all is dropped, and both nodes
//	    resync. An application's messages have their own queue, see C11.
//	C7  A batch has at most 256 KiB. A message waits until the last batch is 1 ms old,
//	    unless it is an application's message or part of an Ask.
//	C8  A message of up to 16 MiB arrives whole or not at all. If a part is lost, both
//	    nodes resync.
//	C9  Every mesh.Node in a received message of the table is the sender's node.
//	C10 An application's message crosses if both nodes list its type in Config.Types. If not,
//	    or if it is too large, it fails alone: it is logged without its contents, and its asker
//	    or its tracking sender is told why.
//	C11 The queue for an application's actors takes turns with that for the built-in ones, batch
//	    by batch. When it is full it refuses new messages as in C10, except those that end a
//	    monitor or an Ask.
//	C12 A sender writes a few messages itself if the link is idle, and never waits for it. A
//	    burst is batched, and order is kept either way.
//
// Told and Hello carry the positions and have a custom encoding. Other messages are CBOR, because JSON cannot
// carry geo.Point or NaN, and gob loses pointers to zero values. Both ends of a link remember long lists of
// recipients, so a room's broadcast names its audience in 12 bytes. The alternative, a relay actor, would need its
// own list of peers, and repairs of that list.
package courier
