package web

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	cdplog "github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// browser is a test's profile in the headless Chromium. Pages cost much CPU, so only
// tests that mostly wait are parallel.
type browser struct {
	t      testing.TB
	ctx    context.Context
	origin string // where its tabs begin

	mu      sync.Mutex
	allowed map[string]bool // hosts that its tabs may ask
	faults  []string        // errors on the console, requests to elsewhere
	// calm: what the console says is expected, as while the node is down.
	calm    bool
	wasDown bool // calm has been set
}

// chromium is the one that all tests share: to start it takes seconds. Its headless shell, where
// installed, draws no windows and needs much less CPU.
var chromium = sync.OnceValues(func() (ctx context.Context, err error) {
	ctx, endChromium, err = startChromium(cmp.Or(servers.Find("chromium-headless-shell"), servers.Find("chromium")), filepath.Join(built, "chromium"))
	return ctx, err
})

// startChromium starts a browser process on a profile directory. stop waits for its exit.
func startChromium(program, profile string) (ctx context.Context, stop func(), err error) {
	opts := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(program),
		chromedp.WSURLReadTimeout(patience),
		chromedp.NoSandbox, // tests may run as root
		chromedp.DisableGPU,
		chromedp.UserDataDir(profile),
		chromedp.Flag("disable-quic", true),
		chromedp.Flag("disable-component-update", true),
		// Otherwise each window loads parts of the browser's own interface as web pages.
		chromedp.Flag("disable-features", "Translate,BlinkGenPropertyTrees,InitialWebUI,WebUIReloadButton,WebUIOmniboxPopup,"+
			"WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,PreloadTopChromeWebUI,SpareRendererForSitePerProcess"),
		chromedp.Flag("force-prefers-reduced-motion", true), // animations are drawn by the CPU; see motion
		chromedp.Flag("accept-lang", "en"),                  // en-US would select miles
		chromedp.WindowSize(1280, 800),
	)
	alloc, endAlloc := chromedp.NewExecAllocator(context.Background(), opts...)
	ctx, end := chromedp.NewContext(alloc)
	stop = sync.OnceFunc(func() {
		_ = chromedp.Cancel(ctx) // waits for its end
		end()
		endAlloc()
	})
	return ctx, stop, chromedp.Do(ctx)
}

// endChromium ends what chromium has started.
var endChromium = func() {}

// openBrowser opens a profile of its own in Chromium, or skips the test where there is
// none.
func openBrowser(t testing.TB, origin string) *browser {
	t.Helper()
	servers.Need(t, "chromium")
	shared, err := chromium()
	require.NoError(t, err, "Chromium does not start")
	ctx, end := chromedp.NewContext(shared, chromedp.WithNewBrowserContext())
	require.NoError(t, chromedp.Do(ctx))
	b := &browser{t: t, ctx: ctx, origin: origin, allowed: map[string]bool{}}
	b.allow(origin)
	t.Cleanup(func() {
		require.NoError(t, chromedp.Cancel(ctx)) // waits for the end of its tabs
		end()
		b.mu.Lock()
		defer b.mu.Unlock()
		require.Empty(t, b.faults, "what the browser complained about")
	})
	return b
}

// openProfile starts a Chromium of its own whose storage outlasts quit.
func openProfile(t testing.TB, dir string) (b *browser, quit func()) {
	t.Helper()
	servers.Need(t, "chromium")
	ctx, stop, err := startChromium(servers.Find("chromium"), dir)
	b = &browser{t: t, ctx: ctx, allowed: map[string]bool{}}
	t.Cleanup(func() {
		stop()
		b.mu.Lock()
		defer b.mu.Unlock()
		require.Empty(t, b.faults, "what the browser complained about")
	})
	require.NoError(t, err, "Chromium does not start")
	return b, stop
}

func (b *browser) fault(format string, args ...any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.faults = append(b.faults, fmt.Sprintf(format, args...))
}

// whileDown runs fn, while requests and sockets may fail.
func (b *browser) whileDown(fn func()) {
	b.mu.Lock()
	b.calm, b.wasDown = true, true
	b.mu.Unlock()
	fn()
	b.mu.Lock()
	b.calm = false
	b.mu.Unlock()
}

// allow lets tabs ask another host than that of their first page.
func (b *browser) allow(origin string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.allowed[strings.TrimPrefix(origin, "http://")] = true
}

// watch notes what must not happen: W1, and errors on the console.
func (b *browser) watch(ev any) {
	b.mu.Lock()
	calm, wasDown := b.calm, b.wasDown
	b.mu.Unlock()
	switch ev := ev.(type) {
	case *network.EventRequestWillBeSent:
		b.local(ev.Request.URL)
	case *network.EventWebSocketCreated:
		b.local(ev.URL)
	case *runtime.EventExceptionThrown:
		text := ev.ExceptionDetails.Text
		if e := ev.ExceptionDetails.Exception; e != nil {
			text += " " + e.Description
		}
		b.fault("exception: %s", text)
	case *runtime.EventConsoleAPICalled:
		if ev.Type == runtime.ConsoleAPICalledTypeError && !calm {
			b.fault("console: %v", ev.Args)
		}
	case *cdplog.EventEntryAdded:
		// A request that failed in whileDown may be logged after it, and an SOS may end before its receipt arrives.
		// A list of strangers may change between two pages, and the page then starts again.
		outdated := strings.Contains(ev.Entry.URL, "/v1/strangers?cursor=") && strings.Contains(ev.Entry.Text, "status of 400")
		overtaken := ev.Entry.Source == cdplog.EntrySourceNetwork && (wasDown || outdated || strings.Contains(ev.Entry.URL, "/v1/me/sos/seen/"))
		if ev.Entry.Level == cdplog.EntryLevelError && !calm && !overtaken {
			b.fault("console: %s (%s)", ev.Entry.Text, ev.Entry.URL)
		}
	}
}

func (b *browser) local(address string) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme == "data" || u.Scheme == "about" || u.Scheme == "blob" {
		return
	}
	b.mu.Lock()
	allowed := b.allowed[u.Host]
	b.mu.Unlock()
	if !allowed {
		b.fault("a request to %s", address)
	}
}

// step is something to do in a tab.
type step = chromedp.Action[chromedp.Void]

// command is a command of the DevTools protocol as a step.
func command[P, R any](cmd cdp.Command[P, R], params P) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, cmd, params)
		return err
	})
}

// tab is one tab, in a window of its own, so that it is never in the background.
type tab struct {
	t   testing.TB
	b   *browser
	ctx context.Context
}

// open opens an address in a new tab, after actions.
func (b *browser) open(address string, actions ...step) *tab {
	b.t.Helper()
	ctx, cancel := chromedp.NewContext(b.ctx)
	b.t.Cleanup(cancel)
	tb := &tab{t: b.t, b: b, ctx: ctx}
	require.NoError(b.t, chromedp.Do(ctx)) // the tab lives as long as this context
	require.NoError(b.t, chromedp.Listen(ctx, b.watch))
	tb.run(command(network.Enable, network.EnableParams{}), command(cdplog.Enable, cdp.Empty{}))
	tb.run(actions...)
	tb.run(chromedp.Navigate(address))
	return tb
}

// follows opens a link that signs in, up to the page's question.
func (b *browser) follows(origin, token string, actions ...step) *tab {
	b.t.Helper()
	tb := b.open(origin+"/#token="+token, actions...)
	tb.until("asks whether that is me", `document.querySelector("#is-this-you")`)
	return tb
}

// be opens the page as a user whose pin stands at a place, and may be moved by hand.
func (b *browser) be(user string, lat, lng float64, actions ...step) *tab {
	b.t.Helper()
	return b.beAt(b.origin, user, lat, lng, actions...)
}

func (b *browser) beAt(origin, user string, lat, lng float64, actions ...step) *tab {
	b.t.Helper()
	b.grantLocation(origin)
	tb := b.follows(origin, token(user, time.Hour), append(actions, place(lat, lng, 10))...)
	// Tracking is on, in the form in which release 0.11 stored that.
	eval[bool](tb, fmt.Sprintf(`(sessionStorage.setItem("kith.follow", %q), document.querySelector("#is-this-you :last-child").click(), true)`, user))
	tb.until("is connected and knows who is near", connected+` && document.querySelector("#my-pin") && document.querySelector("#said").textContent`)
	tb.source("this browser")
	tb.button("Set manually")
	tb.until("lists people", `(document.querySelector("#tab-people").click(), document.querySelector("#ask-user"))`)
	return tb
}

func (b *browser) grantLocation(origin string) {
	b.t.Helper()
	_, err := chromedp.CallBrowser(b.ctx, cdpbrowser.SetPermission, cdpbrowser.SetPermissionParams{
		Permission: &cdpbrowser.PermissionDescriptor{Name: "geolocation"}, Setting: cdpbrowser.PermissionSettingGranted, Origin: origin,
		BrowserContextID: chromedp.FromContext(b.ctx).BrowserContextID,
	})
	require.NoError(b.t, err)
}

func (tb *tab) run(actions ...step) {
	tb.t.Helper()
	ctx, cancel := context.WithTimeout(tb.ctx, patience)
	defer cancel()
	require.NoError(tb.t, chromedp.Do(ctx, actions...))
}

// eval evaluates an expression, or waits for a promise.
func eval[T any](tb *tab, expression string) T {
	tb.t.Helper()
	ctx, cancel := context.WithTimeout(tb.ctx, patience)
	defer cancel()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	require.NoError(tb.t, err, expression)
	return v
}

// until waits for an expression, or a promise, to be true, and returns how long that took.
func (tb *tab) until(what, expression string) time.Duration {
	tb.t.Helper()
	began := time.Now()
	for {
		ok := eval[bool](tb, "(async () => Boolean(await ("+expression+")))()")
		took := time.Since(began)
		if ok {
			return took
		}
		if took > patience {
			tb.t.Fatalf("%s: not within %v. The page says:\n%s", what, patience, eval[string](tb, `document.body.innerText`))
		}
		<-time.After(min(poll+took/4, 10*poll))
	}
}

// shows waits until a friend stands in the list of those near.
func (tb *tab) shows(user string) time.Duration {
	tb.t.Helper()
	return tb.until("shows "+user, near(user))
}

// misses waits until a friend is not near any more, and the page says how they are:
// elsewhere, offline, hidden (by me) or ghost (I am one).
func (tb *tab) misses(user, is string) time.Duration {
	tb.t.Helper()
	return tb.until(user+" is "+is, standing(user, is))
}

// standing looks at how a friend stands in the list.
func standing(user, is string) string {
	return fmt.Sprintf(`document.querySelector('.row[data-user="%s"]')?.dataset.is === %q`, user, is)
}

func near(user string) string { return standing(user, "near") }

// drag takes the pin and moves it by so many pixels, as a hand does.
func (tb *tab) drag(dx, dy float64) {
	tb.t.Helper()
	type point struct{ X, Y float64 }
	at := eval[point](tb, `(() => { const r = document.querySelector("#my-pin").getBoundingClientRect(); return { X: r.x + r.width / 2, Y: r.y + r.height / 2 } })()`)
	const steps = 12
	actions := []step{chromedp.MouseEvent("mousePressed", at.X, at.Y, chromedp.ButtonLeft)}
	for i := 1.0; i <= steps; i++ {
		actions = append(actions, chromedp.MouseEvent("mouseMoved", at.X+dx*i/steps, at.Y+dy*i/steps, chromedp.ButtonLeft), chromedp.Sleep(25*time.Millisecond))
	}
	actions = append(actions, chromedp.MouseEvent("mouseReleased", at.X+dx, at.Y+dy, chromedp.ButtonLeft))
	tb.run(actions...)
}

// capture writes a screenshot if PAGES_ARTIFACTS asks for them.
func (tb *tab) capture(name string) {
	tb.t.Helper()
	if os.Getenv("PAGES_ARTIFACTS") == "" {
		return
	}
	ctx, cancel := context.WithTimeout(tb.ctx, patience)
	defer cancel()
	png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	require.NoError(tb.t, err)
	require.NoError(tb.t, os.WriteFile(artifact(tb.t, name+".png"), png, 0o644))
}

// quote is a string as JavaScript spells it.
func quote(s string) string {
	b, _ := json.Marshal(s) // a string can be encoded
	return string(b)
}
