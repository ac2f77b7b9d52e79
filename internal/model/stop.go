package model

import (
	"fmt"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Stop is the last fix that places have followed. It crosses between nodes, so its fields are never renamed.
type Stop struct {
	At   geo.Point
	Last presence.Millis
	Best float32 // its accuracy in metres
}

// Format prints s without its position, whatever the verb.
func (s Stop) Format(f fmt.State, _ rune) { _, _ = fmt.Fprintf(f, "stop(last=%d)", s.Last) }

// Region is what a tracking app says of the regions that it monitors itself.
type Region uint8

// The values of Region.
const (
	NoRegion   Region = iota
	InRegion          // the app will report when the device leaves it
	LeftRegion        // the device is on its way
)

// Power is the state of a device's battery, which apps also report without a new fix.
type Power struct {
	Level    float32 // 0 to 1
	Known    bool    // Level is set
	Charging bool
}
