package httpapi

import (
	"io"
	"net/http"
	"strings"

	"github.com/kith-nearby/kith/docs"
)

// docsIndex has relative links, so that it works behind a path prefix.
const docsIndex = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Kith API</title>
<link rel="icon" href="data:,">
<style>body { font: 1rem/1.5 system-ui, sans-serif; max-width: 40rem; margin: 2rem auto; padding: 0 1rem; }</style>
<main>
<h1>Kith API</h1>
<h2>HTTP</h2>
<p><a href="./docs/openapi.json">openapi.json</a> describes reports, history, users, friendships and rooms.
Send a user token or an API key as <code>Authorization: Bearer …</code>.</p>
<h2>WebSocket</h2>
<p><a href="./docs/asyncapi.yaml">asyncapi.yaml</a> describes the messages of <code>/v1/ws</code>.
The first message is <code>{"type": "connect", "token": "…"}</code>.</p>
<h2>Credentials</h2>
<p><code>kith token USER</code> prints a user token. API keys are set in <code>auth.api_keys</code>.
<code>kith dev --tokens</code> prints both.</p>
</main>
</html>
`

// registerDocs serves the index of the API's descriptions, and that of the WebSocket.
func registerDocs(mux *http.ServeMux) {
	serve := func(pattern, kind, body string) {
		mux.HandleFunc("GET "+pattern, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", kind+"; charset=utf-8")
			w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'")
			_, _ = io.WriteString(w, body)
		})
	}
	serve("/docs", "text/html", docsIndex)
	serve("/docs/{$}", "text/html", strings.ReplaceAll(docsIndex, "./docs/", "./"))
	serve("/docs/asyncapi.yaml", "application/yaml", docs.AsyncAPI)
}

func isDocs(path string) bool { return path == "/docs" || strings.HasPrefix(path, "/docs/") }
