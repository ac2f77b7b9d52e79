package scenarios

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"
)

// createLink returns the message that ends a new follow link, and the link's secret.
func (r *run) createLink() (end message, secret string) {
	var link struct {
		ID  string `json:"id"`
		URL string `json:"url"`
	}
	require.NoError(r.t, json.Unmarshal([]byte(r.request(r.issue(r.user, 0, time.Hour), http.MethodPost, "/v1/me/links", "{}")), &link))
	_, secret, _ = strings.Cut(link.URL, "#invite=")
	return message{"type": "link", "op": "end", "link": link.ID}, secret
}

func (r *run) hasLinks() bool {
	return strings.Contains(r.request(r.issue(r.user, 0, time.Hour), http.MethodGet, "/v1/me/links", ""), `"id"`)
}

// watch connects a viewer, and returns a function that waits for the end of the link and returns all that the viewer got.
func (r *run) watch(secret string) (frames func() string) {
	ctx, cancel := context.WithTimeout(r.t.Context(), patience)
	r.t.Cleanup(cancel)
	for ; ; <-time.After(time.Second) { // a busy node may refuse the viewer
		ws, _, err := websocket.Dial(ctx, r.url+"/v1/ws", nil)
		require.NoError(r.t, err)
		r.t.Cleanup(func() { _ = ws.CloseNow() })
		require.NoError(r.t, wsjson.Write(ctx, ws, message{"type": "connect", "invite": secret, "ping_s": 300}))
		_, hello, _ := ws.Read(ctx)
		if bytes.Contains(hello, []byte(`"connected"`)) {
			return func() string { return readUntilClosed(ctx, ws) }
		}
	}
}

func readUntilClosed(ctx context.Context, ws *websocket.Conn) string {
	var all strings.Builder
	for {
		_, frame, err := ws.Read(ctx)
		if err != nil {
			return all.String()
		}
		all.Write(frame)
	}
}

// withUnknownType makes the node answer a link message as one of release 0.12 does.
func withUnknownType(text []byte) []byte {
	return bytes.ReplaceAll(text, []byte(`"type":"link"`), []byte(`"type":"knil"`))
}

// behindLastRelease returns the run with a node that lacks the message link, and whose first DELETE gets a proxy's 502.
func (r *run) behindLastRelease(sockets bool) *run {
	var failed atomic.Bool
	node := &httputil.ReverseProxy{
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host = "http", strings.TrimPrefix(r.url, "http://")
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	}
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		switch {
		case request.URL.Path == "/v1/ws" && sockets:
			r.relaySocket(w, request)
		case request.URL.Path == "/v1/ws":
			w.WriteHeader(http.StatusServiceUnavailable)
		case request.Method == http.MethodDelete && !failed.Swap(true):
			http.Error(w, "<html>", http.StatusBadGateway)
		default:
			body, _ := io.ReadAll(request.Body)
			request.Body = io.NopCloser(bytes.NewReader(withUnknownType(body)))
			node.ServeHTTP(w, request)
		}
	}))
	r.t.Cleanup(front.Close)
	behind := *r
	behind.server, behind.fast = &server{cfg: r.cfg, url: front.URL, now: r.now}, true
	return &behind
}

func (r *run) relaySocket(w http.ResponseWriter, request *http.Request) {
	ctx, cancel := context.WithCancel(r.t.Context())
	defer cancel()
	node, _, err := websocket.Dial(ctx, r.url+"/v1/ws", nil)
	if err != nil {
		w.WriteHeader(http.StatusBadGateway)
		return
	}
	defer func() { _ = node.CloseNow() }()
	offered := []string{request.Header.Get("Sec-WebSocket-Protocol")}
	client, err := websocket.Accept(w, request, &websocket.AcceptOptions{Subprotocols: offered, InsecureSkipVerify: true})
	if err != nil {
		return
	}
	defer func() { _ = client.CloseNow() }()
	relay := func(to, from *websocket.Conn) {
		defer cancel()
		for {
			kind, frame, err := from.Read(ctx)
			if err != nil {
				return
			}
			_ = to.Write(ctx, kind, withUnknownType(frame))
		}
	}
	go relay(node, client)
	relay(client, node)
}

// endsLinkBeforeSOS requires that a link ends, and that its viewer does not get the position of an SOS.
func (r *run) endsLinkBeforeSOS(start func() client) {
	end, secret := r.createLink()
	viewed, c := r.watch(secret), start()
	c(command{Call: end})
	c(command{Call: startSOS, Fixes: 1, Lat: 52.502})
	s := r.await(c, func(s state) bool { return s.Choices == 0 && r.sosSince() != 0 })
	require.Empty(r.t, s.Refused)
	require.False(r.t, r.hasLinks())
	require.NotContains(r.t, viewed(), "52.502")
}

var linkScenarios = map[string]func(*run){
	"a link that was ended in a tunnel gets no later position": func(r *run) {
		end, secret := r.createLink()
		viewed := r.watch(secret)
		c, air, friend := r.inTunnel()
		c(command{Call: end})
		require.Equal(r.t, 2, c(command{Call: startSOS, Fixes: 1, Lat: 52.502}).Choices)
		air.set(online)
		require.Empty(r.t, r.await(c, func(s state) bool { return idle(s) && friend.saw(52.502) }).Refused)
		require.False(r.t, r.hasLinks())
		require.NotContains(r.t, viewed(), "52.502")
	},
	"without a socket, a link ends before an SOS": func(r *run) {
		r.endsLinkBeforeSOS(func() client {
			c, _ := r.withoutSocket()
			return c
		})
	},
	"a link ends at a node of the last release": func(r *run) {
		r.endsLinkBeforeSOS(func() client {
			c := r.behindLastRelease(true).start(perfect)
			r.await(c, idle)
			return c
		})
	},
	"without a socket, a link ends at a node of the last release": func(r *run) {
		r.endsLinkBeforeSOS(func() client { return r.behindLastRelease(false).start(perfect) })
	},
}

// storedLinkScenarios are for the SDKs that have storage.
var storedLinkScenarios = map[string]func(*run){
	"an upload ends a link at a node of the last release": func(r *run) {
		end, secret := r.createLink()
		viewed, old := r.watch(secret), r.behindLastRelease(false)
		c, _, _ := r.inTunnel()
		c(command{Call: end, Fixes: 1, Lat: 52.502})
		r.await(c, func(state) bool {
			c(command{Upload: &upload{URL: old.url}})
			return len(r.history()) == 2
		})
		require.False(r.t, r.hasLinks())
		require.NotContains(r.t, viewed(), "52.502")
	},
}
