package compat

import (
	"fmt"
	"net/http"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// endings are what the interview needs to find out whether an ending is still in effect.
type endings struct {
	spared, signedOut, erased string // Cleo's token and app key, and a token of the erased Dirk
	deletedFix                call
}

// closeReport has Rosa report a stranger, and closes that report.
func (s *site) closeReport(stranger any) {
	s.do(s.t, call{User: "rosa", Path: fmt.Sprint("/v1/strangers/", stranger, "/report"), Post: jsonf(`{"reason":"By mistake"}`)})
	for _, entry := range s.await(call{Path: "/v1/reports"}, "By mistake").(map[string]any)["reports"].([]any) {
		if report := entry.(map[string]any); report["reason"] == "By mistake" {
			s.do(s.t, call{Method: "DELETE", Path: fmt.Sprint("/v1/reports/", report["id"])})
		}
	}
}

// populateEndings adds what users have ended, and what Kith remembers so that it does not return.
func (s *site) populateEndings(command func(user presence.PublicID, fields string, args ...any)) (e endings) {
	t := s.t
	for _, user := range []string{"abel", "bea", "cleo", "dirk", "finn", "greta"} {
		s.do(t, call{Method: "PUT", Path: "/v1/users/" + user, Post: jsonf("{}")})
	}
	s.do(t, call{Method: "PUT", Path: "/v1/users/abel/friends/bea"})
	command("abel", `"type":"friend","op":"remove","user":"bea"`)

	e.deletedFix = report("abel", "watch", ago(time.Minute), 41.5)
	s.do(t, e.deletedFix)
	s.do(t, call{User: "abel", Method: "DELETE", Path: "/v1/history?device=watch"})

	// Bea cancels an SOS that is not on.
	s.do(t, call{User: "bea", Path: "/v1/me/sos", Post: jsonf(`{"on":false}`)})

	e.spared = s.token(t, "cleo")
	e.signedOut = s.do(t, call{Path: "/v1/users/cleo/devices", Post: jsonf(`{"device":"pixel"}`)}).(map[string]any)["key"].(string)
	s.do(t, call{Key: e.spared, Method: "DELETE", Path: "/v1/me/devices?all=true"})

	e.erased = s.token(t, "dirk")
	s.do(t, call{Method: "DELETE", Path: "/v1/users/dirk"})

	// Finn hides from everyone, so his SOS has no position.
	s.do(t, call{Method: "PUT", Path: "/v1/users/finn/friends/greta"})
	s.do(t, report("finn", "phone", ago(0), 40.5))
	command("finn", `"type":"share","mode":"none"`)
	s.do(t, call{User: "finn", Path: "/v1/me/sos", Post: jsonf(`{"on":true}`)})

	// Bea has invited Abel and Greta. Greta has also used the owner's invite, so a kick of Bea spares her.
	command("uma", `"type":"room","op":"create","room":"camp","keep":true`)
	for _, pair := range [][2]presence.PublicID{{"uma", "bea"}, {"bea", "abel"}, {"bea", "greta"}, {"uma", "greta"}} {
		created := s.do(t, call{User: pair[0], Path: "/v1/rooms/camp/invites", Post: jsonf(`{"role":"member"}`)})
		command(pair[1], `"type":"room","op":"join","room":"camp","invite":%q`, created.(map[string]any)["invite"])
	}
	return e
}

// askAboutEndings tries to undo each of them.
func (s *site) askAboutEndings(e endings, ask func(c call, live string, texts ...string)) {
	ask(call{Method: "PUT", Path: "/v1/users/abel/friends/bea", Status: http.StatusConflict}, "message detail")
	ask(e.deletedFix, "")
	ask(call{Path: "/v1/users/abel/history?limit=20"}, "")
	ask(call{Key: e.spared, Path: "/v1/me/places"}, "")
	ask(call{Key: e.signedOut, Path: "/v1/nearby", Status: http.StatusUnauthorized}, "message detail")
	ask(call{Key: e.erased, Path: "/v1/me/places", Status: http.StatusUnauthorized}, "message detail")
	ask(call{User: "greta", Path: "/v1/ws", Frame: "sos"}, "", "finn")
	ask(call{User: "uma", Path: "/v1/rooms/camp/peers/bea/invitees"}, "", "abel")
}
