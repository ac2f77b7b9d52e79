//go:build unix

package sqlite

import (
	"os"
	"path/filepath"
	"syscall"
)

// adopt gives a file that root makes to the owner of its folder, as SQLite does with
// what it makes beside a database: a command that root calls must not keep the node's
// own user out.
func adopt(f *os.File) error {
	if os.Geteuid() != 0 {
		return nil
	}
	folder, err := os.Stat(filepath.Dir(f.Name()))
	if err != nil {
		return err
	}
	owner, ok := folder.Sys().(*syscall.Stat_t)
	if !ok || owner.Uid == 0 {
		return nil
	}
	return f.Chown(int(owner.Uid), int(owner.Gid))
}
