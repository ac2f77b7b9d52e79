package web

import (
	"bufio"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// gap notes whether a friend is ever not in the list, from now on.
const gap = `(() => {
	window.gaps = 0;
	const look = () => { if (!document.querySelector('.row[data-user=%q][data-is="near"]')) window.gaps++; };
	new MutationObserver(look).observe(document.querySelector("#tab-panel"), { childList: true, subtree: true, attributes: true });
	return true;
})()`

const (
	atNode   = `document.querySelector("#node").dataset.node`
	distance = `document.querySelector('.row[data-user=%q] .far b').textContent`
)

// seesMoves has a person move by the keyboard until a friend sees it within a second.
// A busy machine may need a few tries.
func (tb *tab) seesMoves(friend *tab, name string) {
	tb.t.Helper()
	where := fmt.Sprintf(distance, name)
	// Equal moves of both would cancel out, and the distance could look unchanged.
	key := map[string]string{"alice": kb.ArrowUp, "bob": kb.ArrowRight}[name]
	var took time.Duration
	for range 10 {
		before := eval[string](tb, where)
		friend.run(chromedp.Focus(chromedp.CSS("#my-pin")), chromedp.KeyEvent(key, chromedp.KeyModifiers(kb.ModifierShift)))
		if took = tb.until("sees "+name+" move", where+" !== "+quote(before)); took < time.Second {
			return
		}
	}
	tb.t.Fatalf("the move of %s was seen after %v", name, took)
}

// TestSoakOnly_Nodes_OneOfThreeDies: nobody's friends see anything of it.
func TestSoakOnly_Nodes_OneOfThreeDies(t *testing.T) {
	b := openBrowser(t, dev(t, "--nodes", "3", "--people", "20", "--auth.hs256_secret", secret, "--set", "auth.api_keys="+apiKey))
	be := func(user string, actions ...step) *tab {
		tb := b.open(b.origin+"/#user="+user, actions...)
		tb.until("is connected", connected)
		return tb
	}
	alice, bob := be("alice"), be("bob")
	first := eval[string](alice, atNode)
	alice.shows("bob")
	bob.shows("alice")
	alice.seesMoves(bob, "bob")
	bob.seesMoves(alice, "alice")

	oracle := judge(t, b.origin)
	eval[bool](bob, fmt.Sprintf(gap, "alice"))
	bob.seesMoves(alice, "alice") // meanwhile the people connect
	b.whileDown(func() {
		alice.run(chromedp.Focus(chromedp.CSS("#kill")), chromedp.KeyEvent(kb.Enter))
		alice.until("comes back elsewhere", atNode+` !== "" && `+atNode+" !== "+quote(first))
		bob.until("is at a live node", atNode+` !== "" && `+atNode+" !== "+quote(first)) // he may have shared hers
	})
	alice.shows("bob")
	bob.seesMoves(alice, "alice")
	for _, look := range []struct {
		name, scheme  string
		width, height int64
	}{{"phone-dark", "dark", 390, 844}, {"light", "light", 1280, 800}} {
		alice.run(chromedp.EmulateViewport(look.width, look.height), scheme(look.scheme))
		alice.until("has come to rest", `new Promise((done) => setTimeout(() => done(true), 1000))`)
		alice.fits(look.name)
		alice.capture("nodes-" + look.name)
	}
	require.NoError(t, <-oracle, "what the simulated people are shown")
	require.Zero(t, eval[int](bob, "window.gaps"), "alice was not seen for a moment")
	alice.until("sees the node return", `document.querySelector(".nodes .sub").textContent.includes("3")`)
}

// judge begins to simulate people at an address, and to check whom they are shown. What
// is wrong for 30 s makes the error.
func judge(t *testing.T, url string) <-chan error {
	bin := kith(t)
	cmd := exec.Command(bin, "sim", "--url", strings.Replace(url, "http", "ws", 1)+"/v1/ws", "--users", "30", "--city", "Berlin",
		"--interval", "1s", "--for", "15s", "--tolerance", "30s", "--secret", secret, "--api-key", apiKey)
	cmd.Env = environment()
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = cmd.Stdout
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	began, over := make(chan bool, 1), make(chan error, 1)
	go func() {
		defer close(began)
		var said strings.Builder
		for in := bufio.NewScanner(out); in.Scan(); {
			said.WriteString(in.Text() + "\n")
			if strings.HasPrefix(in.Text(), "people ") {
				began <- true
			}
		}
		err := cmd.Wait()
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, said.String())
		}
		over <- err
	}()
	require.True(t, <-began, "kith sim has ended")
	return over
}
