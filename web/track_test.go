package web

import (
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

func TestTrack_ShowsAndDownloadsALocalDay(t *testing.T) {
	n := serve(t)
	year, month, date := time.Now().AddDate(0, 0, -3).Date()
	midnight := time.Date(year, month, date, 0, 0, 0, 0, time.FixedZone("Tokyo", 9*3600))
	var fixes []map[string]any
	for i := -1; i <= 144; i++ { // one before the day and one after, on an arc with a radius of 1 km
		angle := float64(i) / 30
		fixes = append(fixes, map[string]any{
			"seq": i + 2, "ts": midnight.Add(time.Duration(i) * 10 * time.Minute).UnixMilli(),
			"lat": homeLat + math.Sin(angle)/111.195, "lng": homeLng + math.Cos(angle)/67.7,
		})
	}
	n.call(http.MethodPost, "/v1/fixes", token("alice", time.Hour), map[string]any{"fixes": fixes})
	downloads := t.TempDir()
	b := openBrowser(t, n.url)
	_, err := chromedp.CallBrowser(b.ctx, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{
		Behavior: "allow", DownloadPath: downloads, BrowserContextID: chromedp.FromContext(b.ctx).BrowserContextID,
	})
	require.NoError(t, err)
	tb := b.signIn(n.url, "alice", phone, command(emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Tokyo"}))
	tb.click("#tab-me")
	tb.click("#open-track")
	tb.has("#track", "No positions")
	for i, shown := range []string{"· 1 position", "· 2 positions"} {
		n.report("alice", fix{Lat: homeLat + float64(i)/5000, Lng: homeLng, Seq: 1000 + i})
		tb.has("#track", shown)
	}
	tb.until("has extended the line", `document.querySelector(".route-line")?.getBoundingClientRect().height > 0`)

	day := midnight.Format(time.DateOnly)
	eval[bool](tb, `Object.assign(document.querySelector("#track-day"), { value: `+quote(day)+` }).dispatchEvent(new Event("change"))`)
	tb.has("#track", "144 positions")
	tb.has("#track", "4.8 km")
	tb.until("draws it above the sheet", `((r) => r?.width > 150 && r.top > 0 && r.bottom < 456)(document.querySelector(".route-line")?.getBoundingClientRect())`)
	tb.review("track")
	tb.button("GPX")
	require.Eventually(t, func() bool {
		gpx, _ := os.ReadFile(filepath.Join(downloads, "kith-"+day+".gpx"))
		return strings.Count(string(gpx), "<trkpt") == 144
	}, patience, poll)

	tb.click(`[aria-label="Previous day"]`)
	tb.has("#track", "· 1 position")
	tb.click("#tab-people")
	tb.until("has removed the line", `!document.querySelector(".route-line")`)
}
