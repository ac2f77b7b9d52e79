package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/sys/disk"
)

// problemOrder lists the codes of problems, causes before their effects.
var problemOrder = []string{
	"database", "redis", "certificate", "files", "node_dead", "restarts", "fault", "auth", "writes", "draining", "starting", "link", "memory", "disk", "cpu", "overload", "service",
}

// warningOrder lists the codes of warnings, the most urgent first.
var warningOrder = []string{"database", "certificate", "auth", "settings", "disk", "webhook", "actors", "archive", "history", "link", "reaper", "panic"}

// maxUsage is the share of a limit above which a node needs attention.
const maxUsage = 0.8

// problem describes a node. predicate has the form "what is wrong; what to do".
func problem(code, node, predicate string) ports.Problem {
	return ports.Problem{Code: code, Node: node, Text: "Node " + node + " " + predicate + "."}
}

func (c Overview) databaseName() string {
	if c.Config.Store.Postgres() {
		return "PostgreSQL"
	}
	return "SQLite"
}

// ownProblems lists the problems that only this node can see.
func (c Overview) ownProblems(u ports.Usage, redisDown bool) (all []ports.Problem) {
	check := func(found bool, code, predicate string) {
		if found {
			all = append(all, problem(code, c.Instance().Name, predicate))
		}
	}
	high := func(share *float64) bool { return share != nil && *share > maxUsage }
	down, _ := c.Ready.storeState()
	stage, faulty, fault := c.Ready.stage(), c.Ready.Fault() != "", c.Ready.Problem()
	check(down == storeDown, "database", "reports that "+c.databaseName()+" is unreachable or read-only; check the database and the node's log, and do not restart the node during an outage")
	check(down == ports.StoreFull, "database", "reports that SQLite cannot write; free some space on its disk, and see the node's log")
	check(redisDown, "redis", "reports that Redis is unreachable or refuses writes; run kith doctor on that node to see which server fails, and why")
	check(down == "" && fault != "" && faulty, "fault", "reports that "+fault)
	check(down == "" && fault != "" && !faulty, "service", "reports that "+fault)
	failing := c.Ready.Choices.failing()
	check(down == "" && failing != "", "writes", "fails to store "+failing+"; see its log, and check the database for locks, long transactions and a missing standby")
	check(stage == "draining", stage, "is shutting down; wait for it to finish before you stop another node")
	check(stage == "starting", stage, cmp.Or(c.Ready.whyStarting(), "is starting; if that takes more than a minute, see its log"))
	check(high(u.Files), "files", "uses over 80 % of its limit on open files; raise the limit (LimitNOFILE in the systemd unit), or add a node")
	check(high(u.Memory), "memory", "uses over 80 % of its memory limit; raise GOMEMLIMIT or the limit of its cgroup, or add a node")
	check(high(u.CPU), "cpu", "uses over 80 % of its CPU; if that continues, give it more cores, or add a node")
	if !c.Config.Store.Postgres() {
		space, known := disk.Of(database.File(c.Config))
		check(known && space.Low(), "disk", "has a nearly full disk; free some space, or limit history with store.retention")
	}
	return all
}

// judge completes the health of info, which has all members and their problems.
func (c Overview) judge(info ports.ClusterInfo) ports.ClusterInfo {
	servers := c.databaseName() + " is up"
	if info.Reaper != nil {
		servers = c.databaseName() + " and Redis are up"
	}
	h := summarize(info.Members, info.Health.Problems, c.Ready.NotReady(), servers)
	info.Health = withWarnings(h, info.Health.Warnings, len(info.Members))
	return info
}

// summarize states the most serious problem. notReady is that of the member that is marked Self.
func summarize(members []ports.Member, problems []ports.Problem, notReady, servers string) ports.Health {
	h, label := ports.Health{State: ports.Degraded}, "Degraded"
	self := members[slices.IndexFunc(members, func(m ports.Member) bool { return m.Self })].Instance.Name
	// During a rolling restart, the other nodes serve this node's users. They look suspect once its links are closed.
	restarting := (notReady == "draining" || notReady == "starting") &&
		slices.ContainsFunc(members, func(m ports.Member) bool { return !m.Self && (m.State == "live" || m.State == "suspect") })
	if notReady != "" && !restarting {
		h.State, label = ports.Down, "Down"
		if len(problems) == 0 { // it has only just begun
			problems = append(problems, problem("fault", self, "is not ready ("+notReady+"); see its log"))
		}
	}
	if len(problems) == 0 {
		return ports.Health{State: ports.Healthy, Summary: fmt.Sprintf("Healthy: %s; %s.", english.Plural(len(members), "node", ""), servers)}
	}
	h.Problems = sorted(problems, problemOrder)
	h.Summary = label + ": " + headline(h.Problems, len(members), "more problem")
	return h
}

// withWarnings adds warnings to h, and names the first in its summary.
func withWarnings(h ports.Health, warnings []ports.Problem, nodes int) ports.Health {
	if len(warnings) > 0 {
		h.Warnings = sorted(warnings, warningOrder)
		h.Summary += " Warning: " + headline(h.Warnings, nodes, "more warning")
	}
	return h
}

func sorted(all []ports.Problem, codes []string) []ports.Problem {
	slices.SortFunc(all, func(a, b ports.Problem) int {
		return cmp.Or(slices.Index(codes, a.Code)-slices.Index(codes, b.Code), cmp.Compare(a.Text, b.Text))
	})
	return slices.Compact(all)
}

// headline states the cause of the first of a sorted list, and counts the others.
func headline(all []ports.Problem, nodes int, more string) string {
	first := all[0]
	var alike []string
	for _, p := range all {
		if cause(p) == cause(first) {
			alike = append(alike, p.Node)
		}
	}
	text, rest := "node "+first.Node+" "+cause(first), len(all)-1
	switch {
	case len(alike) == 1:
	case first.Code == "node_dead": // they need not be members any more, so their number says nothing of the rest
		text, rest = "nodes "+nameList(alike)+" have died or are cut off from the cluster", len(all)-len(alike)
	case len(slices.Compact(slices.Clone(alike))) == nodes && nodes > 1:
		text, rest = "every node "+cause(first), len(all)-len(alike)
	}
	if rest > 0 {
		text += " (and " + english.Plural(rest, more, "") + ")"
	}
	return text + "."
}

// maxNames keeps the summary of a wide cluster to one line.
const maxNames = 6

func nameList(names []string) string {
	if others := len(names) - (maxNames - 1); others > 1 {
		names = append(slices.Clone(names[:maxNames-1]), fmt.Sprint(others, " others"))
	}
	return english.WordSeries(names, "and")
}

// cause is the predicate of a problem without its advice.
func cause(p ports.Problem) string {
	what, _, _ := strings.Cut(strings.TrimPrefix(p.Text, "Node "+p.Node+" "), "; ")
	return strings.TrimSuffix(what, ".")
}

// peerProblems lists the dead nodes and the broken links. A node that has answered is alive.
// A report of its death therefore indicates a broken link. One node that has seen a goodbye
// outweighs those that missed it.
func peerProblems(answers map[string]nodeStatus) (all []ports.Problem) {
	left, dead := map[string]bool{}, map[string]bool{}
	for _, s := range answers {
		for _, name := range s.Left {
			_, returned := answers[name]
			left[name] = !returned
		}
	}
	for _, s := range answers {
		for _, name := range s.Dead {
			if _, answered := answers[name]; !answered && !left[name] {
				dead[name] = true
				all = append(all, problem("node_dead", name, "has died or is cut off from the cluster; see its log, and start it again or repair its network"))
			}
		}
	}
	for from, s := range answers {
		for _, to := range slices.Concat(s.Dead, s.Unlinked) {
			if !dead[to] && !left[to] {
				all = append(all, problem("link", from, "has no working link to node "+to+"; if both are running, check the firewall and cluster.advertise"))
			}
		}
	}
	return all
}
