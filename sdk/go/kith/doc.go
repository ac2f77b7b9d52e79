// Package kith is a client of a Kith node: it reports where a device is, and
// holds the view of which friends are near.
//
//	alice := kith.New(kith.Options{
//		URL:   node.url, // ws://HOST:PORT/v1/ws
//		Token: node.token("alice"),
//		OnFriends: func(m kith.Friends) {
//			for _, f := range m.Near {
//				entered <- f
//			}
//		},
//	})
//	bob := kith.New(kith.Options{URL: node.url, Token: node.token("bob")})
//	running.Go(func() {
//		if err := alice.Run(ctx); err != nil {
//			log.Fatal(err)
//		}
//	})
//
// It goes by the rules of the
// protocol: it keeps one connection, answers pings, keeps what is not
// acknowledged and sends it again after a reconnect, backs off with jitter, and
// knows which close codes are final. Where the device's clock is wrong it sends the
// server's time, and who stays where they are stays in sight.
//
// A Client is one device of one user. Make it with New, let Run work in a
// goroutine of its own, and call Fix whenever there is a position. What happens
// is told to the handlers of Options; View and All say who is near at any time, and
// Sharing who sees the user. Call SetBackground while nobody looks at the map.
//
// A protective [Choice], such as a hide or an SOS, is kept in memory until the server answers it,
// even if its call fails; the error then matches [ErrWaiting]. Call SignOut when the user signs out.
//
// Positions are WGS84 degrees, distances and accuracies metres, speeds m/s,
// angles degrees, times unix milliseconds.
//
// Invariants:
//
//	L1  A fix is kept until the server acknowledged or refused it, or until more
//	    than Options.Buffer wait; then the oldest is dropped and counted.
//	L2  Fixes are sent in rising Seq on every connection, from the first that is
//	    not acknowledged.
//	L3  View is what the last full `friends` said, with all that followed it. A new session
//	    that will get no position empties it.
//	L4  Close codes 4000–4099 end Run, except 4004, 4005 and a token that can be replaced;
//	    others lead to a reconnect, with full jitter between them. A server's
//	    retry_after_ms is obeyed once.
//	L5  Run owns every goroutine and ends them before it returns.
//	L6  Protective choices are sent one at a time, in the order of all calls. While
//	    one other than an SOS waits, no fix and no still is sent. After 2 s without a socket
//	    they go over HTTP, where the newest fix precedes an SOS if no other choice waits.
//	L7  Only fixes that the program reported are sent, and only with a token of the
//	    first token's user.
package kith
