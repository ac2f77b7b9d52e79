package cli

import (
	"bytes"
	"cmp"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"text/tabwriter"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
)

type roomListCommand struct {
	Open bool `help:"List only the rooms that any user who knows the id can join."`
	JSON bool `name:"json" help:"Print one JSON object per room."`
	nodeTarget
}

// Help shows examples.
func (roomListCommand) Help() string {
	return `To make a room private, send {"open":false} with PUT /v1/rooms/{room}. Its members stay.

` + operatorHelp + `

Examples:

  kith room list
  kith room list --open`
}

// Run prints a page at a time.
func (cmd *roomListCommand) Run(c *console) error {
	listed := false
	for cursor := ""; ; {
		var page httpapi.RoomsBody
		if err := cmd.request(c, http.MethodGet, "/v1/rooms?cursor="+url.QueryEscape(cursor), nil, &page); err != nil {
			return err
		}
		if cmd.Open {
			page.Rooms = slices.DeleteFunc(page.Rooms, func(r httpapi.RoomBody) bool { return !r.Open })
		}
		var text bytes.Buffer
		if cmd.JSON {
			writeRoomLines(&text, page.Rooms)
		} else if len(page.Rooms) > 0 {
			writeRoomTable(&text, page.Rooms, !listed)
		}
		if _, err := text.WriteTo(c.out); err != nil {
			return err
		}
		listed = listed || len(page.Rooms) > 0
		if cursor = page.Next; cursor == "" {
			break
		}
	}
	switch {
	case listed:
	case cmd.Open:
		fmt.Fprintln(c.err, "kith: there are no open rooms")
	default:
		fmt.Fprintln(c.err, "kith: there are no rooms")
	}
	return nil
}

func writeRoomLines(w *bytes.Buffer, all []httpapi.RoomBody) {
	for i := range all {
		line, _ := json.Marshal(&all[i]) // cannot fail: it was decoded from JSON
		fmt.Fprintln(w, printable(string(line)))
	}
}

func writeRoomTable(w *bytes.Buffer, all []httpapi.RoomBody, withHeader bool) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if withHeader {
		fmt.Fprintln(table, "ROOM\tOWNER\tOPEN\tPEERS\tUNTIL\tNAME")
	}
	for _, r := range all {
		fmt.Fprintf(table, "%s\t%s\t%t\t%d\t%s\t%s\n", r.Room, cmp.Or(r.Owner, "-"), r.Open, r.Peers, localSecond(r.Until), printable(cmp.Or(r.Name, "-")))
	}
	_ = table.Flush() // a buffer takes everything
}
