package cli

import (
	"context"
	"fmt"
	"os"
	"sync"

	"github.com/kith-nearby/kith/cmd/internal/demo"
	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/node/config"
)

type devCommand struct {
	City   string `default:"Vaduz" placeholder:"NAME" help:"Location of the demo: NAME, NAME,COUNTRY or LAT,LNG."`
	People int    `default:"200" help:"Number of simulated people."`
	Seed   uint64 `default:"1" help:"Random seed; the same seed gives the same people."`
	Nodes  int    `default:"1" placeholder:"N" help:"Number of nodes, 1 to 9. The map page can kill them to show failover."`
	Tokens bool   `help:"Also print user tokens, an API key and curl commands."`
	Expose bool   `help:"Listen on all interfaces, as a container needs. Anybody who reaches the port can sign in."`
	settings
}

// Help shows examples.
func (devCommand) Help() string {
	return `Listens on loopback only, on ports 8080 and 9090, or on free ports if those are in use.
Simulated people walk the streets of Vaduz at ten times normal speed. Sign in as alice, bob,
carol, dave, erin or frank; Bob walks towards you. All data is deleted on exit, and
./kith.yaml is not read.

With --nodes, several nodes run behind a round-robin load balancer. A button on the map page
kills your node: you reconnect to another, your friends notice nothing, and the node
restarts after 30 seconds. So does a node that you drain on the operator's page.

With --expose, the public port is on all interfaces, unless node.listen names one. The map's
sign-in still needs the address localhost, and the admin port stays on loopback. Configured
secrets, API keys, Redis servers and webhooks are refused.

Examples:

  kith dev
  kith dev --nodes 3
  kith dev --presence.radius_m 200
  kith dev --city Tokyo --people 500 --set ui.tiles_url=https://tiles.example.org/{z}/{x}/{y}.png --set ui.tiles_attribution=Example
  docker run --rm -p 127.0.0.1:8080:8080 IMAGE dev --expose

Only the streets of Vaduz are built in. For other cities, set ui.map_file or ui.tiles_url.`
}

// demoDirectory creates the directory for the demo's data.
func demoDirectory(c *console) (string, error) {
	dir, err := os.MkdirTemp("", "kith-dev-")
	// With a read-only root, the volume is the only writable place in the image.
	if err != nil && c.container.volume != "" {
		return os.MkdirTemp(c.container.volume, "kith-dev-")
	}
	return dir, err
}

// Run serves until a signal.
func (cmd *devCommand) Run(c *console) error {
	city, err := sim.FindCity(cmd.City)
	if err != nil {
		return usageError{fmt.Errorf("--city: %w", err)}
	}
	town, err := demo.NewTown(city, cmd.People, cmd.Seed)
	if err != nil {
		return usageError{fmt.Errorf("--people: %w", err)}
	}
	if cmd.Nodes < 1 || cmd.Nodes > demo.MaxNodes {
		return usageError{fmt.Errorf("--nodes is %d; use 1 to %d", cmd.Nodes, demo.MaxNodes)}
	}
	cmd.noDefault = true // that file describes a real server, with its data and secrets
	cfg, origin, faults := cmd.read(c)
	// The image sets this variable for all commands, so it is not the user's choice.
	if origin["node.data"] == "env KITH_NODE_DATA" && cfg.Node.Data == c.container.volume {
		origin["node.data"] = "default"
	}
	dir, err := demoDirectory(c)
	if err != nil {
		return fmt.Errorf("create a temporary directory: %w", err)
	}
	defer os.RemoveAll(dir)
	if err := config.Join(faults, demo.Configure(&cfg, origin, dir, cmd.Expose)); err != nil {
		return err
	}
	opt := c.nodeOptions(cfg.Log)
	opt.Command.Dev, opt.Command.Personas, opt.Listen = true, &town.Personas, demo.ListenNear
	switch {
	case cmd.Expose:
		fmt.Fprintln(c.err, "kith: warning: anybody who can reach the public port can sign in as any demo user, and see the positions that you send")
	case c.container.detected:
		fmt.Fprintln(c.err, "kith: the demo listens only inside this container; to reach it through a published port, add --expose")
	}
	// The people hear a signal too, and leave before they are sent away.
	ctx, leave := untilSignal(context.Background())
	var people sync.WaitGroup
	defer func() {
		leave()
		people.Wait()
	}()
	open := func(ctx context.Context) (demo.Server, error) { return demo.Open(ctx, cfg, opt, cmd.Nodes) }
	return runUntil(opt.Log, cfg.Node.DrainWithin, open, func(n demo.Server) error {
		if err := town.MoveIn(context.Background(), n, &cfg); err != nil { // it is quick, and half of it would not do
			return err
		}
		if err := town.AddSamples(ctx, n); err != nil && ctx.Err() == nil {
			opt.Log.Warn("cannot create Alice's place and track", "err", err)
		}
		people.Go(func() { town.Play(ctx, n) })
		people.Go(func() {
			if err := town.Live(ctx, n, cmd.Seed); err != nil {
				opt.Log.Warn("the simulation stopped", "err", err)
			}
		})
		if _, err := fmt.Fprint(c.named(c.out), town.Introduction(n, &cfg, cmd.Nodes, cmd.Tokens)); err != nil || !cfg.UI.Enabled {
			return err // without the page no link leads to the room
		}
		people.Go(func() {
			if err := town.Ride(ctx, n, opt.Kinds, c.out); err != nil && ctx.Err() == nil {
				opt.Log.Warn("cannot create the demo room", "err", err)
			}
		})
		return nil
	}, func(ctx context.Context, n demo.Server) error {
		if c.program.started == nil {
			return nil
		}
		return n.Lead(ctx, c.program.started)
	})
}
