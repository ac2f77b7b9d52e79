package admin

import (
	"maps"
	"math"
	"slices"

	"github.com/kith-nearby/kith/presence"
)

// ActorStats describes one kind of actor. Counts are since the node started.
type ActorStats struct {
	Kind       string          `json:"kind"`
	Running    int             `json:"running"`
	Mailbox    int             `json:"mailbox"` // messages in all mailboxes
	Panics     int             `json:"panics"`
	Restarts   int             `json:"restarts"`
	CrashLoops int             `json:"crash_loops"`
	LastCrash  presence.Millis `json:"last_crash,omitempty"`
	CrashSite  string          `json:"last_crash_site,omitempty"` // function and line
}

func actorsOf(now reading) []ActorStats {
	all := []ActorStats{}
	for _, kind := range slices.Sorted(maps.Keys(now.by("kith_actors", "kind"))) {
		count := func(metric string) int { return int(now.sum(metric, "kind", kind)) }
		a := ActorStats{
			Kind: kind, Running: count("kith_actors"), Mailbox: count("kith_actor_mailbox_messages"),
			Panics: count("kith_actor_panics_total"), Restarts: count("kith_actor_restarts_total"),
			CrashLoops: count("kith_actor_crash_loops_total"),
		}
		for _, m := range now.families["kith_actor_last_crash_timestamp_seconds"].GetMetric() {
			if label(m, "kind") == kind {
				a.LastCrash, a.CrashSite = presence.Millis(math.Round(value(m)*1000)), label(m, "site")
			}
		}
		all = append(all, a)
	}
	return all
}
