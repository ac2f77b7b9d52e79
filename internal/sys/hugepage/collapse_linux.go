package hugepage

import (
	"bytes"
	"iter"
	"os"
	"slices"
	"unsafe"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// Collapse moves the heap onto huge pages, as far as the kernel can. A failure costs only speed.
func Collapse() {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	if bytes.Contains(mode, []byte("[madvise]")) {
		collapseMapping(uintptr(unsafe.Pointer(&mode[0])), leastHeap)
	}
}

// collapseMapping collapses the mapping that contains an address, if it has at least minSize bytes.
func collapseMapping(address, minSize uintptr) {
	self, err := procfs.Self()
	if err != nil {
		return
	}
	mappings, _ := self.ProcMaps()
	for _, m := range mappings {
		if m.StartAddr <= address && address < m.EndAddr && m.EndAddr-m.StartAddr >= minSize {
			for block := range residentBlocks(m.StartAddr, m.EndAddr) {
				_, _, _ = unix.Syscall(unix.SYS_MADVISE, block, blockSize(), unix.MADV_COLLAPSE)
			}
		}
	}
}

// blockSize is the size of a huge page: what one page of 8-byte page table entries maps.
func blockSize() uintptr {
	page := uintptr(os.Getpagesize())
	return page / 8 * page
}

// residentBlocks yields the address of each aligned block whose pages are all resident.
// MADV_COLLAPSE would allocate the missing pages of any other block. The runtime does not
// count pages that it has released, so its memory limit would not cover them.
func residentBlocks(start, end uintptr) iter.Seq[uintptr] {
	return func(yield func(uintptr) bool) {
		size := blockSize()
		pages := make([]byte, size/uintptr(os.Getpagesize()))
		absent := func(page byte) bool { return page&1 == 0 }
		for block := (start + size - 1) / size * size; block+size <= end; block += size {
			_, _, errno := unix.Syscall(unix.SYS_MINCORE, block, size, uintptr(unsafe.Pointer(&pages[0])))
			if errno == 0 && !slices.ContainsFunc(pages, absent) && !yield(block) {
				return
			}
		}
	}
}
