package scenarios

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// anyNode selects the only node, or the balancer of a cluster.
const anyNode = -1

// caller makes HTTP calls and opens sockets with one credential.
type caller struct {
	tw         *town
	url, token string
	http       http.Client
}

// holder returns a caller with this credential at a node.
func (tw *town) holder(token string, slot int) *caller {
	c := &caller{tw: tw, url: tw.url, token: token, http: *tw.http}
	if slot != anyNode {
		c.url = tw.slots[slot].PublicURL()
	}
	return c
}

func (tw *town) as(user string, slot int) *caller { return tw.holder(tw.token(user), slot) }

// admin returns a caller of a node's admin port.
func (tw *town) admin(slot int) *caller {
	return &caller{tw: tw, url: tw.slots[slot].AdminURL(), http: *tw.http}
}

func (tw *town) token(user string) string {
	token, err := tw.auth.Issue(presence.PublicID(user), 100*time.Hour, tw.now.now())
	require.NoError(tw.t, err)
	return token
}

// do makes one call. A string is sent as it is, and any other body as JSON.
func (c *caller) do(method, path string, body any) (*http.Response, string) {
	t := c.tw.t
	t.Helper()
	text, raw := body.(string)
	if !raw && body != nil {
		encoded, err := json.Marshal(body)
		require.NoError(t, err)
		text = string(encoded)
	}
	req, err := http.NewRequestWithContext(t.Context(), method, c.url+path, strings.NewReader(text))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+c.token)
	if path == "/owntracks" {
		req.SetBasicAuth("anybody", c.token)
	}
	if !raw {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := c.http.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.TeeReader(resp.Body, c.tw.said))
	require.NoError(t, err)
	return resp, string(answer)
}

// maxRepeats is how many requests to a town may need repeating. More would hide a wrong 503.
const maxRepeats = 10

// repeat makes a request until it is served, as a client does. In real time, a node answers 503 or
// in part until it has noticed that another is dead, and whenever a busy machine delays a
// database or a peer. In virtual time nothing is delayed, so the first answer counts until a
// cluster has had a fault.
func (c *caller) repeat(what string, request func() *http.Response) {
	t, counted := c.tw.t, false
	t.Helper()
	eventually(t, func() bool {
		resp := request()
		served := resp == nil || resp.StatusCode != http.StatusServiceUnavailable && resp.Header.Get("Kith-Partial") == ""
		if served || c.tw.network != nil && !c.tw.disturbed() {
			return true
		}
		if c.tw.network != nil {
			task.Pause(t.Context(), time.Second) // spares the CPU during a long fault
		} else if !counted {
			counted = true
			t.Logf("repeating %s after status %d", what, resp.StatusCode)
			require.LessOrEqual(t, int(c.tw.repeats.Add(1)), maxRepeats, "too many requests got 503 or a partial answer")
		}
		return false
	}, "%s is not served", what)
}

// expect makes a call such as "GET /v1/me", requires its status and returns its body.
func (c *caller) expect(status int, call string, body any) (answer string) {
	c.tw.t.Helper()
	method, path, _ := strings.Cut(call, " ")
	var resp *http.Response
	c.repeat(call, func() *http.Response {
		if resp, answer = c.do(method, path, body); status == http.StatusServiceUnavailable {
			return nil
		}
		return resp
	})
	require.Equal(c.tw.t, status, resp.StatusCode, "%s: %s", call, answer)
	return answer
}

// ok makes a call that must succeed.
func (c *caller) ok(method, path string, body any) string {
	c.tw.t.Helper()
	status, answer := c.served(method, path, body)
	require.Less(c.tw.t, status, 300, "%s %s: %s", method, path, answer)
	return answer
}

// served makes a call, and repeats it as far as repeat allows.
func (c *caller) served(method, path string, body any) (status int, answer string) {
	c.tw.t.Helper()
	var resp *http.Response
	c.repeat(method+" "+path, func() *http.Response {
		resp, answer = c.do(method, path, body)
		return resp
	})
	return resp.StatusCode, answer
}

// delayed sends the header of a POST, and returns once the node has admitted it and waits for the body.
func (c *caller) delayed(path, body string) (finish func() (status int)) {
	return c.delayedCall("POST "+path, body)
}

// delayedCall is delayed for a call such as "PUT /v1/me".
func (c *caller) delayedCall(call, body string) (finish func() (status int)) {
	t := c.tw.t
	conn, err := c.tw.dial(t.Context(), "tcp", strings.TrimPrefix(c.url, "http://"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	responses := bufio.NewReader(conn)
	send := func(text string) int {
		_, _ = io.WriteString(conn, text)
		resp, err := http.ReadResponse(responses, nil)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		return resp.StatusCode
	}
	require.Equal(t, 100, send(fmt.Sprintf("%s HTTP/1.1\r\nHost: kith\r\nExpect: 100-continue\r\nContent-Length: %d\r\nAuthorization: Bearer %s\r\n\r\n", call, len(body), c.token)))
	return func() int { return send(body) }
}

// latNorth is the latitude so many metres north of the tests' origin in Berlin.
func latNorth(metres float64) float64 { return 52.5 + metres/111_195 }

// at reports a position, in metres north of the origin.
func (c *caller) at(metres float64) {
	c.tw.t.Helper()
	c.ok(http.MethodPost, "/v1/fixes", msg{"fixes": []msg{{"seq": 1, "lat": latNorth(metres), "lng": 13.4}}})
}

// near returns the friends in the caller's view.
func (c *caller) near() map[string]kith.Friend {
	c.tw.t.Helper()
	all := map[string]kith.Friend{}
	for _, f := range decodeAs[struct{ Near []kith.Friend }](c.tw.t, c.ok(http.MethodGet, "/v1/nearby", nil)).Near {
		all[f.User] = f
	}
	return all
}

// sees waits until exactly these friends are near, about so many metres away.
func (c *caller) sees(want map[string]float64) {
	c.tw.t.Helper()
	eventually(c.tw.t, func() bool {
		return maps.EqualFunc(want, c.near(), func(metres float64, f kith.Friend) bool { return math.Abs(f.DistanceM-metres) <= 2 })
	}, "%v", want)
}

func (tw *town) call(method, path, token string, body any) (status int, answer string) {
	tw.t.Helper()
	resp, answer := tw.holder(token, anyNode).do(method, path, body)
	return resp.StatusCode, answer
}

func (tw *town) operator(method, path string, body any) (status int, answer string) {
	return tw.call(method, path, nodetest.Key, body)
}

// ask makes a call that must succeed, as a user.
func (tw *town) ask(user, method, path string, body any) string {
	tw.t.Helper()
	return tw.as(user, anyNode).ok(method, path, body)
}

func decodeAs[T any](t require.TestingT, text string) (v T) {
	require.NoError(t, json.Unmarshal([]byte(text), &v), text)
	return v
}
