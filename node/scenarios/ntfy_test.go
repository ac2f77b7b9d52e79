package scenarios

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/config"
)

// topicLog records the messages that are posted to any topic.
type topicLog struct {
	mu    sync.Mutex
	lines []string
}

func (l *topicLog) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, r.URL.Path+" "+r.Header.Get("X-Priority")+" "+string(body))
}

// await ignores repeats, and the ages that a sentence may state.
func (l *topicLog) await(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	eventually(t, func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		got = nil
		for _, line := range l.lines {
			line, _, _ = strings.Cut(strings.TrimSuffix(line, "."), " (")
			got = append(got, line)
		}
		got = slices.Compact(slices.Sorted(slices.Values(got)))
		return len(got) >= len(want)
	}, want)
	require.ElementsMatch(t, want, got)
}

func TestNtfy_CarriesEveryKindWithoutAPushKey(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		var topics topicLog
		url, p := tw.serve(&topics), newProvider(tw)
		tw.start(notificationsTo(p.url), shortGrace, instantPlaces, func(c *config.Config) { c.Push.NtfyServer = url })
		tw.befriend("bob", "ann", "cy", "di")
		for _, user := range []string{"ann", "bob", "cy", "di"} {
			tw.ask(user, http.MethodPut, "/v1/me/push", msg{"ntfy": url + "/" + user})
		}
		causeAllKinds(tw, p)
		causeTimedKinds(tw)
		topics.await(t, "/ann 3 <Bob> is nearby", "/ann 3 <Bob> arrived at Work", "/ann 3 <Bob>’s battery is low", "/cy 3 Notifications from Kith work",
			"/ann 5 SOS: <Bob> needs help", "/cy 5 SOS: <Bob> needs help", "/ann 3 No recent location from <Bob>", "/bob 3 Your SOS is still on. Open Kith to end it")
	})
}

func TestNtfy_AloneCountsAsReachableAndRemindsAfterARestart(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		var topics topicLog
		url := tw.serve(&topics)
		tw.start(func(c *config.Config) { c.Push.NtfyServer = url }).befriend("bob", "ann", "cy")
		ids := map[string]string{}
		for _, user := range []string{"ann", "bob", "cy"} {
			ids[user] = decodeAs[struct{ ID string }](t, tw.ask(user, http.MethodPut, "/v1/me/push", msg{"ntfy": url + "/" + user})).ID
		}
		tw.ask("cy", http.MethodDelete, "/v1/me/push/"+ids["cy"], nil)
		ann := tw.as("ann", anyNode)
		require.Contains(t, ann.expect(http.StatusBadRequest, "PUT /v1/me/push", msg{"ntfy": "family"}), `"field":"ntfy"`)
		require.Contains(t, ann.expect(http.StatusBadRequest, "PUT /v1/me/push", msg{"ntfy": url + "/a", "token": "a b"}), `"field":"token"`)
		ann.expect(http.StatusBadRequest, "PUT /v1/me/push", msg{"ntfy": url + "/a", "endpoint": url})
		ann.expect(http.StatusServiceUnavailable, "PUT /v1/me/push", msg{"endpoint": url, "keys": msg{"p256dh": "a", "auth": "a"}})

		tw.restart()
		require.Contains(t, tw.ask("bob", http.MethodPost, "/v1/me/sos", nil), `"reachable":1`)
		topics.await(t, "/ann 5 SOS: bob needs help")
		causeTimedKinds(tw)
		topics.await(t, "/ann 5 SOS: bob needs help", "/bob 3 Your SOS is still on. Open Kith to end it")
	})
}

// The node that took the subscription stops, so the others must notice the topic by themselves.
func TestNtfy_AnSOSArrivesAtARealServer(t *testing.T) {
	ntfy := servers.StartNtfy(t)
	t.Parallel()
	tw := newCluster(t, onPostgres(t), func(c *config.Config) { c.Push.NtfyServer = ntfy.URL })
	tw.befriend("bob", "ann")
	const name = "**Bö** <b>{{.x}}\\n[a](b)"
	tw.ask("bob", http.MethodPut, "/v1/me", msg{"name": name})
	tw.as("ann", 2).ok(http.MethodPut, "/v1/me/push", msg{"ntfy": ntfy.URL + "/family", "token": servers.NtfyToken})
	tw.drain(2)
	tw.as("bob", 0).at(0)
	tw.ask("bob", http.MethodPost, "/v1/me/sos", nil)
	eventually(t, func() bool { return len(ntfy.Messages("family")) > 0 })
	require.Equal(t, servers.NtfyMessage{Title: "Kith SOS", Message: "SOS: " + name + " needs help.", Priority: 5}, ntfy.Messages("family")[0])
	require.NotContains(t, tw.log.String(), servers.NtfyToken)
}
