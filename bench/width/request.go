package main

import (
	"encoding/json/v2"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/presence"
)

// user is a request with a user's token. route is a method and a path, and body is JSON.
func user(route string, body ...string) step {
	return request(route, body, func(c *call, s step) (address, credential string) {
		name := s.user(c)
		check(c.limiter(name).Wait(c.ctx))
		return c.kith.Public, c.token(name)
	})
}

// backend is a request with the API key.
func backend(route string, body ...string) step { return holder(apiKey, route, body...) }

// holder is a request with any credential, or with none.
func holder(credential, route string, body ...string) step {
	return request(route, body, func(c *call, _ step) (string, string) { return c.kith.Public, c.expand(credential) })
}

// admin is a request to the admin port.
func admin(route string) step {
	s := request(route, nil, func(c *call, _ step) (string, string) { return c.admin, "" })
	s.operation = "admin " + s.operation
	return s
}

func request(route string, body []string, target func(*call, step) (address, credential string)) step {
	operation, _, _ := strings.Cut(route, "?")
	method, path, _ := strings.Cut(route, " ")
	return step{operation: operation, repeatable: method == http.MethodGet, do: func(c *call, s step) string {
		var all strings.Builder
		for cursor := ""; ; {
			address, credential := target(c, s)
			at, content := withCursor(c.expand(path), c.expand(strings.Join(body, "")), cursor)
			page := c.fetch(method, "http://"+address+at, credential, content)
			all.WriteString(page)
			if s.cursor == "" {
				return all.String()
			}
			var fields map[string]any
			check(json.Unmarshal([]byte(page), &fields))
			if cursor, _ = fields[s.cursor].(string); cursor == "" {
				return all.String()
			}
		}
	}}
}

// withCursor adds a cursor to the body, or to the query if there is no body.
func withCursor(path, body, cursor string) (string, string) {
	switch {
	case cursor == "":
		return path, body
	case body != "":
		return path, `{"cursor":` + string(must(json.Marshal(cursor))) + "," + body[1:]
	case strings.Contains(path, "?"):
		return path + "&cursor=" + url.QueryEscape(cursor), body
	}
	return path + "?cursor=" + url.QueryEscape(cursor), body
}

func (c *call) fetch(method, address, credential, body string) string {
	req := must(http.NewRequestWithContext(c.ctx, method, address, strings.NewReader(body)))
	if credential != "" {
		req.Header.Set("Authorization", "Bearer "+credential)
	}
	if strings.HasPrefix(body, "{") {
		req.Header.Set("Content-Type", "application/json")
	} else if body != "" {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	resp := must(c.client.Do(req))
	defer resp.Body.Close()
	answer := string(must(io.ReadAll(resp.Body)))
	c.received.Add(int64(len(answer)))
	require(resp.StatusCode < http.StatusMultipleChoices, "%s %.40s: %d %s", method, req.URL.Path, resp.StatusCode, excerpt(answer))
	return answer
}

func (w *world) token(user string) string {
	return must(edge.IssueWithPools(w.auth, presence.PublicID(user), time.Hour, time.Now(), []string{pool}))
}

// limiter keeps a user's requests just within the node's rate limit.
func (w *world) limiter(user string) *rate.Limiter {
	if w.limiters[user] == nil {
		w.limiters[user] = rate.NewLimiter(9.5, 35)
	}
	return w.limiters[user]
}

// kith is a command with the node's configuration. Its output counts as bytes sent.
func kith(name string, args ...string) step {
	return step{operation: "kith " + name, do: func(c *call, _ step) string {
		words := strings.Fields(c.expand(name + " " + strings.Join(args, " ")))
		out, err := c.kith.Command(c.ctx, words...).CombinedOutput()
		c.received.Add(int64(len(out)))
		check(c.ctx.Err())
		require(err == nil, "kith %s: %v: %s", name, err, excerpt(string(out[max(0, len(out)-400):])))
		return string(out)
	}}
}
