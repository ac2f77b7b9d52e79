package cli

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
)

type inviteCommand struct {
	User    string   `arg:"" optional:"" help:"The user's id; not with --from."`
	Name    *string  `xor:"name" placeholder:"NAME" help:"The name that friends see."`
	Friends []string `xor:"friends" placeholder:"USER" help:"Make these users friends of this one."`
	Pool    []string `xor:"pool" sep:"none" placeholder:"NAME" help:"A pool of strangers that the user's browsers may join. Repeat the flag for several. They replace the user's pools; an empty name removes all."`
	Cancel  bool     `xor:"name,friends,pool" help:"Cancel the user's unused invites instead."`
	From    string   `xor:"name,friends" placeholder:"FILE" help:"Invite everybody in this CSV file, and print their links as CSV; - reads standard input."`

	RestoreRemoved bool `help:"With --friends: also restore the friendships that users have ended."`
	inviteeFormat
	nodeTarget
}

// Help shows examples.
func (inviteCommand) Help() string {
	return `The link works once, within 7 days. That browser then stays signed in until it is revoked.
The user and the friends are created if necessary, but --friends and --from skip erased ids.
The link ends the user's unused ones, except with --from. It is the last line of the output.

With --from, the table needs a column of ids, and may have one of names. The whole file is
checked first: if a row is invalid, nobody is invited. The output has the columns user, name and
link, in the order of the file. Keep it private. A file may list 100,000 people in 64 MiB.
A name in the file replaces that of an existing user, and the summary counts these changes.
An empty cell keeps the name.

` + operatorHelp + `

Examples:

  kith invite anna --name Anna --friends ben,carla
  kith invite ben --config kith.yaml
  kith invite carla --pool fair
  kith invite --from attendees.csv --pool fair
  kith invite --from attendees.csv --pool fair --columns ticket,name
  kith invite ben --cancel`
}

// Run prints an invite, or one for each row of a table.
func (cmd *inviteCommand) Run(c *console) error {
	switch {
	case (cmd.User == "") == (cmd.From == ""):
		return usageError{errors.New("name either one user, or a table with --from FILE")}
	case cmd.RestoreRemoved && len(cmd.Friends) == 0:
		return usageError{errors.New("--restore-removed applies to the users of --friends; name them")}
	case cmd.From != "":
		return cmd.inviteTable(c)
	case cmd.inviteeFormat.given():
		return usageError{errors.New("--header, --no-header, --columns, --separator and --skip describe a table; use them with --from FILE")}
	}
	return cmd.inviteOne(c, &userTarget{cmd.User, cmd.nodeTarget})
}

// pools returns the pools that the invite sets, or nil if it leaves them as they are.
func (cmd *inviteCommand) pools() *[]string {
	if len(cmd.Pool) == 0 {
		return nil
	}
	return new(slices.DeleteFunc(cmd.Pool, func(pool string) bool { return pool == "" }))
}

func (cmd *inviteCommand) inviteOne(c *console, target *userTarget) error {
	if cmd.Cancel {
		if err := target.call(c, http.MethodDelete, "/invites", nil, nil); err != nil {
			return err
		}
		_, err := fmt.Fprintf(c.named(c.out), "Cancelled the unused invites of %s. To see the browsers that are signed in: kith device list %[1]s\n", cmd.User)
		return err
	}
	asked := httpapi.NewSignInBody{Name: cmd.Name, Pools: cmd.pools()}
	for _, friend := range cmd.Friends {
		asked.Friends = append(asked.Friends, strings.TrimSpace(friend))
	}
	path := "/invites"
	if cmd.RestoreRemoved {
		path += "?restore=true"
	}
	var link httpapi.SignInLinkBody
	if err := target.call(c, http.MethodPost, path, asked, &link); err != nil {
		return err
	}
	warnOfLink(c, link.URL)
	for _, friend := range link.Blocked {
		fmt.Fprintf(c.err, "kith: %s and %s did not become friends: one blocks the other\n", link.User, friend)
	}
	for _, friend := range link.Ended {
		fmt.Fprintf(c.err, "kith: %s and %s did not become friends: one has ended their friendship; --restore-removed restores it\n", link.User, friend)
	}
	for _, friend := range link.Erased {
		fmt.Fprintf(c.err, "kith: %s and %s did not become friends: %[2]s was erased; to use this id again, first run: kith invite %[2]s\n", link.User, friend)
	}
	for _, user := range link.Created {
		fmt.Fprintf(c.out, "Created user %s.\n", user)
		name := ""
		if user == link.User && cmd.Name != nil {
			name = *cmd.Name
		}
		if other := link.Similar[user]; other != "" {
			warnOfSimilar(c, user, other)
		} else if others, _ := target.namesakes(c, string(user), name); len(others) > 0 {
			fmt.Fprintf(c.err, "kith: warning: %q is a new account with the same name as %s; if you meant that person, use their id, and run: kith user remove %[1]s\n", user, strings.Join(others, " and "))
		}
	}
	if link.Replaced > 0 {
		fmt.Fprintf(c.out, "Cancelled %s of %s.\n", plural(link.Replaced, "earlier unused link"), link.User)
	}
	_, err := fmt.Fprintf(c.out, "%sThis link signs one browser in as %s. Send it privately; it expires %s.\n%s\n",
		qrText(link.URL, terminal(c.out)), link.User, localMinute(link.Expires), link.URL)
	return err
}
