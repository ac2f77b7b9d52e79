package geo_test

import (
	"fmt"
	"log"

	"github.com/kith-nearby/kith/geo"
)

func Example() {
	vaduz, err := geo.FromDegrees(47.141, 9.521)
	if err != nil {
		log.Fatal(err)
	}
	schaan := geo.Point{Lat: 471_650_000, Lng: 95_090_000}
	fmt.Printf("%.1f km from %v\n", geo.Distance(vaduz, schaan)/1000, vaduz)
	// Output: 2.8 km from (hidden)
}
