package cli

import (
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/sys/disk"
)

// fullDisk is the free space in bytes below which a disk counts as full.
const fullDisk = 1 << 20

// diskFindings judges the space on the disk of an SQLite database.
func diskFindings(s disk.Space, known bool) []doctor.Finding {
	const remedy = "free some space, or limit history with store.retention"
	what := fmt.Sprintf("%s of %s are free", humanize.IBytes(s.Free), humanize.IBytes(s.Size))
	switch {
	case !known:
		return nil
	case s.Free < fullDisk:
		return []doctor.Finding{{Level: doctor.Faulty, What: "its disk is full: " + what, Do: remedy}}
	case s.Low():
		return []doctor.Finding{{Level: doctor.Unwise, What: "its disk is nearly full: " + what, Do: remedy}}
	}
	return []doctor.Finding{{What: what + " on its disk"}}
}
