package hugepage

import (
	"bytes"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"unsafe"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func residentMiB(t *testing.T) int {
	self, err := procfs.Self()
	require.NoError(t, err)
	stat, err := self.Stat()
	require.NoError(t, err)
	return stat.ResidentMemory() >> 20
}

func TestReleasedMemoryStaysReleased(t *testing.T) {
	const block, heap = 256 << 10, 128 << 20
	blocks := make([][]byte, heap/block)
	for i := range blocks {
		blocks[i] = bytes.Repeat([]byte{1}, block)
	}
	for i := range blocks {
		if i%4 != 0 {
			blocks[i] = nil
		}
	}
	debug.FreeOSMemory()

	before := residentMiB(t)
	collapseMapping(uintptr(unsafe.Pointer(&blocks[0][0])), 0) // MADV_COLLAPSE works in every THP mode
	require.Less(t, residentMiB(t)-before, 48, "of 96 MiB that the runtime has released")
	runtime.KeepAlive(blocks)
}

func TestOnlyFullBlocksAreCollapsed(t *testing.T) {
	size := blockSize()
	memory, err := unix.Mmap(-1, 0, int(4*size), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	require.NoError(t, err)
	defer unix.Munmap(memory)
	_ = unix.Madvise(memory, unix.MADV_NOHUGEPAGE) // fails on a kernel without huge pages
	for i := 0; i < len(memory); i += os.Getpagesize() {
		memory[i] = 1
	}
	start := uintptr(unsafe.Pointer(&memory[0]))
	first := size - start%size // the offset of the first whole block after start
	require.NoError(t, unix.Madvise(memory[first+size:][:os.Getpagesize()], unix.MADV_DONTNEED))

	require.Equal(t, []uintptr{start + first, start + first + 2*size}, slices.Collect(residentBlocks(start+1, start+4*size)))
}
