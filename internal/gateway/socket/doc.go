// Package socket serves clients' WebSockets (docs/asyncapi.yaml). It knows nothing of actors.
//
// Hub is every connection of the node, for those who speak to clients: the
// actors' host and the history writer. Sockets takes new connections. A Conn is
// one connection (conn.go). Its reading goroutine owns its input (conn_read.go, conn_handle.go,
// conn_report.go), and a mutex guards its output (writer.go) and its deadlines (conn_deadlines.go).
// On Linux a plain TCP connection is parked while it is
// idle, and a poller becomes its reading goroutine when input arrives
// (poller_linux.go, descriptor_linux.go). Code on that goroutine must call
// Conn.mayBlock before it waits. Writes are made by a
// shared pool (writer_pool.go), by at most one goroutine for each connection; one
// that has to wait for its client leaves the pool first (writer.go).
// What waits is kept as state, the newest of
// each friend (writer_view.go), and not as a backlog. One timing wheel
// (wheel.go, pulse.go) serves the deadlines of all connections.
//
// Queues and what bounds them: events of one connection, 64 (a client that does
// not read its own answers is not read from; one that leaves notices unread is
// closed 4101); the view of one connection, one entry for each friend; batches
// not yet durable, three numbers a connection, however many they are; what a caller
// has used up (edge.Allowances), 80 bytes for each caller until all of it can be had again;
// messages of watched users, 64 of each, at most 8 users (hub_trace.go); the queues of
// the writer pool and of acknowledgements, one entry for each connection.
//
// Invariants (cited by tests as TestGW1_…):
//
//	GW1  After connect is accepted, `connected` is the first frame; the `ok` of
//	     radius precedes the view that follows from it.
//	GW2  Before connect only connect is taken, everything else is answered
//	     not_connected; after ConnectWithin the connection is closed 4004.
//	GW3  An actor is attached only for a valid token of a user who exists, and
//	     every Attach is followed by one Detach.
//	GW4  An ack of S covers no fix of this connection that is on its way, and
//	     what is accepted and durable is acknowledged. Fixes reach the actor in
//	     rising seq. A refused fix gets its error and is nowhere else.
//	GW5  After a loss there is no ack on that connection, and once history takes
//	     fixes again it is closed 4104, so that the client sends again.
//	GW6  A call to the accounts takes at most CallWithin; its errors become codes
//	     of one table, and nothing of their text gets out.
//	GW7  A connection lives no longer than its token: `expiring` before the end,
//	     4002 at the end. A fresh token must be of the same user.
//	GW8  Who may not connect is refused before the upgrade: origin, subprotocol,
//	     readiness, limits. What is refused for now says when to come back.
//	GW9  What is pushed to a connection that is open reaches the client, in
//	     order for events, with v rising for views; calls for connections that
//	     are gone do nothing.
//	GW10 A client that is silent is pinged after PingEvery, and closed 4102 if it
//	     sends no frame within PongWithin although it has read the ping.
//	GW11 A user gets FixesPerS frames a second over all connections, with bursts;
//	     what is beyond is refused too_many. More than ten times that for five
//	     seconds on one connection is 4005. A reconnect brings nothing fresh.
//	GW12 A drain tells each client its own time to come back, closes 4100 paced
//	     over the window, and ends with its context or a second call.
//	GW13 No bytes of a client end anything but its own connection, and its memory
//	     grows only with bytes that have arrived.
//	GW14 Conflation is exact: after everything is written the client has what the
//	     actor sees; nobody is gone who was not near; `entered` is never lost.
//	GW15 A client that takes no byte for StallAfter is closed 4101. One that reads
//	     slowly stays, with bounded memory, and gets the newest of each friend.
//	GW16 Metrics and logs hold no user, no token and no position.
//	GW17 A panic ends one connection, with 4103. After Stop no goroutine and no
//	     file descriptor of the hub is left.
//	GW19 A polled connection has no goroutine while it is idle, and at most one
//	     reader otherwise. A poller never waits for a client, the store or an actor.
//	GW20 With ack_delay_ms over a second, the ack of a single fix waits for the next frame,
//	     for the excess at most. No other ack is held.
//	GW21 After connect a client has every active SOS and none that has ended, or it is
//	     closed 4104.
//	GW22 With ack_delay_ms, a `fix` may wait for its commit, for less than that and less than a
//	     second. A first fix, a backlog and the fixes of a user with an SOS do not wait. The
//	     client's next message and the end of the connection end the wait.
//	GW23 A client that asks for `allowed` gets the newest content, and never the same twice in
//	     a row. Only a logged change of its user's rules or rooms causes a read.
//
// Decided here: a binary message closes 4000, since such a client was written
// for something else. A `fixes` frame counts as one frame for the rate and by
// its fixes against a backlog bucket, so that a device can send what it gathered
// without a network; a frame that is too much for it waits its turn. A token that
// only the leeway let in lives to the end of the leeway. Loopback addresses have no
// connect rate of their own: a proxy there stands for many clients.
//
// # Cost of I/O
//
// System calls are most of a fix's cost. A reader borrows a buffer only for the read. The pool of writers saves a
// goroutine per update, and under load more updates share a write. The acknowledgements of a group commit are
// spread over 25 ms, because a burst would delay positions.
//
// A poller handles complete fixes, stills and pings itself. If a frame may block, the poller's goroutine stays
// with that connection, and a new goroutine continues polling. The new one runs first, so fixes take precedence
// over logins. All transports therefore share one blocking implementation of the protocol. Other systems than
// Linux need a goroutine per connection. So does TLS, which a node uses for its own HTTPS listener and for sockets
// that another node proxies to it.
//
// Event-loop libraries such as nbio bring their own HTTP and TLS stacks, and their handlers must not block, so
// they would need a second implementation of the protocol. Their write buffers are of no use here.
package socket
