package scenarios

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var randomGreetingID = regexp.MustCompile(`s~[A-Z2-7]{26}`)

// withoutGreetingIDs returns what a user has observed, without the ids that differ from run to run.
func withoutGreetingIDs(observed []string) []string {
	return strings.Split(randomGreetingID.ReplaceAllString(strings.Join(observed, "\n"), "ID"), "\n")
}

// letFramesPass separates two changes. A socket may merge the frames of simultaneous ones, or not.
func (g *ground) letFramesPass() { g.wait(time.Second) }

// observeGreetings returns the user's greetings, and the results of a reply to each.
func (g *ground) observeGreetings(user string) (observed []string) {
	for _, greeting := range g.greetings(user) {
		g.letFramesPass()
		observed = append(observed, g.outcome(user, http.MethodPost, greetingList+"/"+greeting.ID+"/reply", msg{"text": "still there?"}))
	}
	return append(observed, g.ask(user, http.MethodGet, greetingList, nil))
}

// newsOf returns the unread frames of a client, except its lists of strangers. In those, a block looks like an opt-out.
func (g *ground) newsOf(s *rawClient) (frames []string) {
	g.wait(time.Second)
	for _, frame := range s.takeUnread() {
		if typeOf(frame) != "strangers" {
			frames = append(frames, frame)
		}
	}
	return frames
}

func TestIndirectLeaks_AGreetingLooksTheSameIgnoredDeclinedOrBlocked(t *testing.T) {
	reactions := []func(g *ground, bob *rawClient){
		func(*ground, *rawClient) {},
		func(g *ground, _ *rawClient) {
			g.ask("bob", http.MethodDelete, greetingList+"/"+g.greetings("bob")[0].ID, nil)
		},
		func(g *ground, _ *rawClient) { g.actOnGreeting("bob", "block", nil) },
		func(g *ground, _ *rawClient) { g.actOnGreeting("bob", "report", nil) },
		func(_ *ground, bob *rawClient) { bob.friend("decline", "ann") },
		func(_ *ground, bob *rawClient) { bob.friend("block", "ann") },
	}
	for name, replies := range map[string]bool{"unanswered": false, "after a reply": true} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				requireAlike(tw, reactions, func(g *ground, react func(*ground, *rawClient)) []string {
					g.gather(point(t, 37.5, 127), nil, "ann", "bob", "a", "b")
					g.tick()
					ann, bob, greet := g.user("ann"), g.user("bob"), "/v1/strangers/"+g.idFor("ann", "bob")+"/greet"
					g.newsOf(ann)
					observed := []string{g.outcome("ann", http.MethodPost, greet, msg{"text": "hello"})}
					if replies {
						g.letFramesPass()
						g.reply(204, "bob", msg{"text": "who are you?"})
					}
					observed = append(observed, g.newsOf(ann)...)
					react(g, bob)
					g.tick() // also evens out the time that the reaction took
					observed = append(observed, g.observeGreetings("ann")...)
					observed = append(observed, g.newsOf(ann)...)
					observed = append(observed, g.outcome("ann", http.MethodPost, greet, msg{"text": "again"}))
					g.letFramesPass()
					observed = append(observed, g.outcome("ann", http.MethodPost, "/v1/strangers/bob/report", nil))
					observed = append(observed, g.observeGreetings("ann")...)
					observed = append(observed, g.newsOf(ann)...)
					observed = append(observed, g.outcome("ann", http.MethodDelete, greetingList+"/"+g.greetings("ann")[0].ID, nil))
					observed = append(observed, g.ask("ann", http.MethodGet, greetingList, nil), g.ask("ann", http.MethodGet, "/v1/me", nil))
					observed = withoutGreetingIDs(append(observed, g.newsOf(ann)...))
					require.Contains(t, observed, `{"type":"me","greetings":["ID"]}`)
					return observed
				})
			})
		})
	}
}
