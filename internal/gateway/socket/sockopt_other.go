//go:build !linux

package socket

import "time"

// unsent is 0: what the kernel holds cannot be known here.
func unsent(stream) int { return 0 }

// giveUpAfter does nothing here; pings find dead connections.
func giveUpAfter(stream, time.Duration) {}

// openFiles is 0: not known.
func openFiles() int { return 0 }
