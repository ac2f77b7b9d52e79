//go:build !unix

package sqlite

import "os"

// adopt does nothing: files inherit the permissions of their folder.
func adopt(*os.File) error { return nil }
