package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

const (
	firstClient = "../../../docs/first-client.md"
	eventApp    = "../../../docs/event-app.md"
)

// withScripts opens a terminal beside the scripts of the first client. They must equal those
// in examples, where they are linted.
func withScripts(t *testing.T) *terminal {
	servers.Need(t, "curl", "node", "openssl")
	term := openTerminal(t, "KITH_PRESENCE_OFFLINE_GRACE=0s")
	scripts := codeBlocks(t, firstClient, "js")
	require.Len(t, scripts, 2)
	for i, name := range []string{"token.mjs", "friends.mjs"} {
		linted, err := os.ReadFile(filepath.Join(examples, name))
		require.NoError(t, err)
		require.Equal(t, string(linted), scripts[i])
		require.NoError(t, os.WriteFile(filepath.Join(term.dir, name), linted, 0o600))
	}
	return term
}

func (term *terminal) awaitFile(name, text string) {
	term.t.Helper()
	term.until(text+" in "+name, func() bool {
		written, _ := os.ReadFile(filepath.Join(term.dir, name))
		return strings.Contains(string(written), text)
	})
}

func (term *terminal) awaitOutput(documented string) {
	term.t.Helper()
	term.until(documented, func() bool { return shows(term.t, term.out.String(), documented) })
}

func TestManual_FirstClient(t *testing.T) {
	t.Parallel()
	term := withScripts(t)
	commands, outputs := shellBlocks(t, firstClient), codeBlocks(t, firstClient, "text")
	require.Len(t, commands, 5)
	require.Len(t, outputs, 2)

	term.run(commands[0])
	term.await(`"serving"`)
	term.run(commands[1])
	term.run(commands[1]) // the page says that the calls can be repeated
	term.run(commands[2])
	term.awaitFile("bob.log", `"type":"ack"`)
	term.run(commands[3])
	term.awaitOutput(outputs[0])
	term.await(`"full":true`)
	require.False(t, shows(t, term.out.String(), outputs[1]))
	term.run(commands[4])
	term.awaitOutput(outputs[1])
	term.run("kill $(jobs -p); wait")
}

// The browser tests continue with the attendees and the reports.
func TestManual_EventAppWithoutABackend(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	term := openTerminal(t)
	commands := shellBlocks(t, eventApp)
	term.run("export KITH_NODE_LISTEN=127.0.0.1:8080") // the terminal replaces the port
	term.run(commands[0])
	term.await(`"serving"`)
	require.Contains(t, term.run(commands[1]), "Invited 3 users")
	require.Contains(t, term.run("cat links.csv"), "t1043,Max,https://kith.example.com/#")
	require.Contains(t, term.run("kith reports"), "no open reports")
	term.run("kill $(jobs -p); wait")
}

func TestManual_EventApp(t *testing.T) {
	t.Parallel()
	term := withScripts(t)
	commands, outputs := shellBlocks(t, eventApp)[2:], codeBlocks(t, eventApp, "text")
	require.Len(t, commands, 9)
	require.Len(t, outputs, 3)
	list := func(what string, done func(printed string) bool) {
		t.Helper()
		term.until(what, func() bool {
			wait(500 * time.Millisecond) // within the rate limit
			return done(term.run(commands[4]))
		})
	}
	both := func(printed string) bool {
		return shows(t, printed, outputs[0]) && strings.Contains(printed, `"name":"Max"`)
	}

	term.run(commands[0])
	term.await(`"serving"`)
	term.run(commands[1])
	require.Equal(t, 2, strings.Count(term.run(commands[2]), `"accepted":1`))
	term.awaitFile("lee.log", `"type":"ack"`)
	require.Contains(t, term.run(`api "$(node token.mjs u4)" PUT /v1/me/strangers '{"pool":"devconf"}'`), `"status":403`)
	require.Equal(t, 3, strings.Count(term.run(commands[3]), `"until"`))
	list("Lee and Max", both)
	term.awaitFile("lee.log", `"name":"Max"`)

	term.run(commands[5])
	term.until("Lee to be offline", func() bool {
		return !strings.Contains(term.run(`api "$KITH_AUTH_API_KEYS" POST /v1/presence '{"users":["u2"]}'`), `"live"`)
	})
	wait(4 * 2 * time.Second) // without linger, Lee would be unlisted after three ticks
	list("Lee, who lingers", both)

	require.True(t, shows(t, term.run(commands[6]), outputs[1]))
	term.run(commands[7])
	term.awaitOutput(outputs[2])
	term.run(commands[8])
	require.Contains(t, term.run(`api "$MAX" GET /v1/strangers`), `"status":403`)
	list("an empty list", func(printed string) bool { return shows(t, printed, `{"near":[],"status":"ok"}`) })
	term.run("kill $(jobs -p); wait")
}
