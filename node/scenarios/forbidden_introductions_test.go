package scenarios

import (
	"math/rand/v2"
	"net/http"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/nodetest"
)

// annsIntroductions is the part of a world in which ira, a friend of ann, introduces her to the watcher
// ivy and to new users. Ann never accepts a new user.
type annsIntroductions struct {
	rng    *rand.Rand // separate, so that these steps do not change the others
	ira    *caller
	agreed map[string]bool // ann and ivy, since one of them last refused
}

func (d *annsDay) beginIntroductions(seed uint64) {
	d.tw.befriend("ann", "ira")
	d.tw.befriend("ivy", "ira")
	d.introductions = annsIntroductions{rand.New(rand.NewPCG(seed, 84)), d.tw.browserOf("ira"), map[string]bool{}}
}

// mayKnowAnn is false for a viewer who has only been introduced to her.
func (in *annsIntroductions) mayKnowAnn(viewer string) bool {
	return viewer != "newcomer" && (viewer != "ivy" || in.agreed["ann"] && in.agreed["ivy"])
}

func (d *annsDay) stepIntroductions() {
	in, t := &d.introductions, d.tw.t
	user, other := "ann", "ivy"
	if in.rng.IntN(2) == 0 {
		user, other = other, user
	}
	read := func(c *caller, viewer string, paths ...string) (all string) {
		for _, path := range paths {
			text := c.ok(http.MethodGet, path, nil)
			d.receive(receipt{channel: "introductions", viewers: []string{viewer}}, "", decodeAs[any](t, text))
			all += text
		}
		return all
	}
	switch n := in.rng.IntN(100); {
	case n < 15:
		d.note("ira introduces %s to %s", user, other)
		in.ira.expect(204, "POST /v1/me/introductions", msg{"a": user, "b": other})
	case n < 55:
		if lists := d.tw.ask(user, http.MethodGet, "/v1/me/introductions", nil) + d.tw.ask(user, http.MethodGet, "/v1/me", nil); strings.Contains(lists, `"`+other+`","via":"ira"`) {
			d.note("%s agrees", user)
			in.agreed[user] = true
			d.tw.ask(user, http.MethodPut, "/v1/me/friends/"+other, nil)
		}
	case n < 62:
		d.note("%s refuses", user)
		d.tw.ask(user, http.MethodDelete, "/v1/me/friends/"+other, nil)
		d.tw.wait(0)
		d.check()
		clear(in.agreed)
	case n < 65:
		d.note("a new user is introduced to ann")
		newcomer := d.tw.redeem(in.ira.invite(`{"name":"New","introduce":["ann"]}`), 201)
		newcomer.at(0)
		require.Contains(t, read(newcomer, "newcomer", "/v1/nearby", "/v1/visits", "/v1/me"), `"asked":[{"user":"ann"`)
	case n < 70:
		backend, path := d.tw.holder(nodetest.Key, anyNode), "/v1/users/ann/places"
		require.NotContains(t, backend.ok(http.MethodPut, path+"/town", msg{"name": "Town", "lat": 52.5, "lng": 13.4, "radius_m": 5000})+backend.ok(http.MethodGet, path, nil), "since")
		backend.ok(http.MethodDelete, path+"/town", nil)
	}
	read(d.tw.as("ivy", anyNode), "ivy", "/v1/nearby", "/v1/me/introductions", "/v1/me")
}
