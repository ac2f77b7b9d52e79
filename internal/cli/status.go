package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node/config"
)

type statusCommand struct {
	adminFlag
	Live bool   `help:"Only ask whether the process lives, as a health check that restarts it should."`
	URL  string `name:"url" placeholder:"URL" help:"Public port of the node, http://…; by default that of the configuration."`
	source
}

// Help shows examples.
func (statusCommand) Help() string {
	return "It shows all nodes of the cluster, as the node that is asked sees them.\nIt exits 1 if the node does not answer or should get no clients.\n\nExamples:\n\n  kith status --config kith.yaml\n  kith status --live --config kith.yaml"
}

// Run asks both ports.
func (cmd *statusCommand) Run(c *console) error {
	cfg, _, err := cmd.load(c, nil)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	public := cmd.URL
	switch {
	case public != "":
	case cmd.Live: // a proxy that fails is no reason to restart the node
		public = "http://" + config.Reachable(cfg.Node.Listen)
	default:
		public = baseURL(&cfg)
	}
	if cmd.Live {
		if err := call(ctx, http.MethodGet, public+"/healthz", &struct{}{}, http.StatusOK); err != nil {
			return err
		}
		_, err := fmt.Fprintln(c.out, "alive")
		return err
	}
	var cluster clusterView
	if err := call(ctx, http.MethodGet, cmd.base(&cfg)+"/v1/cluster", &cluster, http.StatusOK); err != nil {
		return err
	}
	var ready httpapi.ReadyBody
	if err := call(ctx, http.MethodGet, public+"/readyz", &ready, http.StatusOK, http.StatusServiceUnavailable); err != nil {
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

// printMembers shows the nodes, and the links of the one that was asked.
func (v *clusterView) printMembers(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "INSTANCE\tSTATE\tUSERS\tADDRESS\tROOMS\tCELLS\tLINKS\tLINK ADDRESS\t\n")
	for _, m := range v.Members {
		self := ""
		if m.Self {
			self = "this one"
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
	return w.Flush()
}

// printRegistry shows what stands in Redis, as the reaper of the node that was
// asked sees it.
func (v *clusterView) printRegistry(out io.Writer) error {
	if v.Reaper == nil {
		_, err := fmt.Fprintln(out, "memory-only mode: no redis")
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
	lease := "lease: nobody has it"
	if l := v.Lease; l != nil {
		lease = "lease: " + l.Holder
		if v.Reaper.Leading {
			lease += fmt.Sprintf(" (this one, term %d)", l.Term)
		}
	}
	if len(v.Reaper.Closed) > 0 {
		lease += "; nothing is claimed now: " + strings.Join(v.Reaper.Closed, ", ")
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
