package app

import (
	"fmt"

	"github.com/kith-nearby/kith/actors/host"
)

// AddServices lets the program add its handlers to the node's. register may be nil. The host
// panics on a second handler for one type; that becomes an error.
func AddServices(services *host.Services, register func(*host.Services)) (err error) {
	if register == nil {
		return nil
	}
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("node.Options.Services panicked: %v; register each request type once, and only your own types", v)
		}
	}()
	register(services)
	return nil
}
