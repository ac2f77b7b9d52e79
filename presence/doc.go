// Package presence has the types in which an application meets the location server: the ids of
// users and rooms, and positions.
//
//	user, err := presence.ParsePublicID("alice")
//	p := &presence.Position{User: user, At: at, Precision: presence.Exact}
//	fmt.Println(p.AsArea()) // position(user=alice live area)
//
// A room actor receives them in an actors.RoomEvent. A position is a secret, so no type here prints its coordinates.
package presence
