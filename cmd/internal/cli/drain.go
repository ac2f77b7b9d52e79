package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
)

// drainLook is how often a drain is looked at.
const drainLook = 250 * time.Millisecond

type drainCommand struct {
	adminFlag
	Force bool `help:"Stop the node immediately, even during a drain. Clients are not told when to reconnect."`
	source
}

// Help shows examples.
func (drainCommand) Help() string {
	return `The node stops accepting clients, tells connected clients when to reconnect, writes queued
history, and exits. This command waits until it has exited.

Examples:

  kith drain --config kith.yaml`
}

// Run drains.
func (cmd *drainCommand) Run(c *console) error {
	cfg, _, err := cmd.load(c, nil)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	port := cmd.port(&cfg)
	var answer struct {
		State string `json:"state"`
	}
	times := 1
	if cmd.Force {
		times = 2 // asked again, a node ends at once
	}
	for range times {
		err := port.call(ctx, http.MethodPost, "/v1/drain", &answer, http.StatusAccepted)
		if err != nil && !(answer.State != "" && errors.Is(err, errNoAnswer)) {
			return err
		}
	}
	fmt.Fprintf(c.out, "%s, for at most %v\n", answer.State, cfg.Node.DrainWithin)
	ctx, cancel := context.WithTimeout(ctx, cfg.Node.DrainWithin+adminTimeout)
	defer cancel()
	return watchDrain(ctx, c, port)
}

// watchDrain shows how many users are left until the node does not answer.
func watchDrain(ctx context.Context, c *console, port nodePort) error {
	for {
		var cluster clusterView
		err := port.call(ctx, http.MethodGet, "/v1/cluster", &cluster, http.StatusOK)
		switch {
		case ctx.Err() != nil:
			return errors.New("the node is still running; check its log, or stop it with: kith drain --force")
		case errors.Is(err, errNoAnswer):
			if terminal(c.out) {
				fmt.Fprint(c.out, "\r\x1b[K")
			}
			_, err := fmt.Fprintln(c.out, "drained: the node has stopped")
			return err
		case err != nil:
			return err
		}
		if terminal(c.out) {
			fmt.Fprintf(c.out, "\r\x1b[K%d users remaining", cluster.users())
		}
		task.Pause(ctx, drainLook)
	}
}
