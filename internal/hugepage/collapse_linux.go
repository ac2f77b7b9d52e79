package hugepage

import (
	"bytes"
	"os"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// piece is how much is collapsed per call. The kernel ends a call at its first failure.
const piece = 32 << 20

// Collapse moves the heap and the garbage collector's tables onto huge pages, as far as the
// kernel can. A failure costs only speed.
func Collapse() {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	self, err := procfs.Self()
	if err != nil || !bytes.Contains(mode, []byte("[madvise]")) || mapped() < leastHeap {
		return
	}
	mappings, _ := self.ProcMaps()
	for _, m := range mappings {
		for from := m.StartAddr; m.Inode == 0 && m.Perms.Write && from < m.EndAddr; {
			to := min(from&^(piece-1)+piece, m.EndAddr)
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, from, to-from, unix.MADV_COLLAPSE)
			from = to
		}
	}
}
