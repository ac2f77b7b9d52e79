package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/presence"
)

type roomCommand struct {
	List roomListCommand `cmd:"" help:"List the rooms."`
	Show roomShowCommand `cmd:"" help:"Show a room and the status of its actor."`
}

type roomShowCommand struct {
	Room string `arg:"" help:"The room's id."`
	JSON bool   `name:"json" help:"Print the response of GET /v1/rooms/{room}, which also has the pins."`
	nodeTarget
}

// Help shows examples.
func (roomShowCommand) Help() string {
	return `For a room with an actor, it shows the actor's node, deadline, state size and last failure,
and for how long a Step has been running. It never shows the state, which may hold positions.

` + operatorHelp + `

Examples:

  kith room show ride
  kith room show ride --json`
}

// Run prints a room.
func (cmd *roomShowCommand) Run(c *console) error {
	if _, err := presence.ParseRoomID(cmd.Room); err != nil {
		return usageError{err}
	}
	var room httpapi.InspectedRoomBody
	err := cmd.request(c, http.MethodGet, "/v1/rooms/"+url.PathEscape(cmd.Room), nil, &room)
	if p, ok := errors.AsType[*edge.Problem](err); ok && p.Status == http.StatusNotFound {
		return fmt.Errorf("there is no room %q, or it has ended; kith room list shows the rooms", cmd.Room)
	} else if err != nil {
		return err
	}
	if cmd.JSON {
		return json.NewEncoder(c.out).Encode(room)
	}
	return printRoom(c.out, &room)
}

func printRoom(w io.Writer, r *httpapi.InspectedRoomBody) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	row := func(label string, value any) { fmt.Fprintf(table, "%s\t%v\n", label, value) }
	row("room", r.Room)
	row("name", cmp.Or(r.Name, "-"))
	row("owner", cmp.Or(r.Owner, "-"))
	row("open", r.Open)
	row("keep", r.Keep)
	row("peers", fmt.Sprintf("%d of %d", r.Peers, r.Capacity))
	row("created", localSecond(r.Created))
	row("until", localSecond(r.Until))
	row("kind", cmp.Or(r.Kind, "-"))
	if a := r.Actor; a != nil {
		status, deadline, failure := "not running", "-", "-"
		if a.Running {
			status = "running"
		}
		if a.StepMs > 0 {
			status += fmt.Sprintf(", in a Step for %v", time.Duration(a.StepMs)*time.Millisecond)
		}
		if a.Deadline > 0 {
			deadline = localSecond(a.Deadline)
		}
		if f := a.Failure; f != nil {
			failure = fmt.Sprintf("%s, %s: %s", localSecond(f.At), f.Cause, f.Message)
		}
		row("actor", status)
		row("node", cmp.Or(a.Node, "-"))
		row("deadline", deadline)
		row("state", plural(a.StateBytes, "byte"))
		row("last failure", failure)
	}
	return table.Flush()
}

func localSecond(t presence.Millis) string {
	return time.UnixMilli(int64(t)).Format("2006-01-02 15:04:05 MST")
}
