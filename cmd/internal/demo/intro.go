package demo

import (
	"fmt"
	"io"

	"github.com/kith-nearby/kith/node/config"
)

// Introduce says how to try a town.
func (t *Town) Introduce(n Server, cfg *config.Config, nodes int, version string, w io.Writer) error {
	url := n.PublicURL()
	alice, bob := t.personas[0], t.personas[1]
	look, shared := "", ""
	if nodes > 1 {
		shared = fmt.Sprintf(devShared, nodes)
	}
	if cfg.UI.Enabled {
		look = fmt.Sprintf(devLook, url, alice.User, alice.Token, url, bob.User, bob.Token)
	}
	send := func(p Persona) string {
		return fmt.Sprintf(`curl -sS -X POST %s/v1/fixes -H 'Content-Type: application/json' -H 'Authorization: Bearer %s' -d '{"fixes":[{"seq":1,"lat":%.4f,"lng":%.4f}]}'`,
			url, p.Token, p.Lat, p.Lng)
	}
	_, err := fmt.Fprintf(w, devText, version, url, url, n.SocketURL(), url, n.AdminURL(), shared, len(t.people.People), t.city.Name,
		alice.Token, bob.Token, cfg.Auth.APIKeys[0].Reveal(), look, send(alice), send(bob), url, alice.Token)
	return err
}

const devText = `kith %s demo. Press Ctrl-C to stop it and delete its data.

  map        %s/
  http       %s
  websocket  %s
  api        %s/docs/openapi.json
  admin      %s/
%s
%d simulated people around %s. Sign in as Alice or Bob. Tokens, valid for 24 hours:

  alice      %s
  bob        %s

An API key for your backend:

  backend    %s
%s
Try it: both send a position, then alice asks who is near.

%s && \
%s && \
sleep 1 && \
curl -sS %s/v1/nearby -H 'Authorization: Bearer %s'

`

const devShared = `
%d nodes are running. A button on the map kills the node that you are connected to.
`

const devLook = `
Open each link in its own tab:

  %s/#user=%s&token=%s
  %s/#user=%s&token=%s
`
