package web

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// upgradable serves a node under /kith/, with the number of a release in the page's configuration.
func upgradable(t *testing.T, n *node, release *atomic.Int64) (origin string) {
	proxy := httptest.NewServer(http.StripPrefix("/kith", &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", strings.TrimPrefix(n.url, "http://")
			if r.In.URL.Path == "/" {
				r.Out.Header = http.Header{}
			}
		},
		ModifyResponse: func(r *http.Response) error {
			if r.Request.URL.Path != "/" {
				return nil
			}
			page, err := io.ReadAll(r.Body)
			_ = r.Body.Close()
			page = bytes.Replace(page, []byte(`content="{`), []byte(`content="{&#34;release&#34;:`+strconv.FormatInt(release.Load(), 10)+","), 1)
			r.Body = io.NopCloser(bytes.NewReader(page))
			r.Header.Del("Content-Length")
			return err
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

func TestW10_ThePageOpensWithoutTheServer(t *testing.T) {
	n := serve(t)
	n.befriend("anna", "ben")
	n.report("ben", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	var release atomic.Int64
	network := newRelay(t, upgradable(t, n, &release))
	b, address := openBrowser(t, network.url()), network.url()+"/kith/"
	b.grantLocation(network.url())
	tb := b.open(strings.Replace(n.invite("anna"), n.url+"/", address, 1), phone, place(homeLat, homeLng, 10))
	tb.click("#sign-in")
	tb.button("Use my location")
	tb.shows("ben")
	saved := func(text string) {
		tb.until("is saved with "+text, `navigator.serviceWorker.getRegistration().then(async (r) => r?.active?.state === "activated"
			&& (await (await caches.match("./"))?.text())?.includes(`+quote(text)+`))`)
	}
	saved("release&quot;:0")
	for _, file := range eval[[]string](tb, `caches.keys().then((names) => Promise.all(names.map(async (name) => (await caches.open(name)).keys()))).then((all) => all.flat().map((r) => r.url))`) {
		require.Regexp(t, `/kith/(assets/[\w-]+\.(js|css|svg))?$`, file)
	}
	require.NotRegexp(t, `anna|k[bi]_|52\.5`, eval[string](tb, `caches.match("./").then((r) => r.text())`))
	require.Contains(t, eval[string](tb, `caches.match("./").then((r) => r.headers.get("Content-Security-Policy"))`), "script-src 'self'")
	const releaseShown = `JSON.parse(document.querySelector('[name="kith-config"]').content).release`

	b.whileDown(func() {
		network.setCut(true)
		tb.run(chromedp.Reload())
		tb.has("#test-connection", "Test the connection")
		link := eval[string](tb, `document.querySelector("#test-connection").href`)
		require.Equal(t, address+"healthz", link)
		require.ErrorContains(t, chromedp.Do(tb.ctx, chromedp.Navigate(link)), "net::ERR_", "the saved page does not hide the browser's error")
		tb.run(chromedp.Navigate(address))
		tb.click("#sos button")
		tb.click("dialog[open] .danger")
		tb.has("#my-sos", "has not been delivered")
		tb.onScreen("#test-connection")
		tb.review("offline")
		tb.reloadWith("anna", `"sos"`)
		tb.has("#my-sos", "has not been delivered")

		release.Store(1)
		network.setCut(false)
		eval[bool](tb, `dispatchEvent(new Event("online"))`) // ends the backoff
		require.Eventually(t, func() bool {
			shown, _ := chromedp.Run(tb.ctx, chromedp.Evaluate[int](releaseShown)) // fails during the reload
			return shown == 1
		}, patience, 5*poll, "the outdated copy reloads")
		tb.has("#my-sos", "Your SOS is on")
		saved("release&quot;:1")

		network.freeze(true) // a network that neither delivers nor fails
		tb.run(chromedp.Reload())
		tb.click("#tab-me")
		tb.click("#ghost")
		tb.has("#choices", "hiding from everyone")
		network.freeze(false)
		tb.has("#self", "Your location is hidden")
	})
}
