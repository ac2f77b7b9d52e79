package web

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// cachedFix makes the browser answer every watch with one fix, from the next load of the page on.
func cachedFix(taken time.Time) step {
	return command(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
		Source: fmt.Sprintf(`navigator.geolocation.watchPosition = (found) => setTimeout(() => {
			found({ timestamp: %d, coords: { latitude: %v, longitude: %v, accuracy: 10 } });
			window.measured = true;
		}, 500)`, taken.UnixMilli(), homeLat, homeLng),
	})
}

// restingTab returns a page that has reported a fix, which its browser goes on repeating.
func restingTab(t *testing.T, n *node, user string) *tab {
	tb := openBrowser(t, n.url).signIn(n.url, user)
	tb.is(user)
	tb.run(cachedFix(time.Now()), chromedp.Reload())
	tb.button("Use my location")
	n.stored(user, 1)
	return tb
}

func TestCachedFix_LocatesTheUserAfterARestart(t *testing.T) {
	t.Parallel()
	n := serve(t)
	n.befriend("alice", "bob")
	beforeItsReport := time.Now().Add(-100 * time.Second)
	tb := restingTab(t, n, "alice")
	tb.run(chromedp.Navigate(n.url + "/docs"))
	n.stop()
	n.start()
	n.report("bob", fix{Lat: homeLat + 0.001, Lng: homeLng, Seq: 1})
	tb.run(cachedFix(beforeItsReport), chromedp.Navigate(n.url))
	tb.shows("bob")
}

func TestCachedFix_DoesNotReturnToADeletedTrack(t *testing.T) {
	t.Parallel()
	n := serve(t)
	tb := restingTab(t, n, "alice")
	ahead := map[string]any{"seq": 1, "lat": homeLat, "lng": homeLng, "ts": time.Now().Add(50 * time.Second).UnixMilli()}
	n.as("alice", http.MethodPost, "/v1/fixes", map[string]any{"device": "watch", "fixes": []any{ahead}})
	tb.click("#tab-me")
	tb.confirm("Delete my track")
	tb.has("#my-data", "has been deleted")
	require.Empty(t, n.stored("alice", 0), "a clock that is ahead")

	tb.run(chromedp.Reload())
	tb.until("has sent the cached fix", `window.measured && `+connected)
	tb.until("has nothing left to send", pendingIs("none"))
	require.Empty(t, n.stored("alice", 0))
}
