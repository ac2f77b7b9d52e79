package sqlite

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// private is the mode of all files of a database: positions are read by nobody but
// the user who runs the node. SQLite gives the mode of the database to the files
// that it makes beside it.
const private fs.FileMode = 0o600

// suffixes name the files of a database: itself, and those beside it.
var suffixes = [...]string{"", "-wal", "-shm", "-journal", "-owner", "-owner-journal"}

// create makes an empty file that only its owner can read, if there is none, and
// reports whether it did.
func create(path string) (made bool, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR, private)
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("%w (%w)", ErrAccess, err)
	}
	return true, errors.Join(adopt(f), f.Close())
}

// narrow takes from others what they may do with the files of a database. It opens
// none: closing one would end the locks that this process has on it.
func narrow(path string) error {
	var errs []error
	for _, suffix := range suffixes {
		info, err := os.Stat(path + suffix)
		if err == nil && info.Mode().IsRegular() && info.Mode().Perm()&^private != 0 {
			errs = append(errs, os.Chmod(path+suffix, info.Mode().Perm()&private))
		}
	}
	return errors.Join(errs...)
}

// checkHeader finds files that are no database before SQLite writes to them.
// SQLite itself takes any file shorter than its header for an empty database.
func checkHeader(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	head := make([]byte, 16)
	n, _ := f.Read(head)
	if n > 0 && string(head[:n]) != "SQLite format 3\x00" {
		return fmt.Errorf("%w", ErrNotDB)
	}
	return nil
}
