package kith

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"
)

// Link is a follow link: anybody with its URL sees the user's name and latest position.
type Link struct {
	ID       string `json:"id"`
	URL      string `json:"url"` // only from CreateLink
	Name     string `json:"name"`
	Until    int64  `json:"until"`    // Unix milliseconds
	Watching int    `json:"watching"` // the number of viewers
}

// CreateLink creates a follow link. A lifetime of 0 means an hour, and the limit is seven days.
// Viewers never see the name.
func (c *Client) CreateLink(ctx context.Context, name string, lifetime time.Duration) (Link, error) {
	body := struct {
		Name string  `json:"name,omitempty"`
		ForS float64 `json:"for_s,omitempty"`
	}{name, lifetime.Seconds()}
	link := Link{Name: name}
	if err := c.call(ctx, http.MethodPost, body, &link, "links"); err != nil {
		return Link{}, err
	}
	return link, nil
}

// Links returns the user's active follow links, oldest first.
func (c *Client) Links(ctx context.Context) ([]Link, error) {
	var all struct {
		Links []Link `json:"links"`
	}
	err := c.call(ctx, http.MethodGet, nil, &all, "links")
	return all.Links, err
}

// EndLink ends a follow link, which is a protective [Choice]. Without a socket it also tries HTTP
// at once, so it needs no Run. If the link has ended already, the error has the code not_found.
func (c *Client) EndLink(ctx context.Context, id string) error {
	waits := c.do(ctx, map[string]any{"type": "link", "op": "end", "link": id})
	if !errors.Is(waits, ErrNotConnected) || c.opt.Token == nil {
		return waits
	}
	refusal, err := c.postLinkEnding(ctx, id)
	if rejected, ok := errors.AsType[*ServerError](err); ok && rejected.Code == "unauthorized" {
		refusal, err = c.postLinkEnding(context.WithValue(ctx, refusedKey{}, true), id)
	}
	switch {
	case err != nil:
		return errors.Join(waits, err)
	case refusal != nil:
		return refusal
	}
	return nil
}

// postLinkEnding is exchangeChoice for the waiting end of a link, and settles it. It may overtake
// earlier choices, because none of them depends on a link.
func (c *Client) postLinkEnding(ctx context.Context, id string) (refusal *ServerError, err error) {
	defer c.notify()
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.IndexFunc(c.outbox.waiting, func(ch *choice) bool { return ch.message["link"] == id })
	if i < 0 { // it has been answered meanwhile, and OnChoice has the outcome
		return nil, ErrNotConnected
	}
	ch := c.outbox.waiting[i]
	var token string
	c.unlocked(func() { token, err = c.fetchToken(ctx) })
	if err != nil {
		return nil, err
	}
	refusal, err = c.exchangeChoice(ctx, token, ch)
	i = slices.Index(c.outbox.waiting, ch)
	switch {
	case err != nil || i < 0:
	case refusal != nil:
		c.remove(i, "refused", answer{err: refusal})
	default:
		c.remove(i, "confirmed", answer{})
	}
	return refusal, err
}

// linkRouteTimeout ends before the answerTimeout of the same choice, which would drop the socket.
const linkRouteTimeout = answerTimeout / 2

// needsLinkRoute reports whether a node of release 0.12, which lacks the message link, has refused a
// choice. The link would stay active, so the route that all releases have must end it.
func (c *Client) needsLinkRoute(ch *choice, refusal *ServerError) bool {
	return ch.message["type"] == "link" && refusal.Code == "unknown_type" && c.opt.Guest == nil
}

// startLinkRoute takes the route's answer for that of the socket. The caller holds c.mu.
func (c *Client) startLinkRoute(ch *choice) {
	ctx, token, sent := c.fallback.life, c.token, c.outbox.id
	c.fallback.running.Go(func() {
		defer c.notify()
		c.mu.Lock()
		defer c.mu.Unlock()
		refusal, err := c.deleteLink(ctx, token, ch)
		switch {
		case c.outbox.id != sent: // the connection has ended
		case err != nil:
			c.choiceAnswered(answer{err: &ServerError{Code: "unavailable", Message: "The link could not be ended yet.", Temporary: true}})
		case refusal != nil:
			c.choiceAnswered(answer{err: refusal})
		default:
			c.choiceAnswered(answer{})
		}
	})
}

// deleteLink is exchangeChoice by the link's own route. The caller holds c.mu.
func (c *Client) deleteLink(ctx context.Context, token string, ch *choice) (refusal *ServerError, err error) {
	ctx, cancel := context.WithTimeout(ctx, linkRouteTimeout)
	defer cancel()
	id, _ := ch.message["link"].(string)
	c.unlocked(func() { err = c.request(ctx, token, http.MethodDelete, "me/links/"+escape(id), nil, nil) })
	// Any other error may be a proxy's, and leaves the link active.
	if gone, ok := errors.AsType[*ServerError](err); ok && gone.Code == "not_found" {
		return gone, nil
	}
	return nil, err
}
