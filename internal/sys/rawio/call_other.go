//go:build !unix

package rawio

import "errors"

// Supported reports whether Receive and Send work on this system.
const Supported = false

// Receive always fails on this system.
func Receive(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }

// Send sends nothing on this system.
func Send(uintptr, []byte) int { return 0 }
