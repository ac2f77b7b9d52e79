//go:build !unix

package socket

import "errors"

// directIO is false: connections use net.Conn alone.
const directIO = false

func tryReceive(uintptr, []byte) (int, error) { return 0, errors.ErrUnsupported }

func trySend(uintptr, []byte) int { return 0 }
