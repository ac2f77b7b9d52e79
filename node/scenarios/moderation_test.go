package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/nodetest"
)

// reportsSummary returns "reporter>account: reason" for each open report.
func (tw *town) reportsSummary() (all []string) {
	for _, r := range tw.openReports() {
		all = append(all, fmt.Sprintf("%v>%v: %v", r["by"], r["user"], r["reason"]))
	}
	return all
}

// reportOwnGreeting greets a person again, and reports the new greeting, which was dropped if the person is blocked.
func (q *square) reportOwnGreeting(status int, from, to string, body msg) string {
	q.t.Helper()
	q.later(time.Minute) // the limit on the rate of calls is another one
	q.post(204, from, "greet", to, nil)
	return q.as(from, anyNode).expect(status, "POST /v1/strangers/"+q.greetings(from)[0].ID+"/report", body)
}

func TestReports_AboutOneAccountAreMergedAndLimited(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy dee")
		var events []string
		for i := range 20 {
			reason := []string{"rude", "spam"}[i%2]
			require.Empty(t, q.reportOwnGreeting(204, "ann", "bob", msg{"reason": reason}))
			events = append(events, reason)
		}
		require.Equal(t, []string{"ann>bob: rude | spam"}, q.reportsSummary())

		q.later(time.Minute)
		cy := q.user("cy")
		require.Equal(t, "ok", cy.friend("request", "ann")["type"])
		require.Equal(t, "ok", q.user("ann").friend("accept", "cy")["type"])
		for range 2 { // a repeat must not look like a success
			refusal := q.as("ann", anyNode).expect(429, "POST /v1/strangers/cy/report", msg{"reason": "late", "key": "k"})
			require.Regexp(t, `"too_many".*is blocked.*20 people a day.*"field":"id"`, refusal)
		}
		cy.until(`"removed"`)
		require.Len(t, q.blocks("ann"), 21)
		require.Len(t, q.openReports(), 1)
		q.wait(2 * time.Second)
		q.mu.Lock()
		require.Len(t, q.events, 1+len(events), "the first greeting, and each report within the limit")
		q.mu.Unlock()

		q.later(24 * time.Hour)
		q.as("ann", anyNode).expect(204, "POST /v1/strangers/"+q.blocks("ann")[0].ID+"/report", msg{"reason": "late"})
		require.Equal(t, []string{"ann>cy: late", "ann>bob: rude | spam"}, q.reportsSummary())
	})
}

func TestReports_TakeTheEntriesOfTheListsOfBlocks(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy dee")
		ann := q.as("ann", anyNode)
		q.post(204, "bob", "greet", "ann", msg{"text": "insult"})
		q.actOnGreeting("ann", "block", nil)
		q.later(72 * time.Hour)
		blocks := q.blocks("ann")
		entry := "POST /v1/strangers/" + blocks[0].ID
		q.as("cy", anyNode).expect(404, entry+"/report", nil)
		ann.expect(404, entry+"/greet", nil)
		for _, reason := range []string{"rude", "again"} {
			ann.expect(204, entry+"/report", msg{"reason": reason})
		}
		require.Equal(t, []string{"ann>bob: rude"}, q.reportsSummary())
		require.Subset(t, q.openReports()[0], msg{"name": "bob", "text": "insult"})
		require.Equal(t, blocks, q.blocks("ann"))

		q.befriend("ann", "eve")
		require.Equal(t, "ok", q.user("ann").friend("block", "eve")["type"])
		q.later(time.Second)
		ann.expect(204, "POST /v1/strangers/eve/report", msg{"reason": "threats"})
		require.Equal(t, []string{"ann>eve: threats", "ann>bob: rude"}, q.reportsSummary())
	})
}

func TestReports_DoNotConfirmAGuessAtABlockedStranger(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "ann bob cy dee")
		ann := q.as("ann", anyNode)
		q.post(204, "ann", "block", "bob", nil)
		require.Equal(t, ann.expect(404, "POST /v1/strangers/cy/report", nil), ann.expect(404, "POST /v1/strangers/bob/report", nil))
		q.ask("bob", http.MethodDelete, "/v1/me", nil)
		ann.expect(204, "POST /v1/strangers/"+q.blocks("ann")[0].ID+"/report", nil)
		require.Empty(t, q.openReports())
	})
}

func TestReports_OfOneReporterAreClosedTogether(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		moderator, other := tw.scopedKey("moderator", "reports"), tw.scopedKey("other", "users")
		q := newSquare(tw, "ann bob cy dee")
		q.post(204, "ann", "report", "bob", nil)
		q.post(204, "ann", "report", "cy", nil)
		q.post(204, "dee", "report", "ann", msg{"reason": "stays"})
		q.holder(other, anyNode).expect(403, "DELETE /v1/reports?by=ann", nil)
		q.as("ann", anyNode).expect(401, "DELETE /v1/reports?by=ann", nil)
		for _, query := range []string{"", "?by=", "?by=a%20b"} {
			q.holder(nodetest.Key, anyNode).expect(400, "DELETE /v1/reports"+query, nil)
		}
		q.holder(moderator, anyNode).expect(404, "DELETE /v1/reports?by=nobody", nil)
		require.JSONEq(t, `{"closed":2}`, q.holder(moderator, anyNode).expect(200, "DELETE /v1/reports?by=ann", nil))
		require.JSONEq(t, `{"closed":0}`, q.holder(moderator, anyNode).expect(200, "DELETE /v1/reports?by=ann", nil))
		require.Equal(t, []string{"dee>ann: stays"}, q.reportsSummary())
		require.Len(t, q.blocks("ann"), 2)
	})
}
