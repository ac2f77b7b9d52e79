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
		log.Panic(err)
	}
	at, err := geo.FromDegrees(47.141, 9.521)
	if err != nil {
		log.Panic(err)
	}
	p := &presence.Position{User: user, At: at, Precision: presence.Exact}
	fmt.Println(p.AsArea())
	// Output: position(user=alice live area)
}
