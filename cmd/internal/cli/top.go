package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/admin"
)

// topEvery is how often kith top asks: as often as a node looks at itself.
const topEvery = time.Second

// topStats is one snapshot of kith top.
type topStats struct {
	admin.StatsBody
	summary string
}

type topCommand struct {
	adminFlag
	Once bool `help:"Print one snapshot as text and exit. This is the default if the output is not a terminal."`
	JSON bool `name:"json" help:"Print one snapshot as JSON, in the format of GET /v1/stats, and exit."`
	source
}

// Help shows examples.
func (topCommand) Help() string {
	return `Shows the operator's page in a terminal: users, rates, latencies, queues, actors and their
crashes, close codes and refused requests. Press q to quit.

Examples:

  kith top --config kith.yaml
  kith top --once --config kith.yaml
  kith top --json --config kith.yaml`
}

// Run shows a node until q, or once.
func (cmd *topCommand) Run(c *console) error {
	cfg, _, err := cmd.load(c, nil)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	port := cmd.port(&cfg)
	if cmd.JSON {
		var raw json.RawMessage
		if err := port.call(ctx, http.MethodGet, "/v1/stats", &raw, http.StatusOK); err != nil {
			return err
		}
		_, err := fmt.Fprintf(c.out, "%s\n", raw)
		return err
	}
	ask := func(ctx context.Context) (*topStats, error) {
		s := &topStats{}
		err := port.call(ctx, http.MethodGet, "/v1/stats", &s.StatsBody, http.StatusOK)
		if err == nil {
			s.summary = port.health(ctx).Summary
		}
		return s, err
	}
	first, err := ask(ctx)
	if err != nil {
		return err
	}
	in, isFile := c.in.(*os.File)
	if cmd.Once || !terminal(c.out) || !isFile || !terminal(in) {
		_, err := io.WriteString(c.out, topText(first, 0))
		return err
	}
	return runTop(ctx, c, first, func(ctx context.Context) (*topStats, error) {
		s, err := ask(ctx)
		if errors.Is(err, errNoAnswer) {
			err = errNoAnswer // without what to do: it did answer before
		}
		return s, err
	})
}
