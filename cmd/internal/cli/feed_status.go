package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/internal/feed/discovery"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/redisbridge"
)

const feedServerTimeout = 3 * time.Second

type ringStatusCommand struct{ source }

// Help shows examples.
func (ringStatusCommand) Help() string {
	return `Exits with 1 if the ring cannot be read, or if this machine or a node cannot use a slot's server.

Examples:

  kith feed ring status --config kith.yaml`
}

// Run prints the servers, the nodes and any problems.
func (cmd *ringStatusCommand) Run(c *console) error {
	cfg, err := cmd.loadFeed(c)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	status, err := readFeedStatus(ctx, &cfg)
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "%s\n\nSLOT\tSERVER\tSTATE\tSUBSCRIBED CHANNELS\n", status.summary())
	for _, s := range status.servers {
		state, channels := "up", "-"
		if s.err != nil {
			state = "down"
		}
		if s.counted {
			channels = fmt.Sprint(len(s.keys))
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", cmp.Or(s.slot, "(standby)"), s.url, state, channels)
	}
	if len(status.reports) > 0 {
		fmt.Fprint(w, "\nNODE\tREVISION\tCANNOT REACH\n")
	}
	for _, r := range status.reports {
		fmt.Fprintf(w, "%s\t%d\t%s\n", r.Node, r.Revision, cmp.Or(strings.Join(r.Down, ", "), "-"))
	}
	for i, f := range status.problems() {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprintf(w, "%s\t%s\n", f.Level, f)
		if f.Level >= doctor.Faulty {
			err = errors.New("the feed has problems; see above")
		}
	}
	return errors.Join(w.Flush(), err)
}

// feedFindings is the feed's part of kith doctor.
func feedFindings(ctx context.Context, cfg *config.Config) []doctor.Finding {
	if !cfg.Feed.Enabled() {
		return nil
	}
	redisbridge.SilenceClient()
	status, err := readFeedStatus(ctx, cfg)
	if err != nil {
		return []doctor.Finding{{Level: doctor.Faulty, What: err.Error()}}
	}
	return append([]doctor.Finding{{What: status.summary()}}, status.problems()...)
}

// feedStatus is the ring as this machine and the nodes see it. Revision 0 is a fixed ring.
type feedStatus struct {
	discovery.Stored
	servers []feedServer
	reports []discovery.Report
}

func readFeedStatus(ctx context.Context, cfg *config.Config) (status feedStatus, err error) {
	if len(cfg.Feed.Etcd) > 0 {
		err = status.readEtcd(ctx, cfg)
	} else {
		status.Ring, err = ring.Fixed(cfg.Feed.Ring)
	}
	if err == nil {
		status.servers = inspectFeedServers(ctx, cfg.Redis.Stage, feedServersOf(status.Ring))
	}
	return status, err
}

func (f *feedStatus) readEtcd(ctx context.Context, cfg *config.Config) error {
	etcd, err := discovery.Open(ctx, cfg.Feed.Etcd, cfg.Redis.Stage)
	if err != nil {
		return err
	}
	defer etcd.Close()
	if f.Stored, err = etcd.Load(ctx); len(f.Ring.Slots) == 0 {
		return cmp.Or(err, f.Problem)
	}
	f.reports, err = etcd.Reports(ctx)
	return err
}

func (f *feedStatus) summary() string {
	slots := plural(len(f.Ring.Slots), "slot")
	if f.Revision == 0 {
		return "fixed ring: " + slots
	}
	return fmt.Sprintf("ring in etcd, revision %d: %s, %s, %s", f.Revision, slots, plural(len(f.Ring.Standbys), "standby"), plural(len(f.reports), "node"))
}

func (f *feedStatus) problems() (all []doctor.Finding) {
	add := func(level doctor.Grade, do, what string, args ...any) {
		all = append(all, doctor.Finding{Level: level, What: fmt.Sprintf(what, args...), Do: do})
	}
	if f.Problem != nil {
		add(doctor.Faulty, "correct it, or overwrite it with any kith feed ring change", "%v", f.Problem)
	}
	if len(f.Ring.Next) > 0 {
		add(doctor.Unwise, "if the command was interrupted, run it again", "a change is in progress")
	}
	if f.Revision != 0 && len(f.Ring.Standbys) == 0 {
		add(doctor.Unwise, "add one with kith feed ring add --standby", "there is no standby to replace a failed server")
	}
	for _, s := range f.servers {
		level := doctor.Faulty
		if s.slot == "" {
			level = doctor.Unwise
		}
		if s.err != nil {
			add(level, "check the server, its password and its ACL", "cannot publish to %s (%s): %v", s.url, s.role(), s.err)
			continue
		}
		for _, r := range f.reports {
			if slices.Contains(r.Down, s.url.Address()) {
				add(level, "check that node's network", "node %s cannot reach %s (%s)", r.Node, s.url, s.role())
			}
		}
	}
	return all
}

// feedServer is a server of the ring, and what inspectFeedServers found.
type feedServer struct {
	slot string // "" = a standby
	url  ring.Server

	err     error    // why it does not accept PUBLISH
	keys    []string // of its channels with subscribers
	counted bool     // keys could be read
}

func (s feedServer) sameRole(other feedServer) bool {
	return s.slot == other.slot && s.url == other.url
}

func (s feedServer) role() string {
	if s.slot == "" {
		return "standby"
	}
	return "slot " + s.slot
}

func feedServersOf(r ring.Ring) (all []feedServer) {
	for _, slot := range r.Slots {
		all = append(all, feedServer{slot: slot.Name, url: slot.Server})
	}
	for _, standby := range r.Standbys {
		all = append(all, feedServer{url: standby})
	}
	return all
}

// inspectFeedServers queries all servers concurrently, and returns them with the results.
func inspectFeedServers(ctx context.Context, stage string, all []feedServer) []feedServer {
	var queries sync.WaitGroup
	for i := range all {
		queries.Go(func() { all[i].err = all[i].inspect(ctx, stage) })
	}
	queries.Wait()
	return all
}

func (s *feedServer) inspect(ctx context.Context, stage string) error {
	client, err := redisbridge.OpenPubSub(string(s.url), feedServerTimeout)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.Check(ctx, stage); err != nil {
		return err
	}
	s.keys, err = client.SubscribedKeys(ctx, stage)
	s.counted = err == nil
	return nil
}
