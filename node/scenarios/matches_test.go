package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

type listedFriend struct {
	User  string
	Match bool
	Share listedShare
}

func (q *square) kimsFriends() []listedFriend {
	return decodeAs[struct{ Friends []listedFriend }](q.t, q.ask("kim", http.MethodGet, "/v1/me", nil)).Friends
}

func TestMatches_OneCallEndsTheirShares(t *testing.T) {
	t.Parallel()
	stop := msg{"type": "strangers", "on": false, "end_matches": true}
	for name, end := range map[string]func(*square, *rawClient){
		"socket": func(q *square, kim *rawClient) { require.Equal(q.t, "ok", kim.request(stop)["type"]) },
		"HTTP":   func(q *square, _ *rawClient) { q.ask("kim", http.MethodDelete, optInPath+"?end_matches=true", nil) },
		"outbox": func(q *square, _ *rawClient) { q.town.choose("kim", stop) },
		"after an opt-out": func(q *square, _ *rawClient) {
			q.kimStops()
			require.Equal(q.t, "exact", q.kimsFriends()[1].Share.Mode, "a plain opt-out keeps a share without an end")
			q.town.choose("kim", stop)
		},
		"behind a later opt-in": func(q *square, kim *rawClient) {
			q.wait(time.Minute)
			require.Equal(q.t, "ok", kim.request(msg{"type": "strangers", "on": true})["type"])
			late := msg{"type": "strangers", "on": false, "end_matches": true, "key": "k", "age_ms": 10_000}
			require.Equal(q.t, "conflict", kim.request(late)["code"])
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				q := newSquare(tw, "kim max cy")
				kim := q.user("kim")
				q.befriend("kim", "ann")
				q.matchKimAndMax()
				require.Contains(t, kim.until(`"friends":[{"user":"max"`), `"match":true`)
				require.Equal(t, "ok", kim.request(msg{"type": "share", "user": "max", "mode": "exact"})["type"])
				q.ask("kim", http.MethodDelete, greetingList+"/"+q.greetings("kim")[0].ID, nil)
				ordinary := listedFriend{"ann", false, listedShare{Mode: "exact"}}
				require.Equal(t, []listedFriend{ordinary, {"max", true, listedShare{Mode: "exact"}}}, q.kimsFriends())

				end(q, kim)
				require.Equal(t, []listedFriend{ordinary, {"max", true, listedShare{Mode: "none"}}}, q.kimsFriends())
			})
		})
	}
}

func TestMatches_ARepeatedEndKeepsALaterShare(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "kim max cy", matchesLast)
		q.matchKimAndMax()
		kim := q.user("kim")
		require.Equal(t, "end_matches", kim.request(msg{"type": "strangers", "on": true, "end_matches": true})["field"])
		stop := msg{"type": "strangers", "on": false, "end_matches": true, "key": "k"}
		require.Equal(t, "ok", kim.request(stop)["type"])
		require.Equal(t, "none", q.kimsShare().Mode)
		require.Equal(t, "ok", kim.request(msg{"type": "share", "user": "max", "mode": "area"})["type"])
		require.Equal(t, "ok", kim.request(stop)["type"])
		require.Equal(t, "area", q.kimsShare().Mode)
	})
}
