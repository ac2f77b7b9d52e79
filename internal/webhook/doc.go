// Package webhook tells other services who has come near whom and who has gone, by HTTP
// requests that are signed as Standard Webhooks 1.0 asks.
//
// How it works. The users' actors publish each transition of their views. Publish queues
// it, and never waits. A recorder writes the queue to the store in groups, and the store
// makes an event of each transition that is news. For each endpoint a sender takes the
// events from the store, sends them, and removes those that were taken. What waits for an
// endpoint that is away stands in the store and not in memory. From time to time what was
// told is compared with the users' views: that finds what a crash has left, or what was
// lost.
//
// Arrivals, departures and SOS calls share that queue; store.Alerts adds them. The store
// adds friendship events in the transaction that changes the friendship, and
// notifications wherever it queues a Web Push message.
//
// Invariants:
//
//	W1  An event is sent until it was taken (answered with 2xx), or was refused more often
//	    than Retries has pauses. It keeps its id and its body. A notification is instead
//	    sent until it is taken, expires or is withheld, with the user's current name.
//	W2  Of one pair and endpoint only the first event that waits is sent. Other pairs do
//	    not wait for it.
//	W3  At rest, who applies events of rising n has the views that GET /v1/nearby shows.
//	W4  After a restart nobody is told anything about those who are back within the grace.
//	W5  No request goes to an address that is not public, unless the endpoint is Private,
//	    whatever its name resolves to; no redirect is followed. Behind Endpoint.Proxy
//	    this holds only as far as local DNS agrees with the proxy's.
//	W6  Memory: MaxQueued transitions, and a round of events (maxRound, and twice as
//	    many of an SOS) for each endpoint.
//	W7  No event, log, error or metric has a position. Neither has one a secret, or a URL.
//	W8  429, 410 and Retry-After pause the whole endpoint, and use up no retry.
//	W9  In a cluster, a process checks only its own users and the views that no running
//	    node has taken over. It ends no such view while a running node is unreachable.
//	W10 The first attempt of an SOS waits for no pause, and for no event but earlier ones of
//	    its sequence. Its retries wait only for the pauses that such events have caused,
//	    and otherwise at most a minute.
package webhook
