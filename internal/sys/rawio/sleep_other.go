//go:build !linux

package rawio

import "time"

// Sleep is time.Sleep on this system.
func Sleep(d time.Duration) { time.Sleep(d) }
