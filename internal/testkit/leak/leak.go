// Package leak looks for goroutines that tests have left behind.
package leak

import (
	"fmt"
	"os"
	"time"

	"go.uber.org/goleak"
)

// patience is how long goroutines may take to end after the last test: goleak's
// own half second is too short while all cores are busy with something else.
const patience = time.Minute

// Check runs tests and then end, unless that is nil, and returns the code to exit
// with: 1 if all passed and a goroutine is left.
func Check(run func() int, end func()) int {
	code := run()
	if end != nil {
		end()
	}
	if code != 0 {
		return code
	}
	if err := find(patience); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// find returns what is left after so long.
func find(within time.Duration) error {
	began := time.Now()
	for {
		err := goleak.Find()
		if err == nil || time.Since(began) >= within {
			return err
		}
	}
}
