package disk

import "syscall"

func measure(path string) (Space, error) {
	var s syscall.Statfs_t
	err := syscall.Statfs(path, &s)
	return Space{Free: s.Bavail * uint64(s.Bsize), Size: s.Blocks * uint64(s.Bsize)}, err
}
