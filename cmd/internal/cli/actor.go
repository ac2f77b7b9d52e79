package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/presence"
)

type actorCommand struct {
	List   actorListCommand   `cmd:"" help:"List the stored durable actors."`
	Show   actorShowCommand   `cmd:"" help:"Show one durable actor, or print its state."`
	Remove actorRemoveCommand `cmd:"" help:"Delete a durable actor, or all of a kind."`
}

type actorListCommand struct {
	Kind    string `arg:"" optional:"" help:"List only this kind."`
	Overdue bool   `help:"List only actors for which a deadline or an erasure is waiting, including those of rooms."`
	JSON    bool   `name:"json" help:"Print one JSON object per actor, which also has its number."`
	nodeTarget
}

// Help shows examples.
func (actorListCommand) Help() string {
	return `The list includes kinds that no node has registered. ERASURES counts the erased users whom
the actor has yet to remove. A key with spaces or unprintable characters is quoted.

` + operatorHelp + `

Examples:

  kith actor list
  kith actor list order --json
  kith actor list --overdue`
}

// Run prints a page at a time.
func (cmd *actorListCommand) Run(c *console) error {
	query, listed := httpapi.ListActorsBody{Kind: cmd.Kind, Overdue: cmd.Overdue}, false
	for {
		var page httpapi.ActorsBody
		if err := cmd.callActors(c, "list", query, &page); err != nil {
			return err
		}
		var text bytes.Buffer
		if cmd.JSON {
			writeActorLines(&text, page.Actors)
		} else if len(page.Actors) > 0 {
			writeActorTable(&text, page.Actors, !listed)
		}
		if _, err := text.WriteTo(c.out); err != nil {
			return err
		}
		listed = listed || len(page.Actors) > 0
		if query.Cursor = page.Next; query.Cursor == "" {
			break
		}
	}
	switch {
	case listed:
	case cmd.Overdue:
		fmt.Fprintln(c.err, "kith: there are no overdue actors")
	case cmd.Kind != "":
		fmt.Fprintf(c.err, "kith: there are no stored actors of the kind %q; omit it to list all kinds\n", cmd.Kind)
	default:
		fmt.Fprintln(c.err, "kith: there are no stored actors")
	}
	return nil
}

func writeActorLines(w *bytes.Buffer, all []httpapi.StoredActorBody) {
	for i := range all {
		line, _ := json.Marshal(&all[i]) // cannot fail: it was decoded from JSON
		fmt.Fprintln(w, printable(string(line)))
	}
}

func writeActorTable(w *bytes.Buffer, all []httpapi.StoredActorBody, header bool) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if header {
		fmt.Fprintln(table, "KIND\tKEY\tSIZE\tDEADLINE\tERASURES")
	}
	for i := range all {
		a := &all[i]
		key := quotedKey(a.Key)
		if a.Room {
			key += " (room)"
		}
		fmt.Fprintf(table, "%s\t%s\t%d\t%s\t%d\n", quotedKey(a.Kind), key, a.StateBytes, deadlineText(a.Deadline), a.Erasures)
	}
	_ = table.Flush() // a Buffer does not fail
}

// quotedKey keeps a key from controlling the terminal, and from looking like another key or column.
func quotedKey(key string) string {
	quoted := strconv.Quote(key)
	if plain := quoted == `"`+key+`"` && !strings.Contains(key, " "); plain {
		return key
	}
	return quoted
}

func deadlineText(deadline presence.Millis) string {
	if deadline == 0 {
		return "-"
	}
	return localSecond(deadline)
}

type actorShowCommand struct {
	Kind  string `arg:"" help:"The name of the actor's kind."`
	Key   string `arg:"" help:"The actor's key, or the number that the log shows."`
	State bool   `help:"Print the bytes of the saved state, and nothing else."`
	nodeTarget
}

// Help shows examples.
func (actorShowCommand) Help() string {
	return `It reads the last save, and does not disturb a running actor. A state may hold positions
and bytes that control a terminal, so redirect the output of --state.

` + operatorHelp + `

Examples:

  kith actor show order order-17
  kith actor show order order-17 --state
  kith actor show order $NUMBER`
}

// Run prints an actor.
func (cmd *actorShowCommand) Run(c *console) error {
	actor, err := cmd.findActor(c, httpapi.ShowActorBody{Kind: cmd.Kind, Key: cmd.Key, State: cmd.State})
	if err != nil {
		return err
	}
	if cmd.State {
		_, err = c.out.Write(actor.State)
		return err
	}
	return printActor(c.out, actor)
}

func printActor(w io.Writer, a *httpapi.StoredActorBody) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	row := func(label string, value any) { fmt.Fprintf(table, "%s\t%v\n", label, value) }
	row("kind", a.Kind)
	row("key", quotedKey(a.Key))
	row("number", a.Number)
	row("state", plural(a.StateBytes, "byte"))
	row("deadline", deadlineText(a.Deadline))
	row("pending erasures", a.Erasures)
	return table.Flush()
}

func (t *nodeTarget) findActor(c *console, query httpapi.ShowActorBody) (*httpapi.StoredActorBody, error) {
	if err := checkKeyText(query.Key); err != nil {
		return nil, err
	}
	var actor httpapi.StoredActorBody
	err := t.callActors(c, "show", query, &actor)
	if isNotFound(err) {
		return nil, noSuchActor(query.Kind)
	}
	return &actor, err
}

// checkKeyText refuses what JSON would turn into another key.
func checkKeyText(key string) error {
	if !utf8.ValidString(key) {
		return usageError{errors.New("the key is not UTF-8; kith actor list --json shows a number that can replace it")}
	}
	return nil
}

func noSuchActor(kind string) error {
	return fmt.Errorf("no stored actor of kind %s has this key or number; see kith actor list, or kith room show for the actor of a room", kind)
}

// callActors makes one of the calls below /v1/actors.
func (t *nodeTarget) callActors(c *console, call string, in, out any) error {
	return t.request(c, http.MethodPost, "/v1/actors/"+call, in, out)
}
