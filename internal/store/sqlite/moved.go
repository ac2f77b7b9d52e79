package sqlite

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// MovedSuffix names the marker beside a database that has been copied to PostgreSQL. It is a
// file of its own, so that the database and its backups stay as their release wrote them.
const MovedSuffix = ".moved"

// MarkMoved makes Open and Restore refuse the database at path until the marker is deleted.
// Errors show destination, so it must contain no password. The caller should have the database
// open, so that a node that waits for it finds the marker.
func MarkMoved(path, destination string) error {
	marker := path + MovedSuffix
	if _, err := create(marker); err != nil {
		return err
	}
	if err := os.WriteFile(marker, []byte(destination+"\n"), private); err != nil {
		return err
	}
	if err := syncPath(marker, os.O_RDWR); err != nil {
		return err
	}
	_ = syncPath(filepath.Dir(marker), os.O_RDONLY) // not every file system can flush a directory
	return nil
}

// CheckNotMoved fails if the database at path has the marker of MarkMoved. It fails even if the
// database has been deleted, because a node would otherwise serve an empty one.
func CheckNotMoved(path string) error {
	marker := path + MovedSuffix
	if _, err := os.Lstat(marker); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("%w (%w)", ErrAccess, err)
	}
	where := "PostgreSQL"
	text, _ := os.ReadFile(marker) // an unreadable or empty marker counts too
	if destination := strings.TrimSpace(string(text)); destination != "" {
		where += " at " + destination
	}
	return fmt.Errorf("this database was moved to %s: set store.url to its URL; or, to use SQLite again without any change made since the move, delete %s", where, marker)
}
