package cli

import (
	"bufio"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
)

type actorRemoveCommand struct {
	Kind string `arg:"" help:"The name of the actor's kind."`
	Key  string `arg:"" optional:"" help:"The actor's key, or the number that the log shows."`
	All  bool   `help:"Instead of one actor, remove all of the kind."`
	Yes  bool   `short:"y" help:"Do not ask for confirmation."`
	nodeTarget
}

// Help shows examples.
func (actorRemoveCommand) Help() string {
	return `Deletes the state, the deadline and the list of users. This cannot be undone. Running copies
stop, and none can save the old state again. The next request starts the actor without a state.

` + operatorHelp + `

Examples:

  kith actor remove order order-17
  kith actor remove order --all --yes`
}

// Run removes an actor, or a kind.
func (cmd *actorRemoveCommand) Run(c *console) error {
	if cmd.All == (cmd.Key != "") {
		return usageError{errors.New("name either one key or --all; kith actor list shows the keys")}
	}
	if err := checkKeyText(cmd.Key); err != nil {
		return err
	}
	if !cmd.Yes {
		if err := cmd.confirm(c); err != nil {
			return err
		}
	}
	removed, err := cmd.remove(c)
	switch {
	case err != nil && removed > 0:
		return fmt.Errorf("removed %s, but not all; run the command again: %w", plural(removed, "actor"), err)
	case err != nil:
		return err
	case removed == 0 && cmd.All:
		return noSuchKind(cmd.Kind)
	case removed == 0:
		return noSuchActor(cmd.Kind)
	}
	_, err = fmt.Fprintf(c.out, "Removed %s of kind %s.\n", plural(removed, "actor"), cmd.Kind)
	return err
}

// remove repeats the call until no page is left.
func (cmd *actorRemoveCommand) remove(c *console) (removed int, err error) {
	request := httpapi.RemoveActorsBody{Kind: cmd.Kind, Key: cmd.Key, All: cmd.All}
	var silent []string
	for {
		var result httpapi.RemovedActorsBody
		if err := cmd.callActors(c, "remove", request, &result); err != nil {
			return removed, err
		}
		removed += result.Removed
		for _, node := range result.Partial {
			if !slices.Contains(silent, node) {
				silent = append(silent, node)
				fmt.Fprintf(c.err, "kith: warning: no answer from %s; a copy there cannot save, but may answer from memory for 10 s\n", node)
			}
		}
		if request.Cursor = result.Next; request.Cursor == "" {
			return removed, nil
		}
	}
}

func (cmd *actorRemoveCommand) confirm(c *console) error {
	what, err := cmd.describe(c)
	if err != nil {
		return err
	}
	fmt.Fprintf(c.err, "Remove %s? This cannot be undone. [y/N] ", what)
	answer := bufio.NewScanner(c.in)
	if !answer.Scan() {
		fmt.Fprintln(c.err)
		return usageError{errors.New("no answer; pass --yes to remove without confirmation")}
	}
	if word := strings.ToLower(strings.TrimSpace(answer.Text())); word != "y" && word != "yes" {
		return errors.New("nothing was removed")
	}
	return nil
}

// describe names what the command would remove, and fails if that is nothing.
func (cmd *actorRemoveCommand) describe(c *console) (string, error) {
	if !cmd.All {
		actor, err := cmd.findActor(c, httpapi.ShowActorBody{Kind: cmd.Kind, Key: cmd.Key})
		if err != nil {
			return "", err
		}
		return fmt.Sprintf("the actor %s of kind %s, with %s of state", quotedKey(actor.Key), actor.Kind, plural(actor.StateBytes, "byte")), nil
	}
	var page httpapi.ActorsBody
	if err := cmd.callActors(c, "list", httpapi.ListActorsBody{Kind: cmd.Kind}, &page); err != nil {
		return "", err
	}
	if len(page.Actors) == 0 {
		return "", noSuchKind(cmd.Kind)
	}
	count := fmt.Sprint(len(page.Actors))
	if page.Next != "" {
		count += " or more"
	}
	return fmt.Sprintf("all actors of kind %s (%s)", cmd.Kind, count), nil
}

func noSuchKind(kind string) error {
	return fmt.Errorf("no actor of kind %s is stored; see kith actor list", kind)
}
