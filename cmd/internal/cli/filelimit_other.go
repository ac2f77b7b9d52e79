//go:build !unix

package cli

// openFiles returns 0: the limit is unknown.
func openFiles() uint64 { return 0 }
