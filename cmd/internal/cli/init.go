package cli

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/node/config"
)

type initCommand struct {
	Domain    string `xor:"address" placeholder:"NAME" help:"Serve HTTPS at this host name with a certificate from Let's Encrypt, whose terms you accept. Implies --family, unless --event is given."`
	Family    bool   `xor:"use" help:"Use the settings for a family, behind a TLS proxy on this machine."`
	Event     bool   `xor:"use" help:"Use the settings for an event: no history, and last known positions for one day."`
	Config    string `short:"c" placeholder:"FILE" help:"The file to create; by default kith.yaml."`
	Data      string `placeholder:"DIR" help:"Directory for the database, relative to that file; by default ./data."`
	PublicURL string `name:"public-url" xor:"address" placeholder:"URL" help:"The address at which phones reach the server; used in invite links."`
	Tiles     string `default:"ask" placeholder:"osm|none|FILE" help:"Source of street maps: OpenStreetMap's server, none, or a PMTiles archive. By default, asks on a terminal and uses none otherwise."`
}

// Help shows examples.
func (initCommand) Help() string {
	return `The file holds new random secrets and is readable only by its owner. An existing file
is never overwritten. It sets presence.far, so that friends see each other at any distance,
and presence.last_known, so that an offline friend's last position stays visible for 7 days.
--family and --domain also turn strangers off, keep arrivals for 7 days, and let members
invite relatives. --event stores no history, and keeps a last position for one day; with it,
--domain adds only HTTPS.

With the Debian package, --family, --event and --domain configure its service. They replace
/etc/kith/kith.yaml only if it is still as the package wrote it, and keep its secrets.

In the container image, the file is /data/kith.yaml, where the other commands find it, and
the public port is on all interfaces.

` + tilesNotice + `

Examples:

  kith init
  kith init --domain kith.example.com --tiles osm
  kith init --domain kith.example.com --tiles region.pmtiles
  kith init --event --domain kith.example.com --tiles osm
  kith init --family --public-url https://kith.example.com
  kith init --public-url https://kith.example.com --tiles osm
  kith init --config etc/kith.yaml --data ../state`
}

// If initialConfig changes for a file without options, unedited must still recognize those
// that earlier packages wrote.
var initialConfig = template.Must(template.New("").Parse(`# Kith's configuration. Keep it private. "kith config print" lists all keys.
node:
{{- if .Domain}}
  listen: "127.0.0.1:8080"  # plain HTTP, for commands on this machine
{{- else if .Image}}
  listen: ":8080"  # plain HTTP on all interfaces of the container
{{- else}}
  listen: "127.0.0.1:8080"  # plain HTTP for a TLS proxy on this machine; ":8080" = all interfaces
{{- end}}
  public_url: {{printf "%q" .PublicURL}}  # the URL that clients use, such as https://kith.example.com
  data: {{printf "%q" .Data}}
{{- if .Domain}}
  https:
    domain: {{printf "%q" .Domain}}  # its DNS records must point to this machine, and port 443 must be open
{{- end}}
auth:
  # Signs user tokens. Changing it invalidates all of them.
  hs256_secret: {{printf "%q" .Secret}}
  # Authorize your backend's calls.
  api_keys: [{{printf "%q" .APIKey}}]
{{- if .Family}}
  member_invites: true  # members can invite relatives from the map page
{{- end}}
{{- if and .Family (not .Domain) (not .Image)}}
gateway:
  trusted_proxies: ["127.0.0.1", "::1"]  # the proxy must set X-Forwarded-For
{{- end}}
presence:
  far: true  # friends see each other at any distance; false = only when near
  last_known: {{if .Event}}24h{{else}}168h{{end}}  # how long an offline friend's last position stays on the map; 0s = not at all
{{- if .Family}}
  keep_arrivals: 168h  # how long arrivals at places are listed; 0s = they are not stored
strangers:
  enabled: false  # true = users can opt in to meet people who are not their friends
  {{.MatchShare}}
{{- else}}
strangers:
  {{.MatchShare}}
{{- end}}
{{- if .Event}}
history:
  enabled: false  # true = every exact fix is stored, until store.retention ends
{{- end}}
push:
  # Signs notifications to browsers. After a change, each browser must open the map again.
  private_key: {{printf "%q" .PushKey}}

{{.Tiles}}`))

// initialValues are the variable parts of initialConfig.
type initialValues struct {
	Domain, PublicURL, Data string
	Secret, APIKey, PushKey string
	MapFile                 string
	Family, Event           bool
	Streets, Image          bool
}

const matchShare = "match_share: opt_in  # strangers who match share their area until their opt-in ends; lasting = without an end"

// MatchShare returns a line that the packages up to 0.9 did not write.
func (initialValues) MatchShare() string { return matchShare }

// Tiles returns the end of the file.
func (v initialValues) Tiles() string {
	if v.MapFile != "" {
		return fmt.Sprintf("ui:\n  map_file: %q  # the street map; anyone can download it\n", v.MapFile)
	}
	if v.Streets {
		return commented(tilesNotice) + osmTiles
	}
	return commented(tilesNotice) + commented(osmTiles)
}

func (v initialValues) text() string {
	var text strings.Builder
	_ = initialConfig.Execute(&text, v) // cannot fail on strings and booleans
	return text.String()
}

const tilesNotice = `With street maps from OpenStreetMap, each browser loads tiles from tile.openstreetmap.org.
The OpenStreetMap Foundation then learns its IP address, this server's address and the areas
viewed, which reveal roughly where users and their friends are. It receives no user names.
The service is free for light use: https://operations.osmfoundation.org/policies/tiles/`

const osmTiles = `ui:
  tiles_url: "https://tile.openstreetmap.org/{z}/{x}/{y}.png"
  tiles_attribution: '&copy; <a href="https://www.openstreetmap.org/copyright">OpenStreetMap</a> contributors'
`

// Run writes a configuration.
func (cmd *initCommand) Run(c *console) error {
	impliesFamily := cmd.Domain != "" && !cmd.Event // --domain alone has always meant a family's server
	v := initialValues{
		Domain: strings.TrimSuffix(cmd.Domain, "."), PublicURL: cmd.PublicURL, Data: cmp.Or(cmd.Data, "./data"),
		Family: cmd.Family || impliesFamily, Event: cmd.Event,
		Secret: rand.Text() + rand.Text(), APIKey: rand.Text() + rand.Text(), PushKey: push.NewKey(),
	}
	file, write := cmp.Or(cmd.Config, c.container.defaultFile()), createPrivate
	if volume := c.container.volume; volume != "" {
		if cmp.Or(cmd.Data, volume) != volume {
			return usageError{fmt.Errorf("--data has no effect in the image, which sets KITH_NODE_DATA; mount the directory at %s instead", volume)}
		}
		v.Image, v.Data = true, volume
	}
	serviceFile, serviceData := packagedPaths()
	withoutBackend := v.Family || v.Event // the package's own file is meant for a backend
	service := withoutBackend && serviceFile != "" && cmp.Or(cmd.Config, serviceFile) == serviceFile
	if service {
		file, v.Data = serviceFile, cmp.Or(cmd.Data, serviceData)
	}
	cfg := config.Default()
	cfg.Node.PublicURL, cfg.Node.Data, cfg.Node.HTTPS.Domain = v.PublicURL, v.Data, cmp.Or(v.Domain, cmd.Domain)
	if err := cfg.Validate(); err != nil {
		return err
	}
	var err error
	if v.MapFile, err = cmd.mapFile(service); err != nil {
		return usageError{err}
	}
	if v.Domain != "" {
		v.Domain = strings.ToLower(v.Domain)
		v.PublicURL = "https://" + v.Domain
	}
	if service && writable(filepath.Dir(file)) != nil && os.Geteuid() != 0 {
		return usageError{fmt.Errorf("only root can write %s; use sudo, or name another file with --config", file)}
	}
	if _, err := os.Lstat(file); err == nil {
		old, ok := unedited(file, serviceData)
		if !service || !ok {
			return usageError{fmt.Errorf("%s exists; keep using it, or name another file with --config", file)}
		}
		v.Secret, v.APIKey, v.PushKey, write = old.Secret, old.APIKey, old.PushKey, replacePrivate
	}
	v.Streets = cmd.wantsTiles(c)
	if err := write(file, v.text()); err != nil {
		return err
	}
	_, err = io.WriteString(c.named(c.out), v.advice(file, service))
	return err
}

// advice says what to do next, and what the file has turned on.
func (v initialValues) advice(file string, service bool) string {
	whom, invite := "each person", "kith invite anna --name Anna --friends ben"
	if service {
		whom, invite = "the first person", "kith invite anna --name Anna"
	}
	if v.Event {
		whom, invite = "the attendees", "kith invite --from attendees.csv --pool NAME"
	}
	text := fmt.Sprintf("Wrote %s. Start the server with: kith serve --config %[1]s\nThen invite %[2]s: %[3]s --config %[1]s\n", file, whom, invite)
	if service {
		text = "Wrote " + file + ". Start the service with: systemctl enable --now kith\n" +
			"If it is running already: systemctl restart kith\nThen invite " + whom + ": " + invite + "\n"
	}
	if v.Image && file == filepath.Join(v.Data, defaultConfig) {
		text = "Wrote " + file + ". Start the server in a container with the same volume at " + v.Data + ".\n" +
			"Then invite " + whom + ": docker exec CONTAINER " + invite + "\n"
	}
	if v.Image && v.Domain == "" {
		text += "Behind a proxy, set gateway.trusted_proxies to the address range of the container's network.\n"
	}
	if v.Domain != "" {
		text += "The server will request a certificate from Let's Encrypt. By starting it, you accept the terms at https://letsencrypt.org/repository/\n" +
			v.Domain + " must point to this machine, and port 443 must be open. Check the certificate with: kith doctor\n"
	}
	text += "Friends see each other at any distance (presence.far).\n"
	if v.Event {
		text += "An offline friend's last position stays visible for one day (presence.last_known).\nNo tracks are stored (history.enabled).\n"
	} else {
		text += "An offline friend's last position stays visible for 7 days (presence.last_known).\n"
	}
	if v.Family {
		text += "Arrivals at places are kept for 7 days (presence.keep_arrivals). Members can invite relatives (auth.member_invites).\n"
	}
	if v.MapFile != "" {
		return text + "The map shows streets from " + v.MapFile + ". Anyone can download that file, and so learn its region.\n"
	}
	if v.Streets {
		return text + "The map shows streets from OpenStreetMap.\n"
	}
	return text + "The map has no streets. To use OpenStreetMap's, see the end of the file.\n"
}

// unedited returns the values of a file that is exactly as the package's installation wrote it.
func unedited(file, data string) (initialValues, bool) {
	text, err1 := os.ReadFile(file)
	cfg, _, err2 := config.Load(config.Sources{File: file})
	if err1 != nil || err2 != nil || len(cfg.Auth.APIKeys) == 0 {
		return initialValues{}, false
	}
	v := initialValues{Data: data, Secret: cfg.Auth.HS256Secret.Reveal(), APIKey: cfg.Auth.APIKeys[0].Reveal(), PushKey: cfg.Push.PrivateKey.Reveal()}
	earlier := strings.Replace(v.text(), "strangers:\n  "+matchShare+"\n", "", 1)
	return v, v.text() == string(text) || earlier == string(text)
}

func (cmd *initCommand) wantsTiles(c *console) bool {
	if cmd.Tiles == "osm" {
		fmt.Fprintf(c.out, "%s\n\n", tilesNotice)
		return true
	}
	in, ok := c.in.(*os.File)
	return cmd.Tiles == "ask" && ok && terminal(in) && terminal(c.out) && askTiles(in, c.out)
}

func askTiles(in io.Reader, out io.Writer) bool {
	fmt.Fprintf(out, "%s\n\n", tilesNotice)
	for lines := bufio.NewScanner(in); ; {
		fmt.Fprint(out, "Use OpenStreetMap? Without it, the map shows only borders and a grid. [y/N] ")
		if !lines.Scan() {
			return false
		}
		switch strings.ToLower(strings.TrimSpace(lines.Text())) {
		case "y", "yes":
			return true
		case "", "n", "no":
			return false
		}
	}
}

// commented turns text into YAML comments.
func commented(text string) string {
	return "# " + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n# ") + "\n"
}

// createPrivate writes a new file that only its owner can read.
func createPrivate(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// replacePrivate is createPrivate for an existing file, which a failure leaves as it was.
func replacePrivate(path, text string) error {
	next := path + "." + rand.Text()
	if err := createPrivate(next, text); err != nil {
		return err
	}
	if err := os.Rename(next, path); err != nil {
		return errors.Join(err, os.Remove(next))
	}
	return nil
}
