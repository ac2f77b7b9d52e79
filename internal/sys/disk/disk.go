// Package disk measures the free space of file systems.
package disk

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// Space is the capacity of a file system, in bytes.
type Space struct {
	Free uint64 // excludes what is reserved for root
	Size uint64
}

// Low reports whether less than a tenth and less than 10 GiB are free.
func (s Space) Low() bool { return s.Free < min(s.Size/10, 10<<30) }

// Of measures the file system that holds path, or would hold it once created.
// It returns false if the file system or the operating system does not tell.
func Of(path string) (Space, bool) {
	for {
		s, err := measure(path)
		if parent := filepath.Dir(path); errors.Is(err, fs.ErrNotExist) && parent != path {
			path = parent
			continue
		}
		return s, err == nil && s.Size > 0
	}
}
