// Package backoff limits the pause before a reconnect, for the Go client and the phones of bench/node.
package backoff

import "time"

// Bound is the longest pause after so many earlier failures in a row.
func Bound(failures int) time.Duration {
	return min(500*time.Millisecond<<min(failures, 10), 20*time.Second)
}
