package cli

import (
	"context"
	"fmt"
	"os"
	"sync"

	"github.com/kith-nearby/kith/internal/demo"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/sim"
)

type devCommand struct {
	City   string `default:"Vaduz" placeholder:"NAME" help:"Where it is: NAME, NAME,COUNTRY or LAT,LNG."`
	People int    `default:"200" help:"How many simulated people."`
	Seed   uint64 `default:"1" help:"The same seed makes the same people."`
	Nodes  int    `default:"1" placeholder:"N" help:"How many nodes share the people, 1 to 9; the page can kill them."`
	settings
}

// Help shows examples.
func (devCommand) Help() string {
	return `Listens on this machine only, on ports 8080 and 9090 or on free ones if those are
taken. Simulated people walk through the streets of Vaduz, ten times as fast as real ones.
You can be alice, bob, carol, dave, erin or frank. Bob comes up the road to you. All data
is removed at the end.

With --nodes, several nodes share the people, behind a round-robin balancer.
The map page has a button that kills the node you are at: you come back at another one,
your friends see nothing of it, and the node returns after 30 seconds.

Examples:

  kith dev
  kith dev --nodes 3
  kith dev --presence.radius_m 200
  kith dev --city Tokyo --people 500 --set ui.tiles_url=https://tiles.example.org/{z}/{x}/{y}.png --set ui.tiles_attribution=Example

Of other cities than Vaduz Kith has no streets: ui.tiles_url is where the map gets tiles.`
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
	cfg, origin, faults := cmd.read(c)
	dir, err := os.MkdirTemp("", "kith-dev-")
	if err != nil {
		return fmt.Errorf("make a directory for temporary data: %w", err)
	}
	defer os.RemoveAll(dir)
	if err := config.Join(faults, demo.Configure(&cfg, origin, dir)); err != nil {
		return err
	}
	dropped := c.serve()
	// The people hear a signal too, and leave before they are sent away.
	ctx, leave := untilSignal(context.Background())
	var people sync.WaitGroup
	defer func() {
		leave()
		people.Wait()
	}()
	opt := node.Options{Log: newLogger(c.err, cfg.Log), Dropped: dropped, Version: c.versionName(), Dev: true, Personas: &town.Personas, Listen: demo.ListenNear}
	open := func(ctx context.Context) (demo.Server, error) { return demo.Open(ctx, cfg, opt, cmd.Nodes) }
	return runUntil(opt.Log, cfg.Node.DrainWithin, open, func(n demo.Server) error {
		if err := town.MoveIn(context.Background(), n, &cfg); err != nil { // it is quick, and half of it would not do
			return err
		}
		people.Go(func() { town.Play(ctx, n) })
		people.Go(func() {
			if err := town.Live(ctx, n, cmd.Seed); err != nil {
				opt.Log.Warn("simulated people left", "err", err)
			}
		})
		if err := town.Introduce(n, &cfg, cmd.Nodes, opt.Version, c.out); err != nil || !cfg.UI.Enabled {
			return err // without the page no link leads to the room
		}
		people.Go(func() {
			if err := town.Ride(ctx, n, c.out); err != nil && ctx.Err() == nil {
				opt.Log.Warn("there is no room to join", "err", err)
			}
		})
		return nil
	})
}
