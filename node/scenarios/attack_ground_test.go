package scenarios

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func wideCells(c *config.Config) { c.Strangers.CellM = 4000 }

// inPools returns a caller whose token admits the user to these pools.
func (tw *town) inPools(user string, pools ...string) *caller {
	claims, err := json.Marshal(msg{"sub": user, "iat": tw.now.now().Unix(), "exp": tw.now.now().Add(100 * time.Hour).Unix(), "kith_pools": pools})
	require.NoError(tw.t, err)
	encode, mac := base64.RawURLEncoding.EncodeToString, hmac.New(sha256.New, []byte(nodetest.Secret))
	signed := encode([]byte(`{"alg":"HS256"}`)) + "." + encode(claims)
	mac.Write([]byte(signed))
	return tw.holder(signed+"."+encode(mac.Sum(nil)), anyNode)
}

// listPage is one answer of GET /v1/strangers.
type listPage struct {
	Near         []one
	Status, More string
	raw          string
}

// listPages follows the cursors of the caller's list to its end.
func (c *caller) listPages() (pages []listPage) {
	c.tw.t.Helper()
	for query := ""; ; {
		raw := c.ok(http.MethodGet, "/v1/strangers"+query, nil)
		page := decodeAs[listPage](c.tw.t, raw)
		page.raw = raw
		if pages = append(pages, page); page.More == "" {
			return pages
		}
		require.Less(c.tw.t, len(pages), 1000, "the pages do not end")
		query = "?cursor=" + url.QueryEscape(page.More)
	}
}

func namesIn(pages []listPage) (names []string) {
	for _, page := range pages {
		for _, entry := range page.Near {
			names = append(names, entry.Name)
		}
	}
	return names
}

// enrol opts users in for a day under their own names, with tokens for the pools red and blue.
func (g *ground) enrol(fields msg, users ...string) {
	g.t.Helper()
	for _, user := range users {
		body := msg{"for_s": 86400, "name": user}
		maps.Copy(body, fields)
		g.optingIn(user, body, "red", "blue").ok(http.MethodPut, "/v1/me/strangers", body)
	}
}

// optingIn returns the caller for an opt-in. Its token lists the pools while the last one that the
// user has named is not the public.
func (g *ground) optingIn(user string, optIn msg, pools ...string) *caller {
	if pool, named := optIn["pool"].(string); named {
		g.pooled.Store(user, pool != "")
	}
	if pooled, _ := g.pooled.Load(user); pooled != true {
		return g.inPools(user)
	}
	return g.inPools(user, pools...)
}

// gather opts users in, and reports their position over HTTP, which keeps them online.
func (g *ground) gather(p geo.Point, fields msg, users ...string) {
	g.t.Helper()
	g.enrol(fields, users...)
	for _, user := range users {
		g.at(user, p)
	}
}

// dropBy has a user report one fix over a socket, and close the app.
func (g *ground) dropBy(user string, p geo.Point, accuracy float64) {
	g.t.Helper()
	lat, lng := p.Degrees()
	s := g.user(user)
	s.send(msg{"type": "fix", "seq": g.seq.Add(1), "lat": lat, "lng": lng, "acc": accuracy})
	s.await("ack", nil)
	g.quiesce()
	s.hangUp()
}

// everything returns all pages of a user's list, byte for byte.
func (g *ground) everything(user string) (text string) {
	g.t.Helper()
	for _, page := range g.as(user, anyNode).listPages() {
		text += page.raw
	}
	return text
}

// idFor returns the id by which a viewer knows somebody.
func (g *ground) idFor(viewer, name string) string {
	g.t.Helper()
	near, _ := g.sees(viewer)
	i := slices.IndexFunc(near, func(s one) bool { return s.Name == name })
	require.GreaterOrEqual(g.t, i, 0, "%s does not see %s", viewer, name)
	return near[i].ID
}

// outcome returns the status and the body of a call that may fail.
func (g *ground) outcome(user, method, path string, body any) string {
	g.t.Helper()
	status, answer := g.call(method, path, g.token(user), body)
	return fmt.Sprint(status, " ", answer)
}

// requireAlike runs a scenario once for each secret, on a new ground each time. What the scenario
// returns is all that an attacker has observed, so it must not depend on the secret.
func requireAlike[S any](tw *town, secrets []S, scenario func(g *ground, secret S) []string, changes ...func(*config.Config)) {
	tw.t.Helper()
	var first []string
	for i, secret := range secrets {
		g := newGround(tw.another(), changes...)
		observed := scenario(g, secret)
		if g.close(); i == 0 {
			first = observed
		}
		require.Equal(tw.t, first, observed, "%s: secret %d shows", breach, i)
	}
}
