package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/node/config"
)

type statusCommand struct {
	adminFlag
	Live    bool   `xor:"check" help:"Check only that the process is alive, for a liveness probe."`
	Strict  bool   `xor:"check" help:"Exit with 1 unless the whole cluster is healthy. Warnings do not count."`
	Verbose bool   `help:"Show the registry in Redis even if there is no problem."`
	URL     string `name:"url" placeholder:"URL" help:"URL of the node's public port; by default node.listen."`
	source
}

// Help shows examples.
func (statusCommand) Help() string {
	return "Says whether anything is wrong and what to do, and lists the nodes of the cluster.\nExits with 1 if the node does not respond or is not ready for clients.\n\nExamples:\n\n  kith status --config kith.yaml\n  kith status --strict --config kith.yaml\n  kith status --live --config kith.yaml"
}

// Run asks both ports.
func (cmd *statusCommand) Run(c *console) error {
	cfg, _, err := cmd.load(c, nil)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	var cluster clusterView
	var health ports.Health
	if !cmd.Live {
		if err := cmd.port(&cfg).call(ctx, http.MethodGet, "/v1/cluster", &cluster, http.StatusOK); err != nil {
			return err
		}
		health = cmd.port(&cfg).health(ctx)
		if err := cluster.print(c.out, &health, cmd.Verbose); err != nil {
			return err
		}
	}
	ready, err := cmd.health(ctx, &cfg)
	if err != nil {
		return err
	}
	if cmd.Live {
		_, err := fmt.Fprintln(c.out, "alive")
		return err
	}
	if !ready.Ready {
		return fmt.Errorf("the node is not ready: %s", ready.Reason)
	}
	if cmd.Strict && health.State != ports.Healthy {
		return errors.New("the node is ready for clients, but the state is not healthy")
	}
	_, err = fmt.Fprintln(c.out, "ready")
	return err
}

// health asks the node whether it is ready, or with --live only whether it answers.
func (cmd *statusCommand) health(ctx context.Context, cfg *config.Config) (ready httpapi.ReadyBody, err error) {
	switch public := portAt(cmd.URL, cfg.Node.Listen); {
	case cmd.Admin != "" && cmd.URL == "": // node.listen may belong to another node
		var stats admin.StatsBody
		err = cmd.port(cfg).call(ctx, http.MethodGet, "/v1/stats", &stats, http.StatusOK)
		ready = httpapi.ReadyBody{Ready: stats.Node.State == "serving", Reason: stats.Node.State}
	case cmd.Live:
		err = public.call(ctx, http.MethodGet, "/healthz", &struct{}{}, http.StatusOK)
	default:
		err = public.call(ctx, http.MethodGet, "/readyz", &ready, http.StatusOK, http.StatusServiceUnavailable)
	}
	return ready, err
}

func (v *clusterView) print(out io.Writer, health *ports.Health, verbose bool) error {
	fmt.Fprintln(out, health.Summary)
	for _, p := range health.Problems {
		fmt.Fprintln(out, "  "+p.Text)
	}
	for _, w := range health.Warnings {
		fmt.Fprintln(out, "  Warning: "+w.Text)
	}
	fmt.Fprintln(out)
	if err := v.printMembers(out); err != nil || health.State == ports.Healthy && !verbose {
		return err
	}
	return v.printRegistry(out)
}

// printMembers shows the nodes.
func (v *clusterView) printMembers(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "INSTANCE\tSTATE\tUSERS\tADDRESS\tROOMS\tCELLS\tLINKS\tLINK ADDRESS\tCPU\tMEMORY\tFILES\t\n")
	for _, m := range v.Members {
		self := ""
		if m.Self {
			self = "this node"
		}
		count := func(n int) any {
			if m.State == "suspect" || m.State == "dead" {
				return "-"
			}
			return n
		}
		fmt.Fprintf(w, "%s\t%s\t%v\t%s\t%v\t%v\t%v\t%s\t%s\t%s\t%s\t%s\n", m.Instance, m.State, count(m.Users), cmp.Or(m.Address, "-"),
			count(m.Rooms), count(m.Cells), count(m.Links), cmp.Or(m.Link, "-"), shareText(m.CPU), shareText(m.Memory), shareText(m.Files), self)
	}
	if len(v.Partial) > 0 {
		fmt.Fprintf(w, "partial: no answer from %s\n", strings.Join(v.Partial, ", "))
	}
	v.printActors(w)
	return w.Flush()
}

func shareText(share *float64) string {
	if share == nil {
		return "-"
	}
	return partText(*share, 1)
}

// printActors shows the kinds that an embedding program has added, if any.
func (v *clusterView) printActors(w io.Writer) {
	header := "\nINSTANCE\tKIND\tACTORS\n"
	for _, m := range v.Members {
		for _, kind := range slices.Sorted(maps.Keys(m.Actors)) {
			fmt.Fprintf(w, "%s%s\t%s\t%d\n", header, m.Instance, kind, m.Actors[kind])
			header = ""
		}
	}
}

// reaperTerms translates the reaper's verdicts and gates.
var reaperTerms = map[string]string{
	"keep": "running", "spare": "running (this node)", "hold": "being replaced by a new process",
	"rejoin": "missing from the cluster; its last heartbeat has not expired", "nudge": "running, but its heartbeats do not reach Redis",
	"recall": "running, but not registered in Redis", "claim": "dead; cleanup is pending", "resume": "dead; being cleaned up",
	"standoff": "not checked until this node has reached Redis for liveness.grace",

	"grace": "Redis is new or has had an outage", "health": "this node is too slow", "view": "a registered node is missing",
	"stable": "a node has just failed or returned", "error": "Redis has returned an error",
}

// printRegistry shows what stands in Redis, as the reaper of the node that was
// asked sees it.
func (v *clusterView) printRegistry(out io.Writer) error {
	if v.Reaper == nil {
		_, err := fmt.Fprintln(out, "single node; no Redis")
		return err
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\nREGISTRY\tCONDITION\tFOR\n")
	for _, i := range v.Instances {
		lasts := (time.Duration(i.ForMS) * time.Millisecond).Round(time.Second)
		fmt.Fprintf(w, "%s\t%s\t%v\n", i.Instance, cmp.Or(reaperTerms[i.Verdict], i.Verdict), lasts)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	lease := "lease: not held"
	if l := v.Lease; l != nil {
		lease = "lease: " + l.Holder
		if v.Reaper.Leading {
			lease += fmt.Sprintf(" (this node, term %d)", l.Term)
		}
	}
	if closed := v.Reaper.Closed; len(closed) > 0 && !slices.Contains(closed, "lease") { // otherwise another node cleans up
		lease += "; cleanup waits because " + cmp.Or(reaperTerms[closed[0]], closed[0])
	}
	if v.Reaper.Purging != "" {
		lease += "; purging " + v.Reaper.Purging
	}
	if r := v.LastReap; r != nil {
		lease += fmt.Sprintf("\nlast reaped: %s (%s, %s) by %s at %s: %s", r.Instance, plural(r.Rooms, "room"), plural(r.Peers, "peer"),
			r.By, time.UnixMilli(r.At).Format(time.RFC3339), r.Detail)
	}
	_, err := fmt.Fprintf(out, "%s\nthis instance is %s\n", lease, v.Reaper.Phase)
	return err
}
