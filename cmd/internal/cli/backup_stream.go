package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/kith-nearby/kith/internal/store/sqlite"
)

// stream stands for standard input or output in place of a file's name.
const stream = "-"

// SQLite needs a file, so a streamed backup passes through a directory DATABASE.stream-RANDOM.
// The database's file system has room for a copy, whereas /tmp may be small, shared or read-only.
const (
	spoolInfix = ".stream-"
	// spoolLife is far longer than any copy takes. An older directory was left by a killed command.
	spoolLife = 24 * time.Hour
)

// newSpool returns the path of a temporary file, and a function that deletes it.
func newSpool(database string, now time.Time) (file string, remove func(), err error) {
	parent, prefix := filepath.Dir(database), filepath.Base(database)+spoolInfix
	entries, _ := os.ReadDir(parent)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), prefix) {
			continue
		}
		if info, err := e.Info(); err == nil && now.Sub(info.ModTime()) > spoolLife {
			_ = os.RemoveAll(filepath.Join(parent, e.Name()))
		}
	}
	dir, err := os.MkdirTemp(parent, prefix)
	if err != nil {
		return "", nil, fmt.Errorf("create a temporary copy beside the database: %w", err)
	}
	return filepath.Join(dir, "backup.db"), func() { _ = os.RemoveAll(dir) }, nil
}

// streamBackup writes a backup to standard output. It writes nothing until the backup is verified.
func streamBackup(c *console, database string) error {
	if terminal(c.out) {
		return usageError{errors.New("standard output is a terminal; redirect it to a file, and run a container without a terminal (docker compose exec -T)")}
	}
	if _, err := os.Stat(database); err != nil {
		return err
	}
	file, remove, err := newSpool(database, c.now())
	if err != nil {
		return err
	}
	defer remove()
	if err := copyDatabase(c, database, file, sqlite.Backup); err != nil {
		return err
	}
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	// A closed pipe kills the process. Except on Windows, an open file can be removed before that.
	remove()
	size, err := io.Copy(c.out, f)
	if err != nil {
		return fmt.Errorf("write the backup to standard output: %w; the output is incomplete", err)
	}
	fmt.Fprintf(c.err, "copied %s to standard output (%s, verified)\n", database, humanize.IBytes(uint64(size)))
	return nil
}

// receiveBackup copies standard input to a new file.
func receiveBackup(c *console, file string) error {
	const remedy = "redirect a backup to it, and run a container with docker run -i or docker compose run -T"
	if in, ok := c.in.(*os.File); ok && terminal(in) {
		return usageError{errors.New("standard input is a terminal; " + remedy)}
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	ctx, stop := untilSignal(context.Background())
	defer stop()
	// A read cannot be interrupted, so after a signal this goroutine ends with the process.
	done := make(chan error, 1)
	go func() {
		size, err := io.Copy(f, c.in)
		if err == nil && size == 0 {
			err = errors.New("it is empty; " + remedy)
		}
		done <- err
	}()
	select {
	case err = <-done:
	case <-ctx.Done():
		err = errors.New("interrupted; nothing was replaced")
	}
	if err != nil {
		return fmt.Errorf("read standard input: %w", err)
	}
	return f.Close()
}

// endsWithinPage reports whether a file is an SQLite database whose last page is cut off. SQLite
// notices missing pages, but reads the missing part of a page as zeros.
func endsWithinPage(file string) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	const magic = "SQLite format 3\x00"
	var header [len(magic) + 2]byte
	if _, err := io.ReadFull(f, header[:]); err != nil || string(header[:len(magic)]) != magic {
		return false
	}
	// The page size follows in big-endian order, with 1 for 65,536.
	pageSize := int64(header[len(magic)])<<8 | int64(header[len(magic)+1])<<16
	size, err := f.Seek(0, io.SeekEnd)
	return err == nil && pageSize > 0 && size%pageSize != 0
}
