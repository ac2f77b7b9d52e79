package presence_test

import (
	"fmt"
	"log"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

func Example() {
	user, err := presence.ParsePublicID("alice")
	if err != nil {
		log.Fatal(err)
	}
	p := &presence.Position{User: user, At: geo.Point{Lat: 471_410_000, Lng: 95_210_000}}
	fmt.Println(p.AsArea())
	// Output: position(user=alice live area)
}
