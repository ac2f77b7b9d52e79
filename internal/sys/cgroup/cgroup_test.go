package cgroup

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func machine(t *testing.T, files map[string]string) Group {
	root := t.TempDir()
	for name, text := range files {
		path := filepath.Join(root, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(text+"\n"), 0o600))
	}
	require.NoError(t, os.Symlink("7", filepath.Join(root, "proc/self")))
	return Find(root)
}

const unifiedMount = "30 20 0:26 / /cg rw - cgroup2 cgroup2 rw"

func TestLimitsAndUsage(t *testing.T) {
	for name, files := range map[string]map[string]string{
		"a container": {
			"proc/7/cgroup": "0::/", "proc/7/mountinfo": unifiedMount,
			"cg/cpu.max": "50000 100000", "cg/cpu.stat": "usage_usec 3000000\nuser_usec 1",
			"cg/memory.max": "2000", "cg/memory.current": "1900", "cg/memory.stat": "anon 900\nsock 600\nactive_file 100\ninactive_file 250\nslab_reclaimable 50",
		},
		"a service in a slice with tighter limits": {
			"proc/7/cgroup": "0::/slice/kith", "proc/7/mountinfo": unifiedMount,
			"cg/slice/kith/cpu.max": "max 100000", "cg/slice/kith/memory.max": "4000", "cg/slice/kith/memory.current": "5",
			"cg/slice/cpu.max": "50000 100000", "cg/slice/cpu.stat": "usage_usec 3000000", "cg/slice/memory.max": "2000", "cg/slice/memory.current": "1500",
		},
		"a service with MemoryHigh below MemoryMax": {
			"proc/7/cgroup": "0::/kith", "proc/7/mountinfo": unifiedMount,
			"cg/kith/cpu.max": "50000 100000", "cg/kith/cpu.stat": "usage_usec 3000000", "cg/memory.high": "max",
			"cg/kith/memory.high": "2000", "cg/kith/memory.max": "4000", "cg/kith/memory.current": "1500",
		},
		"a container on version 1": {
			"proc/7/cgroup":           "4:memory:/docker/a\n2:cpu,cpuacct:/docker/a",
			"proc/7/mountinfo":        "31 20 0:27 /docker/a /cg/memory rw - cgroup cgroup rw,memory\n32 20 0:28 /docker/a /cg/cpu rw - cgroup cgroup rw,cpu,cpuacct",
			"cg/cpu/cpu.cfs_quota_us": "50000", "cg/cpu/cpu.cfs_period_us": "100000", "cg/cpu/cpuacct.usage": "3000000000",
			"cg/memory/memory.limit_in_bytes": "2000", "cg/memory/memory.usage_in_bytes": "1900", "cg/memory/memory.stat": "active_file 7\ntotal_active_file 400",
		},
	} {
		g := machine(t, files)
		cores, spent := g.CPU()
		limit, used := g.Memory()
		require.Equal(t, []any{0.5, 3 * time.Second, 2000.0, 1500.0}, []any{cores, spent, limit, used}, name)
	}
}

func TestNoLimits(t *testing.T) {
	for _, g := range []Group{Find(t.TempDir()), machine(t, map[string]string{
		"proc/7/cgroup":            "4:memory:/\n2:cpu:/\n0::/../outside",
		"proc/7/mountinfo":         unifiedMount + "\n31 20 0:27 / /v1 rw - cgroup cgroup rw,memory,cpu",
		"v1/memory.limit_in_bytes": "9223372036854771712", "v1/cpu.cfs_quota_us": "-1", "v1/cpu.cfs_period_us": "100000",
	})} {
		cores, _ := g.CPU()
		limit, _ := g.Memory()
		require.Zero(t, cores+limit)
	}
}

func FuzzSum(f *testing.F) {
	f.Add("a 1\nb max\na -1\na NaN")
	f.Fuzz(func(t *testing.T, text string) { require.GreaterOrEqual(t, sum(text, "a"), 0.0) })
}
