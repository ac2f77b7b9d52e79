package web

import (
	"bufio"
	"fmt"
	"os/exec"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// dev starts `kith dev` and returns where its map is.
func dev(t testing.TB, args ...string) string {
	t.Helper()
	return devPrinting(t, `^Open the map as Alice: (http://[^/\s]+)/#user=alice$`, args...)
}

// devPrinting is dev, and returns the address that a pattern finds in the output.
func devPrinting(t testing.TB, pattern string, args ...string) string {
	t.Helper()
	bin := kith(t)
	cmd := exec.Command(bin, append([]string{"dev", "--node.listen", "127.0.0.1:0", "--node.admin", "127.0.0.1:0"}, args...)...)
	cmd.Env = environment()
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	found, over := make(chan string, 1), make(chan struct{})
	go func() {
		defer close(over)
		at := regexp.MustCompile(pattern)
		for in := bufio.NewScanner(out); in.Scan(); {
			if m := at.FindStringSubmatch(in.Text()); m != nil {
				found <- m[1]
			}
		}
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		killed := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
		<-over
		_ = cmd.Wait()
		require.True(t, killed.Stop(), "kith dev did not end by itself")
	})
	select {
	case url := <-found:
		return url
	case <-over:
		t.Fatal("kith dev has ended")
	case <-time.After(patience):
		t.Fatal("kith dev does not say where its map is")
	}
	return ""
}

// P4, P7: the first half minute of a newcomer: people walk through the streets, Bob comes up
// to Alice, somebody asks to be her friend, and somebody whom she asks says yes.
func TestDev(t *testing.T) {
	t.Parallel()
	b := openBrowser(t, dev(t))
	tb := b.open(b.origin, chromedp.EmulateViewport(1440, 900), motion("no-preference"))
	tb.until("offers people", `document.querySelectorAll(".personas button").length >= 2`)
	tb.capture("dev-who")
	eval[bool](tb, `(new MutationObserver(() => { // a toast lasts only 7 s
		window.bobCame ||= [...document.querySelectorAll(".toast.in")].some((e) => /^BBob is nearby[12]\d0 m, on /.test(e.textContent));
	}).observe(document.body, { childList: true, characterData: true, subtree: true }), true)`)
	began := time.Now()
	tb.run(chromedp.Click(chromedp.CSS(".personas li:first-child button")))
	tb.is("Alice")
	tb.until("shows friends", `document.querySelectorAll("#near .row").length >= 3`)
	t.Logf("friends are shown after %v", time.Since(began))
	// Who moves is drawn anew at each frame.
	tb.until("sees them move", `(async () => {
		const drawn = [...document.querySelectorAll(".leaflet-overlay-pane canvas")].at(-1);
		let before = "";
		for (let i = 0; i < 4; i++) {
			await new Promise(requestAnimationFrame);
			const now = drawn.toDataURL();
			if (now === before) return false;
			before = now;
		}
		return true;
	})()`)
	t.Logf("somebody moves after %v", time.Since(began))
	tb.run(scheme("light")) // and reduced motion again
	tb.until("sees Bob come", `window.bobCame`)
	t.Logf("Bob has come near after %v", time.Since(began))
	tb.until("shows it", `new Promise((done) => setTimeout(() => done(true), 500))`)
	tb.capture("map") // the picture of README.md
	require.Contains(t, eval[string](tb, `document.querySelector(".leaflet-control-attribution").textContent`), "© OpenStreetMap contributors")
	tb.click("#tab-discover")
	tb.submit("#strangers-name", "Heron")
	tb.has("#strangers-own", "Heron")
	tb.click("#tab-people")
	tb.ask("linus")
	tb.shows("linus")
	tb.until("is asked by Mina", `document.querySelector('.request[data-user="mina"]')`)
	tb.capture("dev")
	tb.button("Accept")
	tb.shows("mina")
	for _, want := range [][2]string{{"rooms", "Luis"}, {"places", "Café"}, {"people", "Mina"}} {
		tb.click("#tab-" + want[0])
		tb.has("#tab-panel", want[1])
		tb.capture("dev-" + want[0])
	}

	tb.click("#tab-discover")
	tb.talkTo(".greeting", "Curious Magpie")
	tb.submit("#reply", "Where are you?")
	tb.has(".messages", "I am at the café")
	tb.capture("dev-discover")
	tb.click("#tab-people")

	// The button opens the second person in a tab of its own; the two see each other. Bob of
	// the story is not there while somebody else is Bob. A link with his token asks no question.
	require.Equal(t, "./#user=bob", eval[string](tb, `document.querySelector(".try a").getAttribute("href")`))
	second := b.open(b.origin + eval[string](tb, `fetch("/dev/personas.json").then((r) => r.json()).then((all) => "/#user=bob&token=" + all.find((p) => p.user === "bob").token)`))
	second.is("Bob")
	second.shows("alice")
	second.run(chromedp.Focus(chromedp.CSS("#my-pin")))
	second.press(kb.ArrowDown, 1, chromedp.KeyModifiers(kb.ModifierShift))
	require.Eventually(t, func() bool {
		return eval[string](tb, fmt.Sprintf(distance, "bob")) == eval[string](second, fmt.Sprintf(distance, "alice"))
	}, patience, poll, "they agree how far they are")
}
