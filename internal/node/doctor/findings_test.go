package doctor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/redisbridge"
)

func of[T any](v T) *T { return &v }

// goodRedis is a server about which nobody has anything to say.
func goodRedis() redisbridge.Facts {
	return redisbridge.Facts{
		Version: "7.2.4", Mode: "standalone", Role: "master", MaxMemory: of(int64(0)), Policy: "noeviction", UsedMemory: of(int64(1 << 20)),
		AOF: of(false), RDB: of(false), MinReplicas: of(int64(0)), Replicas: of(int64(0)), MaxClients: of(int64(10_000)),
		Median: 100 * time.Microsecond, Worst: time.Millisecond,
	}
}

func TestFindings_OfRedis(t *testing.T) {
	cases := map[string]struct {
		change func(*redisbridge.Facts)
		level  Grade
		what   string
		cache  Grade // the same for a server of the location cache, and a standby of one
	}{
		"good":               {func(*redisbridge.Facts) {}, Fine, "", Fine},
		"old":                {func(f *redisbridge.Facts) { f.Version = "6.0.16" }, Fatal, "version 6.0.16", Fatal},
		"older than tested":  {func(f *redisbridge.Facts) { f.Version = "6.2.0" }, Unwise, "not tested", Unwise},
		"no version":         {func(f *redisbridge.Facts) { f.Version = "" }, Unwise, "could not be read", Unwise},
		"future":             {func(f *redisbridge.Facts) { f.Version = "10.0.0" }, Fine, "", Fine},
		"replica":            {func(f *redisbridge.Facts) { f.Role = "slave" }, Faulty, "replica", Faulty},
		"role unknown":       {func(f *redisbridge.Facts) { f.Role = "" }, Fine, "", Fine},
		"evicts":             {func(f *redisbridge.Facts) { f.MaxMemory, f.Policy = of(int64(1<<30)), "volatile-lru" }, Fatal, "evicts leases", Fine},
		"evicts all":         {func(f *redisbridge.Facts) { f.MaxMemory, f.Policy = of(int64(1<<30)), "allkeys-lfu" }, Fatal, "evicts leases", Fine},
		"would evict":        {func(f *redisbridge.Facts) { f.Policy = "allkeys-lru" }, Unwise, "policy is allkeys-lru", Fine},
		"policy unknown":     {func(f *redisbridge.Facts) { f.MaxMemory, f.Policy = nil, "" }, Unwise, "could not be read", Fine},
		"memory unknown":     {func(f *redisbridge.Facts) { f.MaxMemory, f.Policy = nil, "allkeys-lru" }, Unwise, "policy is allkeys-lru", Fine},
		"full":               {func(f *redisbridge.Facts) { f.MaxMemory = of(int64(1 << 20)) }, Faulty, "memory is full", Faulty},
		"few replicas":       {func(f *redisbridge.Facts) { f.MinReplicas = of(int64(1)) }, Faulty, "refuses writes", Faulty},
		"cannot save":        {func(f *redisbridge.Facts) { f.Unsaved = true }, Faulty, "MISCONF", Faulty},
		"nearly full":        {func(f *redisbridge.Facts) { f.MaxMemory = of(int64(1_200_000)) }, Unwise, "are used", Unwise},
		"append-only file":   {func(f *redisbridge.Facts) { f.AOF = of(true) }, Fine, "", Unwise},
		"snapshots":          {func(f *redisbridge.Facts) { f.RDB = of(true) }, Fine, "", Unwise},
		"one replica":        {func(f *redisbridge.Facts) { f.Replicas = of(int64(1)) }, Fine, "", Fine},
		"no spare replica":   {func(f *redisbridge.Facts) { f.Replicas, f.MinReplicas = of(int64(1)), of(int64(1)) }, Unwise, "after a failover", Unwise},
		"disk unknown":       {func(f *redisbridge.Facts) { f.AOF, f.RDB = nil, nil }, Fine, "", Fine},
		"replicas not asked": {func(f *redisbridge.Facts) { f.Replicas = of(int64(2)) }, Unwise, "without a connected replica", Fine},
		"clock":              {func(f *redisbridge.Facts) { f.Offset = -2 * time.Minute }, Unwise, "-2m0s off", Unwise},
		"far":                {func(f *redisbridge.Facts) { f.Median, f.Worst = time.Second, time.Second }, Faulty, "takes 1s", Faulty},
		"hiccups":            {func(f *redisbridge.Facts) { f.Worst, f.Pings = time.Second, 20 }, Unwise, "slowest of 20", Unwise},
		"few clients":        {func(f *redisbridge.Facts) { f.MaxClients = of(int64(100)) }, Unwise, "100 connections", Unwise},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			facts := goodRedis()
			tc.change(&facts)
			for use, level := range map[redisUse]Grade{forLiveness: tc.level, forCache: tc.cache, forStandby: tc.cache, forBoth: max(tc.level, tc.cache)} {
				worst := Fine
				found := redisFindings(&facts, registry.Default(), use)
				for _, f := range found {
					worst = max(worst, f.Level)
					require.NotEmpty(t, f.Do, "%v says what to do", f)
				}
				require.Equal(t, level, worst, "%v", found)
				if use == forLiveness && tc.what != "" {
					require.Contains(t, found[0].What, tc.what)
				}
			}
		})
	}
}

// TestFindings_OfAStandbyThatIsAReplica: it could not take over.
func TestFindings_OfAStandbyThatIsAReplica(t *testing.T) {
	facts := goodRedis()
	facts.Role = "slave"
	found := redisFindings(&facts, registry.Default(), forStandby)
	require.Len(t, found, 1)
	require.Equal(t, Faulty, found[0].Level)
	require.Contains(t, found[0].String(), "cannot take over")
	require.Contains(t, found[0].String(), "REPLICAOF NO ONE")
}
