// Package push keeps browsers' Web Push subscriptions and sends their messages (RFC 8030,
// 8291 and 8292), and does the same for ntfy topics. The store queues a message in the transaction
// that causes its alert, and every process sends the messages that it claims. See docs/push.md.
//
// Invariants:
//
//	P1  A message is retried until it is accepted, is rejected or expires. It can be sent twice.
//	P2  A subscription has one queue for SOS messages and one for all others. Each is sent in
//	    order, and the two share no request slots.
//	P3  One user or one push service cannot occupy all slots, and neither can retries.
//	P4  No request goes to an address that is not public, unless Config.Private or NtfyServer allows it.
//	P5  All Web Push bodies have the same length, and no request contains a position.
//	P6  No attempt begins after the consent that allowed its message has ended; see store.PushMessage.Withheld.
//	P7  No log line, error or metric contains a key, a name, a user id, or more of an endpoint than its host.
//	P8  Ordinary messages leave SOS messages a share of ntfy.sh's limits, and a 429 pauses only them.
//	P9  A subscription is failing from a failed attempt until a message is accepted or it is renewed.
//	P10 During a friend's SOS, any other message to Apple's service is followed by that SOS.
package push
