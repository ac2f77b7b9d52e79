package demo

import (
	"fmt"

	"github.com/kith-nearby/kith/node/config"
)

// Introduction says how to try a town. Without the map page, it always includes the tokens.
func (t *Town) Introduction(n Server, cfg *config.Config, nodes int, tokens bool) (text string) {
	url, alice, bob := n.PublicURL(), t.personas[0], t.personas[1]
	if cfg.UI.Enabled {
		text = fmt.Sprintf("Open the map as Alice: %s/#user=%s\n\n", url, alice.User)
	}
	text += fmt.Sprintf("The demo has %d simulated people around %s. Ctrl-C stops it and deletes its data.\n", len(t.people.People), t.city.Name)
	if nodes > 1 {
		text += fmt.Sprintf("%d nodes are running. A button on the map kills the node that you are connected to.\n", nodes)
	}
	if cfg.UI.Enabled && !tokens {
		return text + fmt.Sprintf("The operator's page is at %s/\nTo try the API, run kith dev --tokens instead.\n", n.AdminURL())
	}
	send := func(p Persona) string {
		return fmt.Sprintf(`curl -sS -X POST %s/v1/fixes -H 'Content-Type: application/json' -H 'Authorization: Bearer %s' -d '{"fixes":[{"seq":1,"lat":%.4f,"lng":%.4f}]}'`,
			url, p.Token, p.Lat, p.Lng)
	}
	return text + fmt.Sprintf(apiText, url, n.SocketURL(), url, n.AdminURL(),
		alice.Token, bob.Token, cfg.Auth.APIKeys[0].Reveal(), send(alice), send(bob), url, alice.Token)
}

const apiText = `
  http       %s
  websocket  %s
  api        %s/docs/openapi.json
  admin      %s/

Two user tokens, valid for 24 hours, and an API key:
  alice      %s
  bob        %s
  backend    %s

Try it: both send a position, then alice asks who is near.

%s && \
%s && \
sleep 1 && \
curl -sS %s/v1/nearby -H 'Authorization: Bearer %s'

`
