package disk

import "syscall"

// measure counts in fragments. Bsize is the best size for I/O, which is larger on some shared folders.
func measure(path string) (Space, error) {
	var s syscall.Statfs_t
	err := syscall.Statfs(path, &s)
	return Space{Free: s.Bavail * uint64(s.Frsize), Size: s.Blocks * uint64(s.Frsize)}, err
}
