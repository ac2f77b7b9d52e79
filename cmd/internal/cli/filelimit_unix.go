//go:build unix

package cli

import "syscall"

// openFiles is the limit of open files that a node of this user would have: Go
// raises the soft limit to the hard one.
func openFiles() uint64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return limit.Max
}
