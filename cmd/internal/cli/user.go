package cli

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/presence"
)

type userCommand struct {
	List       userListCommand       `cmd:"" help:"List all users."`
	Remove     userRemoveCommand     `cmd:"" help:"Erase a user and all of their data."`
	Suspend    userSuspendCommand    `cmd:"" help:"Lock a user out and keep their data."`
	Resume     userResumeCommand     `cmd:"" help:"Lift a suspension."`
	Disconnect userDisconnectCommand `cmd:"" help:"Sign a user out everywhere, including tracking apps."`
}

type userListCommand struct {
	JSON bool `name:"json" help:"Print one JSON object per user."`
	nodeTarget
}

// Help shows examples.
func (userListCommand) Help() string {
	return operatorHelp + `

Examples:

  kith user list
  kith user list --json`
}

// Run prints a page at a time.
func (cmd *userListCommand) Run(c *console) error {
	table, lines := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', 0), json.NewEncoder(c.out)
	for cursor := ""; ; {
		var page httpapi.UsersBody
		if err := cmd.request(c, http.MethodGet, "/v1/users?limit=1000&cursor="+url.QueryEscape(cursor), nil, &page); err != nil {
			return err
		}
		switch {
		case cursor != "" || cmd.JSON:
		case len(page.Users) == 0:
			fmt.Fprintln(c.err, "kith: there are no users; create one with kith invite")
		default:
			fmt.Fprintln(table, "USER\tNAME\tSTATE\tLAST SEEN")
		}
		if len(page.Partial) > 0 {
			fmt.Fprintf(c.err, "kith: warning: no answer from %s; users there are shown as offline\n", strings.Join(page.Partial, ", "))
		}
		for _, u := range page.Users {
			if cmd.JSON {
				if err := lines.Encode(u); err != nil {
					return err
				}
				continue
			}
			if u.Suspended {
				u.State = "suspended"
			}
			fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", u.User, cmp.Or(u.Name, "-"), u.State, localMinute(u.LastSeen))
		}
		if err := table.Flush(); err != nil || page.Next == "" {
			return err
		}
		cursor = page.Next
	}
}

type userRemoveCommand struct {
	Yes bool `short:"y" help:"Do not ask for confirmation."`
	userTarget
}

// Help shows examples.
func (userRemoveCommand) Help() string {
	return `Erases the user's friendships, history and keys. This cannot be undone. With
auth.auto_create, a new token creates the user again; suspend the user to prevent that.

` + operatorHelp + `

Examples:

  kith user remove carla
  kith user remove ben --yes`
}

// Run erases a user.
func (cmd *userRemoveCommand) Run(c *console) error {
	if !cmd.Yes {
		if err := cmd.confirm(c); err != nil {
			return err
		}
	}
	return cmd.change(c, http.MethodDelete, "", "Removed %s.")
}

func (cmd *userRemoveCommand) confirm(c *console) error {
	if err := cmd.call(c, http.MethodGet, "", nil, &httpapi.UserBody{}); err != nil {
		return cmd.explain(err)
	}
	fmt.Fprintf(c.err, "Remove %s with all friendships, history and keys? This cannot be undone. [y/N] ", cmd.User)
	answer := bufio.NewScanner(c.in)
	if !answer.Scan() {
		fmt.Fprintln(c.err)
		return usageError{errors.New("no answer; pass --yes to remove the user without confirmation")}
	}
	if word := strings.ToLower(strings.TrimSpace(answer.Text())); word != "y" && word != "yes" {
		return fmt.Errorf("%s was not removed", cmd.User)
	}
	return nil
}

type userSuspendCommand struct{ userTarget }

// Help shows examples.
func (userSuspendCommand) Help() string {
	return `Within a second, every node closes the user's connections and refuses their tokens, keys
and invites. Friends see the user offline, without a last known position. "kith user resume"
undoes it, but their follow links, room invites and invites for new users have ended.

` + operatorHelp + `

Example:

  kith user suspend ben`
}

// Run suspends a user.
func (cmd *userSuspendCommand) Run(c *console) error {
	return cmd.change(c, http.MethodPut, "/suspension", "Suspended %s. To undo this: kith user resume %[1]s")
}

type userResumeCommand struct{ userTarget }

// Help shows examples.
func (userResumeCommand) Help() string {
	return `The user's tokens, keys and invites work again, unless they have expired or were revoked.

` + operatorHelp + `

Example:

  kith user resume ben`
}

// Run lifts a suspension.
func (cmd *userResumeCommand) Run(c *console) error {
	return cmd.change(c, http.MethodDelete, "/suspension", "%s is no longer suspended.")
}

type userDisconnectCommand struct{ userTarget }

// Help shows examples.
func (userDisconnectCommand) Help() string {
	return `Within a second, every node closes the user's connections. All existing tokens, app keys,
browser sign-ins, invites, follow links and push subscriptions end. New ones work; tokens need
an iat claim.

` + operatorHelp + `

Example:

  kith user disconnect ben`
}

// Run disconnects a user.
func (cmd *userDisconnectCommand) Run(c *console) error {
	return cmd.change(c, http.MethodPost, "/disconnect",
		"Disconnected %s. To sign in again: kith invite %[1]s\nTracking apps need new keys: kith device add %[1]s --name DEVICE")
}

// change makes a call without a body, and prints done with the user's id.
func (t *userTarget) change(c *console, method, path, done string) error {
	if err := t.call(c, method, path, nil, nil); err != nil {
		return t.explain(err)
	}
	_, err := fmt.Fprintf(c.named(c.out), done+"\n", t.User)
	return err
}

// explain names the user if the node does not know them.
func (t *userTarget) explain(err error) error {
	if isNotFound(err) {
		return fmt.Errorf("there is no user %q; see kith user list", t.User)
	}
	return err
}

// isNotFound reports whether a route has not found its subject. A wrong path in --url gets 404 too,
// but that answer refers to the API description.
func isNotFound(err error) bool {
	p, ok := errors.AsType[*edge.Problem](err)
	return ok && p.Status == http.StatusNotFound && !strings.Contains(p.Detail, "openapi.json")
}

func warnOfSimilar(c *console, created, existing presence.PublicID) {
	fmt.Fprintf(c.err, "kith: warning: the new user %q differs only in case from the existing user %q; if that is a mistake, run: kith user remove %[1]s\n", created, existing)
}

// warnOfAllSimilar prints the first few warnings of an import.
func warnOfAllSimilar(c *console, similar map[presence.PublicID]presence.PublicID) {
	const shown = 10
	for i, created := range slices.Sorted(maps.Keys(similar)) {
		if i == shown {
			fmt.Fprintf(c.err, "kith: warning: the same applies to %s\n", plural(len(similar)-shown, "more user"))
			return
		}
		warnOfSimilar(c, created, similar[created])
	}
}
