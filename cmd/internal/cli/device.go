package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

type deviceCommand struct {
	Add    deviceAddCommand    `cmd:"" help:"Create a key for a tracking app, and print the app's settings."`
	List   deviceListCommand   `cmd:"" help:"List a user's app keys and signed-in browsers."`
	Revoke deviceRevokeCommand `cmd:"" help:"Revoke an app key, or sign a browser out."`
}

type deviceAddCommand struct {
	Name string `required:"" placeholder:"DEVICE" help:"A name for the device."`
	App  string `enum:"all,owntracks,traccar,osmand,gpslogger,overland" default:"all" help:"Print the settings of this app only: ${enum}. owntracks and overland include a QR code."`
	userTarget
}

// Help shows examples.
func (deviceAddCommand) Help() string {
	return `The key can report positions and see the user's friends until it is revoked. It is shown
only once, as the last line of the output.

` + operatorHelp + `

Examples:

  kith device add anna --name pixel
  kith device add anna --name iphone --app owntracks`
}

// Run creates a key.
func (cmd *deviceAddCommand) Run(c *console) error {
	var added httpapi.DeviceKeyBody
	if err := cmd.call(c, http.MethodPost, "/devices", httpapi.NewDeviceBody{Device: cmd.Name}, &added); err != nil {
		return err
	}
	warnOfLink(c, added.URLs.In)
	var b strings.Builder
	for _, app := range added.Apps {
		if cmd.App != "all" && cmd.App != app.ID {
			continue
		}
		for _, store := range app.Stores {
			fmt.Fprintf(&b, "Install %s (%s): %s\n", app.Name, store.Name, store.Value)
		}
		for _, step := range app.Prepare {
			fmt.Fprintln(&b, step)
		}
		fmt.Fprintf(&b, "%s: %s\n", app.Name, app.Where)
		for _, s := range app.Settings {
			fmt.Fprintf(&b, "  %-18s %s\n", s.Name, s.Value)
		}
		if app.Link != "" {
			fmt.Fprintf(&b, "  %-18s %s\n", "or open this link", app.Link)
		}
		if app.Note != "" {
			fmt.Fprintf(&b, "  %s\n", app.Note)
		}
		if app.Link != "" && cmd.App == app.ID {
			b.WriteString(qrText(app.Link, terminal(c.out)))
		}
		b.WriteString("\n")
	}
	_, err := fmt.Fprintf(c.out, "%sKey for %s's device %q (shown only once):\n%s\n", &b, cmd.User, added.Device, added.Key)
	return err
}

type deviceListCommand struct{ userTarget }

// Help shows examples.
func (deviceListCommand) Help() string {
	return `If points of a device were dropped, their number and the last reason follow the table.

` + operatorHelp + `

Example:

  kith device list anna`
}

// Run prints a table.
func (cmd *deviceListCommand) Run(c *console) error {
	var list httpapi.DevicesBody
	if err := cmd.call(c, http.MethodGet, "/devices", nil, &list); err != nil {
		return err
	}
	w := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "DEVICE\tKIND\tCREATED\tLAST SEEN")
	for _, d := range list.Devices {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", d.Device, d.Kind, localMinute(d.Created), localMinute(d.LastSeen))
	}
	for _, d := range list.Devices {
		if x := d.Dropped; x != nil {
			fmt.Fprintf(w, "\n%s: %s dropped, most recently at %s (%s).\n  %s\n", d.Device, english.Plural(int(x.Count), "point", ""), localMinute(x.At), x.Code, x.Message)
		}
	}
	return w.Flush()
}

func localMinute(t presence.Millis) string {
	if t == 0 {
		return "never"
	}
	return time.UnixMilli(int64(t)).Format("2006-01-02 15:04 MST")
}

type deviceRevokeCommand struct {
	Name string `required:"" xor:"which" placeholder:"DEVICE" help:"The device name, as shown by \"kith device list\"."`
	All  bool   `required:"" xor:"which" help:"Revoke all tokens, app keys, browsers, unused invites, room invites, follow links and push subscriptions."`
	userTarget
}

// Help shows examples.
func (deviceRevokeCommand) Help() string {
	return `Every node refuses the key at once and closes its sockets within a second. The device's
history is kept. After the loss of a phone, use --all, and then "kith invite".

` + operatorHelp + `

Examples:

  kith device revoke anna --name pixel
  kith device revoke anna --all`
}

// Run revokes a key, or all.
func (cmd *deviceRevokeCommand) Run(c *console) error {
	if cmd.All {
		return cmd.revokeAll(c)
	}
	if cmd.Name == "" {
		return usageError{errors.New("name a device with --name, or use --all")}
	}
	device, err := model.ParseKeyName(cmd.Name)
	if err != nil {
		return usageError{err}
	}
	if err := cmd.call(c, http.MethodDelete, "/devices/"+url.PathEscape(string(device)), nil, nil); err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.out, "Revoked %s's device %q.\n", cmd.User, device)
	return err
}

func (cmd *deviceRevokeCommand) revokeAll(c *console) error {
	var answer httpapi.RevokedBody
	if err := cmd.call(c, http.MethodDelete, "/devices?all=true", nil, &answer); err != nil {
		return err
	}
	for _, device := range answer.Revoked {
		fmt.Fprintf(c.out, "Revoked %s's device %q.\n", cmd.User, device)
	}
	_, err := fmt.Fprintf(c.named(c.out), "%s has no valid tokens, keys, invites, follow links or push subscriptions now. To sign a browser in again: kith invite %[1]s\n", cmd.User)
	return err
}
