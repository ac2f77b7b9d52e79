package hugepage

import (
	"bytes"
	"os"
	"unsafe"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// Collapse moves the heap onto huge pages, as far as the kernel can. A failure costs only speed.
func Collapse() {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	self, err := procfs.Self()
	if err != nil || !bytes.Contains(mode, []byte("[madvise]")) {
		return
	}
	mappings, _ := self.ProcMaps()
	inHeap := uintptr(unsafe.Pointer(&mode[0]))
	for _, m := range mappings {
		if size := m.EndAddr - m.StartAddr; m.StartAddr <= inHeap && inHeap < m.EndAddr && size >= leastHeap {
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, m.StartAddr, size, unix.MADV_COLLAPSE)
		}
	}
}
