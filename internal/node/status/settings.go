package status

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/node/config"
)

// dataSettings returns the settings that decide what a node stores and sends, by configuration key.
// Nodes may differ in them, since a rolling restart must be able to change them.
func dataSettings(cfg *config.Config) map[string]string {
	var webhooks []string
	for _, w := range cfg.Webhooks {
		webhooks = append(webhooks, fmt.Sprint(w.URL, slices.Sorted(slices.Values(w.Events))))
	}
	slices.Sort(webhooks)
	return map[string]string{
		"presence.far":           fmt.Sprint(cfg.Presence.Far),
		"presence.last_known":    cfg.Presence.LastKnown.String(),
		"presence.keep_arrivals": cfg.Presence.KeepArrivals.String(),
		"store.retention":        cfg.Store.Retention.String(),
		"history.enabled":        fmt.Sprint(cfg.History.Stored()),
		"webhooks":               fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, webhooks))), // a URL may hold a secret
	}
}

// settingWarnings names each node whose value of a setting is not that of most nodes.
func settingWarnings(answers map[string]nodeStatus) (all []ports.Problem) {
	for name, own := range answers {
		var keys []string
		for _, key := range slices.Sorted(maps.Keys(own.Settings)) {
			if !withMajority(answers, key, own.Settings[key]) {
				keys = append(keys, key)
			}
		}
		if len(keys) > 0 {
			all = append(all, problem("settings", name, "differs from other nodes in "+english.WordSeries(keys, "and")+"; use the same values on all nodes"))
		}
	}
	return all
}

// withMajority reports whether most nodes that tell a setting have this value.
func withMajority(answers map[string]nodeStatus, key, value string) bool {
	alike, nodes := 0, 0
	for _, s := range answers {
		theirs, told := s.Settings[key]
		if !told {
			continue
		}
		nodes++
		if theirs == value {
			alike++
		}
	}
	return 2*alike > nodes
}
