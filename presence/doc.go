// Package presence has the types in which an application meets the location server: the ids of
// users and rooms, and positions.
//
//	user, err := presence.ParsePublicID("alice")
//	if err != nil {
//		log.Fatal(err)
//	}
//	p := &presence.Position{User: user, At: geo.Point{Lat: 471_410_000, Lng: 95_210_000}}
//	fmt.Println(p.AsArea())
//
// A room actor receives them in an actors.RoomEvent. A position is a secret, so no type here prints its coordinates.
package presence
