package presence

import (
	"fmt"

	"github.com/kith-nearby/kith/geo"
)

// Stop is a run of consecutive fixes that agree, and so a spot at which a user may be staying.
// It crosses between nodes, so its fields are never renamed.
type Stop struct {
	At     geo.Point // the weighted mean
	Weight float32   // of At, in 1/m²
	Best   float32   // the best accuracy among its fixes, in metres
	Fixes  uint8     // 0 = there is no stop

	Since, Last Millis // of its first and last fix

	Speed     float32 // m/s, of its only fix; 0 = it is not moving
	Suspect   bool    // its only fix looks like a stray
	Unvouched bool    // it may be one, since nothing says where the user was before
	Sparse    bool    // it has one fix, and the previous one was minutes earlier
	Jumped    bool    // its only fix is out of reach of the previous one
	Coarse    bool    // a coarse fix has followed, so the device may rest elsewhere
	Settled   bool    // it has lasted long enough to be a stay
	Due       Millis  // when it settles without another report, by the server's clock; 0 = never
}

// Format prints only the number of fixes. No verb prints the position.
func (s Stop) Format(f fmt.State, _ rune) { _, _ = fmt.Fprintf(f, "stop(fixes=%d)", s.Fixes) }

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
