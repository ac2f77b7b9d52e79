package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/feed/discovery"
	"github.com/kith-nearby/kith/internal/feed/ring"
)

// ringChange is the flags and the procedure of the commands that change the ring.
type ringChange struct {
	Over   time.Duration `default:"5s" placeholder:"TIME" help:"Time for subscribers to resubscribe before channels move (default 5s)."`
	DryRun bool          `help:"Only show what would change."`
	source
}

type ringAddCommand struct {
	URLs    []string `arg:"" name:"url" sep:"none" help:"redis://HOST:PORT, optionally followed by #NAME to name the slot."`
	Standby bool     `help:"Add standbys, which take over the slots of failed servers."`
	ringChange
}

// Help shows examples.
func (ringAddCommand) Help() string {
	return `The first use creates the ring in etcd. Each new slot takes an equal share of the channels.

Examples:

  kith feed ring add redis://$FEED1 redis://$FEED2 --config kith.yaml
  kith feed ring add --standby redis://$FEED3 --config kith.yaml`
}

// Run adds all servers in one change.
func (cmd *ringAddCommand) Run(c *console) error {
	add := ring.Ring.AddSlot
	if cmd.Standby {
		add = ring.Ring.AddStandby
	}
	return cmd.change(c, func(r ring.Ring) (_ ring.Ring, err error) {
		for _, url := range cmd.URLs {
			if r, err = add(r, url); err != nil {
				break
			}
		}
		return r, err
	})
}

type ringRemoveCommand struct {
	Slot string `arg:"" help:"Name of a slot, or HOST:PORT of a server or standby."`
	ringChange
}

// Help shows examples.
func (ringRemoveCommand) Help() string {
	return `The slot's channels are spread over the other slots.

Examples:

  kith feed ring remove s2 --dry-run --config kith.yaml
  kith feed ring remove $FEED3 --config kith.yaml`
}

// Run removes the slot or standby.
func (cmd *ringRemoveCommand) Run(c *console) error {
	return cmd.change(c, func(r ring.Ring) (ring.Ring, error) { return r.Remove(cmd.Slot) })
}

type ringReplaceCommand struct {
	Slot   string `arg:"" help:"Name of the slot, or HOST:PORT of its server."`
	Server string `arg:"" help:"URL of the new server, or HOST:PORT of a standby."`
	ringChange
}

// Help shows examples.
func (ringReplaceCommand) Help() string {
	return `Only this slot's channels move. Its old server leaves the ring.

Examples:

  kith feed ring replace s2 redis://$FEED4 --config kith.yaml`
}

// Run replaces the slot's server.
func (cmd *ringReplaceCommand) Run(c *console) error {
	return cmd.change(c, func(r ring.Ring) (ring.Ring, error) { return r.Replace(cmd.Slot, cmd.Server) })
}

func (cmd *ringChange) change(c *console, edit func(ring.Ring) (ring.Ring, error)) error {
	cfg, err := cmd.loadFeed(c)
	switch {
	case err != nil:
		return err
	case len(cfg.Feed.Etcd) == 0:
		return usageError{errors.New("the ring is fixed; edit feed.ring and restart nodes and subscribers, or use feed.etcd")}
	case cmd.Over < 0 || cmd.Over > ring.MaxMove:
		return usageError{fmt.Errorf("--over must be between 0s and %v", ring.MaxMove)}
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	etcd, err := discovery.Open(context.Background(), cfg.Feed.Etcd, cfg.Redis.Stage) // a rollback outlives ctx
	if err != nil {
		return err
	}
	defer etcd.Close()
	stored, err := etcd.Load(ctx)
	if err != nil {
		return err
	}
	if stored.Problem != nil && stored.Revision != 0 {
		if len(stored.Ring.Slots) == 0 {
			return fmt.Errorf("%w; correct or delete it with etcdctl", stored.Problem)
		}
		fmt.Fprintf(c.err, "kith: %v; starting from the last valid ring\n", stored.Problem)
	}
	next, err := edit(stored.Ring)
	if err != nil {
		return usageError{fmt.Errorf("the ring is unchanged: %w", err)}
	}
	paced, err := planRingChange(ctx, c.out, cfg.Redis.Stage, stored.Ring.Settled(), next)
	if err != nil {
		return fmt.Errorf("the ring is unchanged: %w", err)
	}
	if cmd.DryRun {
		_, err := fmt.Fprintln(c.out, "Dry run: the ring is unchanged.")
		return err
	}
	var over time.Duration
	if paced && cmd.Over > 0 {
		over = cmd.Over
		fmt.Fprintf(c.out, "Waiting %v, until %s, for subscribers to resubscribe. Ctrl-C cancels.\n", over, c.now().Add(over).Format(time.TimeOnly))
	}
	revision, err := etcd.Move(ctx, stored, next, over)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.out, "The ring has %s and %s (revision %d).\n", plural(len(next.Slots), "slot"), plural(len(next.Standbys), "standby"), revision)
	return err
}

// planRingChange checks the servers that get a new role, and prints what will move. It
// reports whether channels leave a working server, so that waiting for subscribers helps.
func planRingChange(ctx context.Context, out io.Writer, stage string, from, to ring.Ring) (paced bool, err error) {
	old := feedServersOf(from)
	added := slices.DeleteFunc(feedServersOf(to), func(s feedServer) bool { return slices.ContainsFunc(old, s.sameRole) })
	for _, s := range inspectFeedServers(ctx, stage, added) {
		if s.err != nil {
			return false, fmt.Errorf("cannot publish to %s: %w; start the server or correct its URL", s.url, s.err)
		}
		fmt.Fprintf(out, "+ %s %s\n", s.role(), s.url)
	}
	var keys []string
	kept, uncounted := feedServersOf(to), ""
	for _, s := range inspectFeedServers(ctx, stage, old) {
		leaves := !slices.ContainsFunc(kept, s.sameRole)
		if leaves {
			fmt.Fprintf(out, "- %s %s\n", s.role(), s.url)
		}
		if s.slot != "" {
			keys = append(keys, s.keys...)
			paced = paced || s.err == nil && (leaves || len(to.Slots) > len(from.Slots))
			if !s.counted {
				uncounted += ", not counting " + s.url.Address()
			}
		}
	}
	share := ring.MovedShare(from, to)
	if len(from.Slots) == 0 || share == 0 {
		fmt.Fprintln(out, "No channels will move.")
		return false, ctx.Err()
	}
	slices.Sort(keys)
	keys = slices.Compact(keys) // subscribers linger on a channel's former server
	fmt.Fprintf(out, "About %.3g%% of all channels will move: %d of the %d with subscribers%s.\n", 100*share, ring.Moved(from, to, keys), len(keys), uncounted)
	return paced, ctx.Err()
}
