// Package doctor checks Redis, PostgreSQL and the running nodes, for kith doctor and at startup.
package doctor

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/redisbridge"
)

// Grade says how bad a finding is.
type Grade uint8

const (
	Fine   Grade = iota
	Unwise       // it works, but a foreseeable event will break it
	Faulty       // it does not work now, and may recover: a node starts
	Fatal        // it cannot work, or may lose data: no node starts
)

var gradeNames = [...]string{Fine: "ok", Unwise: "warn", Faulty: "FAULT", Fatal: "FAULT"}

func (g Grade) String() string { return gradeNames[g] }

// Finding is the result of one check, and what to do about it.
type Finding struct {
	Level    Grade
	What, Do string
}

func (f Finding) String() string {
	if f.Do == "" {
		return f.What
	}
	return f.What + "; " + f.Do
}

// checker returns a function that appends a finding to all if its condition holds.
func checker(all *[]Finding, prefix string) func(found bool, level Grade, what, do string) {
	return func(found bool, level Grade, what, do string) {
		if found {
			*all = append(*all, Finding{level, prefix + what, do})
		}
	}
}

// redisFindings lists all faults and warnings about a server.
func redisFindings(f *redisbridge.Facts, d registry.Config, use redisUse) (all []Finding) {
	say := func(level Grade, do, what string, args ...any) {
		all = append(all, Finding{level, fmt.Sprintf(what, args...), do})
	}
	switch major, minor, known := parseVersion(f.Version); {
	case !known:
		say(Unwise, "check that it is 7.0 or later", "its version could not be read")
	case major < 6 || major == 6 && minor < 2:
		say(Fatal, "upgrade to 7.0 or later", "version %s does not support SET with GET and EX", f.Version)
	case major < 7:
		say(Unwise, "upgrade to 7.0 or later", "version %s is not tested", f.Version)
	}
	switch replica := f.Role != "" && f.Role != "master"; {
	case replica && use == forStandby:
		// Kith does not promote replicas. A set of servers with automatic promotion is one
		// server to Kith (sentinel://), and needs no standby.
		say(Faulty, "run REPLICAOF NO ONE; a standby must be an independent server", "it is a read-only replica (%s), so it cannot take over", f.Role)
	case replica:
		say(Faulty, "use the primary's address, or sentinel://", "it is a read-only replica (%s)", f.Role)
	}
	refusals(f, say)
	evictions(f, use, say)
	durability(f, use, say)
	if f.Offset.Abs() > time.Second {
		say(Unwise, "run NTP on both machines; liveness checks use only the Redis clock", "its clock is %v off this machine's", f.Offset.Round(time.Millisecond))
	}
	switch deadline := d.Deadline(); {
	case f.Median > deadline/4:
		say(Faulty, "move it closer, or raise liveness.heartbeat", "a round trip takes %v, and commands time out after %v", f.Median.Round(time.Microsecond), deadline)
	case f.Worst > deadline/4:
		say(Unwise, "look for slow commands (SLOWLOG GET), forks and swapping", "the slowest of %d round trips took %v", f.Pings, f.Worst.Round(time.Microsecond))
	}
	if f.MaxClients != nil && *f.MaxClients < 1000 {
		say(Unwise, "raise maxclients to 10000", "it accepts only %d connections", *f.MaxClients)
	}
	return all
}

// refusals finds reasons for which a server answers reads and refuses writes.
func refusals(f *redisbridge.Facts, say func(Grade, string, string, ...any)) {
	if f.MaxMemory != nil && f.UsedMemory != nil && *f.MaxMemory > 0 && *f.UsedMemory >= *f.MaxMemory && f.Policy == "noeviction" {
		say(Faulty, "raise maxmemory", "it refuses writes: its memory is full (%s of %s used)", size(*f.UsedMemory), size(*f.MaxMemory))
	}
	if f.Replicas != nil && f.MinReplicas != nil && *f.Replicas < *f.MinReplicas {
		say(Faulty, "start the replicas, or lower min-replicas-to-write", "it refuses writes: it has %d replicas, and min-replicas-to-write is %d", *f.Replicas, *f.MinReplicas)
	}
	if f.Unsaved {
		say(Faulty, "check its log; the usual cause is a full disk", "it refuses writes: its last save to disk failed (MISCONF)")
	}
}

// evictions finds settings with which a full server throws away leases and rooms.
func evictions(f *redisbridge.Facts, use redisUse, say func(Grade, string, string, ...any)) {
	limited := f.MaxMemory == nil || *f.MaxMemory > 0
	evicts := strings.HasPrefix(f.Policy, "volatile-") || strings.HasPrefix(f.Policy, "allkeys-")
	switch {
	case !use.liveness():
	case f.Policy == "":
		say(Unwise, "check that maxmemory-policy is noeviction", "its eviction policy could not be read")
	case evicts && limited && f.MaxMemory != nil:
		say(Fatal, "run CONFIG SET maxmemory-policy noeviction, and set it in redis.conf", "with policy %s it evicts leases and rooms when its memory is full", f.Policy)
	case evicts:
		say(Unwise, "set maxmemory-policy to noeviction before setting maxmemory", "its eviction policy is %s", f.Policy)
	}
	if f.MaxMemory != nil && f.UsedMemory != nil && *f.MaxMemory > 0 && *f.UsedMemory > *f.MaxMemory/10*8 && (*f.UsedMemory < *f.MaxMemory || f.Policy != "noeviction") {
		say(Unwise, "raise maxmemory", "%s of %s are used", size(*f.UsedMemory), size(*f.MaxMemory))
	}
}

// durability checks persistence and replication. Kith needs no persistence: rooms are in
// the database, and running nodes write everything else again.
func durability(f *redisbridge.Facts, use redisUse, say func(Grade, string, string, ...any)) {
	if use.cache() && (f.AOF != nil && *f.AOF || f.RDB != nil && *f.RDB) {
		say(Unwise, `set appendonly no and save "", and delete the files`, "it writes the location cache to disk, where exact positions remain after a user is erased")
	}
	if f.Replicas == nil || f.MinReplicas == nil {
		return
	}
	switch replicas, required := *f.Replicas, *f.MinReplicas; {
	case use.liveness() && replicas >= 2 && required == 0:
		say(Unwise, "set min-replicas-to-write 1", "it accepts writes without a connected replica: a failover may lose the last writes, and two nodes may both be leader for up to liveness.lease")
	case replicas > 0 && required == replicas:
		say(Unwise, "add a replica, or lower min-replicas-to-write", "min-replicas-to-write requires all of its replicas: after a failover the new primary refuses writes")
	}
}

// describeRedis summarizes a server without faults.
func describeRedis(f *redisbridge.Facts) string {
	parts := []string{"version " + f.Version, f.Mode}
	if f.UsedMemory != nil {
		parts = append(parts, size(*f.UsedMemory)+" used")
	}
	if f.AOF != nil && *f.AOF {
		parts = append(parts, "append-only file")
	}
	if f.RDB != nil && *f.RDB {
		parts = append(parts, "snapshots")
	}
	parts = append(parts, fmt.Sprintf("round trip %v", f.Median.Round(time.Microsecond)))
	return strings.Join(parts, ", ")
}

func size(n int64) string { return humanize.IBytes(uint64(max(n, 0))) }

// parseVersion reads "7.2.4".
func parseVersion(text string) (major, minor int, ok bool) {
	parts := strings.SplitN(text, ".", 3)
	if len(parts) < 2 {
		return 0, 0, false
	}
	major, err1 := strconv.Atoi(parts[0])
	minor, err2 := strconv.Atoi(parts[1])
	return major, minor, err1 == nil && err2 == nil
}
