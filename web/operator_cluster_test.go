package web

import (
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/chromedp/chromedp"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

func TestOperator_ShowsTheCluster(t *testing.T) {
	t.Parallel()
	redis := miniredis.RunT(t)
	settings := []string{ // without node.name
		"store.url=" + pgtest.URL(t), "redis.url=redis://" + redis.Addr(),
		"cluster.secret=" + apiKey, "cluster.gossip=127.0.0.1:0", "cluster.link=127.0.0.1:0",
	}
	serve(t, settings...)
	b := openBrowser(t, serve(t, settings...).admin)
	tb := b.open(b.origin + "/")
	tb.until("shows two linked nodes", `[...document.querySelectorAll("#members tbody tr")].map((r) => r.cells[5].textContent).join() === "1,1"`)
	tb.until("names the lease holder", `/lease: n-127-0-0-1-/.test(document.querySelector("#cluster-reaper").textContent)`)
	const healthy = `document.querySelector("header").innerText.startsWith("Healthy: 2 nodes; PostgreSQL and Redis are up.")`
	tb.until("is healthy", healthy)
	tb.until("says what the tiles count", `document.querySelector("#now-title").innerText.startsWith("This node only")`)
	redis.SetError("ERR out of order")
	tb.until("names the cause", `/^Degraded: .*Redis is unreachable/.test(document.querySelector("header").innerText)`)
	for _, look := range operatorLooks {
		tb.run(chromedp.EmulateViewport(look.width, look.height), scheme(look.scheme))
		tb.until("fits "+look.name, `(document.querySelector("#cluster").scrollIntoView(), document.documentElement.scrollWidth <= innerWidth)`)
		tb.capture(look.name)
	}
	redis.SetError("")
	tb.until("is healthy again", healthy)
}

func TestOperator_DrainsOneNodeOfTheDemo(t *testing.T) {
	t.Parallel()
	b := openBrowser(t, devPrinting(t, `^The operator's page is at (http://[^/\s]+)/$`, "--nodes", "3", "--people", "10"))
	tb := b.open(b.origin + "/")
	tb.until("shows three nodes", `document.querySelectorAll("#members tbody tr").length === 3 && document.querySelector("#instance").textContent.startsWith("n1")`)
	b.whileDown(func() {
		tb.click("#drain")
		tb.click("#drain-yes")
		tb.has("#drained-text", "n1 has stopped. This page shows n2")
		tb.captureAll("operator-drained")
		tb.click("#drain")
		tb.has("#drain-what", "n2")
	})
}
