package kith

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"time"
)

// Greeting is the user's side of a conversation with a stranger. A greeting that the other person
// has declined or blocked looks like one that nobody answers.
type Greeting struct {
	ID       string            `json:"id"`   // also accepted by BlockStranger and ReportStranger
	Sent     bool              `json:"sent"` // the user began it
	Name     string            `json:"name"` // the other person's alias at the time; "" = none
	Card     StrangerCard      `json:"card,omitempty"`
	State    string            `json:"state"`    // open, accepted
	User     string            `json:"user"`     // the friend, once it is accepted
	Messages []GreetingMessage `json:"messages"` // oldest first

	// OptInUntil is the end of the opt-in in which the user sent or received it, in Unix milliseconds; 0 = it is over.
	OptInUntil int64 `json:"opt_in_until,omitempty"`
}

// GreetingMessage is one message of a Greeting.
type GreetingMessage struct {
	Mine bool   `json:"mine"`
	Text string `json:"text"` // may be empty in the first message
	TS   int64  `json:"ts"`   // unix milliseconds
}

// Greetings is a page of the user's greetings, with the server's rules for them.
type Greetings struct {
	Greetings  []Greeting `json:"greetings"`   // newest first; a reply does not change the order
	Next       string     `json:"next"`        // the cursor of the next page; "" = none
	MatchShare string     `json:"match_share"` // lasting, or opt_in: a match's share ends with its user's opt-in
	Replies    bool       `json:"replies"`     // whether ReplyToGreeting is allowed
}

// ListGreetings reads the first page (cursor ""), or the page that an earlier Next names.
// Read it again after each connect, and when Me.Greetings reports a change.
func (c *Client) ListGreetings(ctx context.Context, cursor string) (page Greetings, err error) {
	err = c.callAt(ctx, http.MethodGet, "me/greetings?cursor="+url.QueryEscape(cursor), nil, &page)
	return page, err
}

// replyPauses precede the second and the third attempt of a reply.
var replyPauses = [...]time.Duration{time.Second, 3 * time.Second}

// ReplyToGreeting adds a message of up to 280 characters. It makes no friendship. The sender of a
// greeting can write again only after an answer (code conflict).
//
// The server stores a message once for each key; "" = a random one. After a server error or a lost
// response, the call is repeated twice. Pass your own key if the program repeats a failed call.
func (c *Client) ReplyToGreeting(ctx context.Context, id, text, key string) error {
	if key == "" {
		key = rand.Text()
	}
	send := func() error {
		return c.callInOrder(ctx, http.MethodPost, "me/greetings/"+escape(id)+"/reply", map[string]string{"text": text, "key": key}, nil)
	}
	for _, pause := range replyPauses {
		err := send()
		if !isWorthRepeating(err) {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		}
	}
	return send()
}

// isWorthRepeating reports whether an HTTP call failed in the server or on the network.
func isWorthRepeating(err error) bool {
	if refusal, ok := errors.AsType[*ServerError](err); ok {
		return refusal.Temporary
	}
	_, lost := errors.AsType[*url.Error](err)
	return lost
}

// AcceptGreeting accepts a received greeting, which makes the two friends who share at most an area.
// The error has the code conflict if the greeting can no longer be accepted.
func (c *Client) AcceptGreeting(ctx context.Context, id string) error {
	return c.GreetStrangerWith(ctx, id, "")
}

// CloseGreeting takes a greeting off the user's list. Unless it was accepted, that withdraws or declines it.
func (c *Client) CloseGreeting(ctx context.Context, id string) error {
	return c.call(ctx, http.MethodDelete, nil, nil, "greetings", id)
}

// Pools returns the pools that the user may join, from the token or from an invite.
func (c *Client) Pools(ctx context.Context) ([]string, error) {
	var me struct {
		Pools []string `json:"pools"`
	}
	err := c.call(ctx, http.MethodGet, nil, &me)
	return me.Pools, err
}
