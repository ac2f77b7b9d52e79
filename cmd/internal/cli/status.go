package cli

import (
	"cmp"
	"context"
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
	"github.com/kith-nearby/kith/node/config"
)

type statusCommand struct {
	adminFlag
	Live bool   `help:"Check only that the process is alive, for a liveness probe."`
	URL  string `name:"url" placeholder:"URL" help:"URL of the node's public port; by default node.listen."`
	source
}

// Help shows examples.
func (statusCommand) Help() string {
	return "Shows all nodes of the cluster, as seen by the queried node.\nExits with 1 if the node does not respond or is not ready for clients.\n\nExamples:\n\n  kith status --config kith.yaml\n  kith status --live --config kith.yaml"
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
	if !cmd.Live {
		if err := cmd.port(&cfg).call(ctx, http.MethodGet, "/v1/cluster", &cluster, http.StatusOK); err != nil {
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
	if err := cluster.printMembers(c.out); err != nil {
		return err
	}
	if err := cluster.printRegistry(c.out); err != nil {
		return err
	}
	if !ready.Ready {
		return fmt.Errorf("the node is not ready: %s", ready.Reason)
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

// printMembers shows the nodes, and the links of the one that was asked.
func (v *clusterView) printMembers(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "INSTANCE\tSTATE\tUSERS\tADDRESS\tROOMS\tCELLS\tLINKS\tLINK ADDRESS\t\n")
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
		fmt.Fprintf(w, "%s\t%s\t%v\t%s\t%v\t%v\t%v\t%s\t%s\n", m.Instance, m.State, count(m.Users), cmp.Or(m.Address, "-"),
			count(m.Rooms), count(m.Cells), count(m.Links), cmp.Or(m.Link, "-"), self)
	}
	for _, l := range v.Links {
		state := "down"
		if l.Up {
			state = "up"
		}
		fmt.Fprintf(w, "link to %s\t%s\n", l.Peer, state)
	}
	if len(v.Partial) > 0 {
		fmt.Fprintf(w, "partial: no answer from %s\n", strings.Join(v.Partial, ", "))
	}
	v.printActors(w)
	return w.Flush()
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

// printRegistry shows what stands in Redis, as the reaper of the node that was
// asked sees it.
func (v *clusterView) printRegistry(out io.Writer) error {
	if v.Reaper == nil {
		_, err := fmt.Fprintln(out, "single node; no Redis")
		return err
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\nREGISTRY\tSTATE\tREDIS\tGOSSIP\tVERDICT\tFOR\n")
	for _, i := range v.Instances {
		lasts := (time.Duration(i.ForMS) * time.Millisecond).Round(time.Second)
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%v\n", i.Instance, i.State, i.Redis, i.Gossip, i.Verdict, lasts)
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
	if len(v.Reaper.Closed) > 0 {
		lease += "; reaping is paused: " + strings.Join(v.Reaper.Closed, ", ")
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
