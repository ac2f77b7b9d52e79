package scenarios

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func (q *square) setCard(user, text string) {
	q.ask(user, http.MethodPut, optInPath, msg{"for_s": 86400, "name": text, "card": msg{"text": text}})
}

// reported is ann's report of bob. Each of the texts is both an alias and a card.
func reported(text string, earlier ...string) string {
	profile := func(text string) string { return fmt.Sprintf(`"name":%q,"card":{"text":%[1]q}`, text) }
	event := `stranger.reported {"user":"bob","by":"ann","reason":"",` + profile(text)
	for i, text := range earlier {
		earlier[i] = "{" + profile(text) + "}"
	}
	if len(earlier) > 0 {
		event += `,"earlier":[` + strings.Join(earlier, ",") + "]"
	}
	return event + "}"
}

// rudeSquare returns a square on which ann has been shown only bob's rude card.
func rudeSquare(tw *town) *square {
	q := newSquare(tw, "ann cy dee")
	q.setCard("bob", "rude")
	q.at("bob", point(tw.t, 52.5, 13.4))
	q.tick()
	q.ids["ann>bob"] = q.idFor("ann", "rude")
	return q
}

func TestReports_HaveWhatTheReporterSaw(t *testing.T) {
	t.Parallel()
	clean := func(q *square) { q.setCard("bob", "never shown"); q.setCard("bob", "clean") }
	optOut := func(q *square, user string) { q.ask(user, http.MethodDelete, optInPath, nil) }
	sweep := func(q *square, after time.Duration) { q.later(after); q.wait(2 * time.Minute) }
	for name, c := range map[string]struct {
		before func(*square)
		want   string
	}{
		"within the tick": {clean, reported("rude")},
		"after a restart": {func(q *square) { clean(q); q.restart() }, reported("rude")},
		"after a block":   {func(q *square) { q.post(204, "ann", "block", "bob", nil); clean(q); q.tick(); q.tick() }, reported("rude")},
		"he hides":        {func(q *square) { clean(q); q.share("bob", msg{"mode": "none"}); q.tick() }, reported("rude")},
		"he opts out":     {func(q *square) { clean(q); optOut(q, "bob"); sweep(q, 47*time.Hour) }, reported("rude")},
		"she opts out":    {func(q *square) { optOut(q, "ann"); clean(q); sweep(q, time.Hour) }, reported("rude")},
		"his opt-in ends": {func(q *square) { q.ask("bob", http.MethodPut, optInPath, msg{"for_s": 1}); sweep(q, time.Hour) }, reported("rude")},
		"he enters a pool": {func(q *square) {
			q.enrol(msg{"pool": "red", "card": msg{"text": "for the pool"}}, "bob")
			q.tick()
			q.tick()
		}, reported("rude")},
		"she has seen both": {func(q *square) { clean(q); q.tick() }, reported("clean", "rude")},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(_ *testing.T, tw *town) {
				q := rudeSquare(tw)
				c.before(q)
				q.post(204, "ann", "report", "bob", nil)
				q.caused(c.want)
			})
		})
	}
}

func TestReports_CauseOneEventPerBlock(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := rudeSquare(tw)
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() { q.post(204, "ann", "report", "bob", nil) })
		}
		all.Wait()
		q.caused(reported("rude"))
		q.restart()
		q.post(204, "ann", "report", "bob", nil)
		q.caused()
		q.as("ann", anyNode).expect(204, "DELETE "+blockList+"/"+q.blocks("ann")[0].ID, nil)
		q.post(204, "ann", "report", "bob", nil)
		q.caused(reported("rude"))
	})
}

func TestBlocks_AnEntryDoesNotDependOnWhatTheStrangerDid(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		var lists []string
		for _, act := range []func(*square){
			func(*square) {},
			func(q *square) { q.setCard("bob", "renamed"); q.setCard("cy", "renamed") },
			func(q *square) {
				q.ask("bob", http.MethodDelete, "/v1/me", nil)
				q.ask("cy", http.MethodDelete, "/v1/me", nil)
			},
		} {
			q := newSquare(tw.another(), "ann bob cy dee")
			q.post(204, "ann", "report", "cy", nil)
			q.share("bob", msg{"mode": "none"})
			act(q)
			q.tick()
			q.post(204, "ann", "report", "bob", nil)
			lists = append(lists, q.ask("ann", http.MethodGet, blockList, nil))
			require.Equal(t, "cy", q.blocks("ann")[1].Name)
			q.close()
		}
		require.Equal(t, []string{lists[0], lists[0]}, lists[1:])
	})
}
