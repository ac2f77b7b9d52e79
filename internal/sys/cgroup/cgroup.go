// Package cgroup reads the limits and usage of the control groups of this process, in version 1 or 2.
package cgroup

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// Group has the directories of a process's group and of its visible ancestors, any of which may set a
// limit. The zero value has no limits.
type Group struct {
	unified, memory, cpu, cpuacct []string
}

// Find locates the group of this process. root is "/" except in tests.
func Find(root string) (g Group) {
	fs, err := procfs.NewFS(filepath.Join(root, "proc"))
	if err != nil {
		return g
	}
	self, err := fs.Self()
	if err != nil {
		return g
	}
	// An error leaves a list empty, and then no limit is known.
	groups, _ := self.Cgroups()
	mounts, _ := self.MountInfo()
	for _, m := range mounts {
		for _, group := range groups {
			if m.FSType == "cgroup2" && group.HierarchyID == 0 {
				g.unified = levels(root, m, group.Path)
			}
			for controller, dirs := range map[string]*[]string{"memory": &g.memory, "cpu": &g.cpu, "cpuacct": &g.cpuacct} {
				if _, mounted := m.SuperOptions[controller]; mounted && m.FSType == "cgroup" && slices.Contains(group.Controllers, controller) {
					*dirs = levels(root, m, group.Path)
				}
			}
		}
	}
	return g
}

// levels lists the directories from a group up to the mount point. A container may mount only its own group.
func levels(root string, m *procfs.MountInfo, path string) (dirs []string) {
	below, err := filepath.Rel(m.Root, path)
	if err != nil || !filepath.IsLocal(below) {
		return nil
	}
	for ; below != "."; below = filepath.Dir(below) {
		dirs = append(dirs, filepath.Join(root, m.MountPoint, below))
	}
	return append(dirs, filepath.Join(root, m.MountPoint))
}

// CPU returns the smallest quota, in cores, and the time that its group has used so far. cores is 0 if there is none.
func (g Group) CPU() (cores float64, used time.Duration) {
	tighter := func(quota, period float64) bool {
		limited := quota > 0 && period > 0
		return limited && (cores == 0 || quota/period < cores)
	}
	for _, dir := range g.unified {
		quota, period, _ := strings.Cut(read(dir, "cpu.max"), " ")
		if q, p := number(quota), number(period); tighter(q, p) {
			cores, used = q/p, time.Duration(sum(read(dir, "cpu.stat"), "usage_usec"))*time.Microsecond
		}
	}
	// Version 1 counts the time in another controller, which is of use only if it has the same levels.
	for i, dir := range g.cpu {
		if q, p := number(read(dir, "cpu.cfs_quota_us")), number(read(dir, "cpu.cfs_period_us")); tighter(q, p) {
			if cores, used = q/p, 0; len(g.cpuacct) == len(g.cpu) {
				used = time.Duration(number(read(g.cpuacct[i], "cpuacct.usage")))
			}
		}
	}
	return cores, used
}

// unlimited is below the value by which version 1 says that there is no limit.
const unlimited = 1 << 62

// Memory returns the smallest limit, in bytes, and what its group uses apart from caches that the kernel
// can reclaim. That includes the buffers of sockets, except in version 1. limit is 0 if there is none.
func (g Group) Memory() (limit, used float64) {
	consider := func(dir, limitFile, usageFile string, caches ...string) {
		l := number(read(dir, limitFile))
		if limited := l > 0 && l < unlimited; limited && (limit == 0 || l < limit) {
			limit, used = l, max(0, number(read(dir, usageFile))-sum(read(dir, "memory.stat"), caches...))
		}
	}
	for _, dir := range g.unified {
		// Above memory.high, which is systemd's MemoryHigh=, the kernel throttles the process.
		for _, limitFile := range []string{"memory.max", "memory.high"} {
			consider(dir, limitFile, "memory.current", "active_file", "inactive_file", "slab_reclaimable")
		}
	}
	for _, dir := range g.memory {
		consider(dir, "memory.limit_in_bytes", "memory.usage_in_bytes", "total_active_file", "total_inactive_file")
	}
	return limit, used
}

// read returns "" for a file that is absent, as those of a disabled controller are.
func read(dir, file string) string {
	text, _ := os.ReadFile(filepath.Join(dir, file))
	return string(text)
}

// number returns 0 for anything but a natural number, such as "max" and "-1".
func number(text string) float64 {
	n, err := strconv.ParseUint(strings.TrimSpace(text), 10, 63)
	if err != nil {
		return 0
	}
	return float64(n)
}

// sum adds up some of the lines "KEY NUMBER".
func sum(text string, keys ...string) (total float64) {
	for line := range strings.Lines(text) {
		if key, value, _ := strings.Cut(line, " "); slices.Contains(keys, key) {
			total += number(value)
		}
	}
	return total
}
