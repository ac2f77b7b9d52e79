package kith

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Stranger is somebody nearby who is not a friend. Their position is known only to a cell.
type Stranger struct {
	ID     string       `json:"id"`     // for this user alone; it changes about daily, and is accepted for 48 hours
	Name   string       `json:"name"`   // the alias; "" = none
	Bucket string       `json:"bucket"` // km: <1, 1-2, 2-5, 5-8; with cells of 4,000 m <5, 5-8
	Seen   string       `json:"seen"`   // 10m, 1h, today
	Card   StrangerCard `json:"card,omitempty"`
}

// StrangerCard is the text of a JSON object of up to 512 bytes; "" = none. Its owner wrote it, so do not trust it.
type StrangerCard string

// MarshalJSON returns the object itself.
func (c StrangerCard) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(c, "{}")), nil }

// UnmarshalJSON keeps the text of the object.
func (c *StrangerCard) UnmarshalJSON(text []byte) error {
	*c = StrangerCard(text)
	return nil
}

// Listing is how a user appears to strangers.
type Listing struct {
	Name   string       `json:"name"` // the alias; "" = none
	Card   StrangerCard `json:"card"`
	Linger bool         `json:"linger"` // the user stays listed at their last cell while offline
	Pool   string       `json:"pool"`   // only its members see each other; Pools must list it; "" = none

	// Public makes MeetStrangersAs list a member of pools in public. It counts only if Pool is empty.
	Public bool `json:"-"`
}

// Strangers is a change of who is shown of them, or a page of the list.
type Strangers struct {
	V         uint64     `json:"v"`
	Full      bool       `json:"full"`
	Near      []Stranger `json:"near"`
	Gone      []string   `json:"gone"`
	MinPeople int        `json:"min_people"` // a cell with fewer people shows nobody
	Next      int64      `json:"next"`       // unix milliseconds of the next change; 0 = the user does not meet strangers
	Until     int64      `json:"until"`      // unix milliseconds when it ends by itself
	Status    string     `json:"status"`     // ok, or why the user sees nobody: off, no_fix, rough, hidden, limit, lingering, unavailable
	Cause     string     `json:"cause"`      // of unavailable: database, timeout, settings; of no_fix: unconfirmed, which asks for another fix after 5 s
	CellM     float64    `json:"cell_m"`     // the side of a cell, in metres; 0 = 1000
	More      string     `json:"more"`       // only from ListStrangers: the cursor of the next page
	Listing              // the user's own
}

// StrangerBlock is a block of a stranger.
type StrangerBlock struct {
	ID      string `json:"id"`      // of the block, not of the person
	Name    string `json:"name"`    // the alias at the time of the block
	Created int64  `json:"created"` // unix milliseconds
}

// MeetStrangers lets strangers near this user see the user, and shows them to the user,
// for a time (0 = an hour). It goes on over reconnects. Strangers call the user by the
// name; "" = by none. The user stays in their last pool, until a day after that opt-in.
// A member of pools who would become public is refused with the code forbidden.
func (c *Client) MeetStrangers(ctx context.Context, length time.Duration, name string) error {
	frame := map[string]any{"type": "strangers", "on": true, "name": name}
	if length != 0 {
		frame["for_s"] = length.Seconds()
	}
	c.leftStrangers.Store(false)
	return c.do(ctx, frame)
}

// MeetStrangersAs is like MeetStrangers, and replaces the user's alias, card and lingering.
// The pool changes only with Pool or Public. It uses HTTP. It follows the waiting choices, and
// needs a connection only for those.
func (c *Client) MeetStrangersAs(ctx context.Context, length time.Duration, as Listing) error {
	c.leftStrangers.Store(false)
	pool := &as.Pool
	if as.Pool == "" && !as.Public {
		pool = nil
	}
	err := c.callInOrder(ctx, http.MethodPut, "me/strangers", struct {
		ForS float64 `json:"for_s,omitempty"`
		Pool *string `json:"pool,omitempty"` // hides that of Listing
		Listing
	}{length.Seconds(), pool, as}, nil)
	if c.leftStrangers.Load() { // the opt-out may have overtaken the request
		_ = c.LeaveStrangers(ctx) // the outbox keeps it, and reports the outcome
	}
	return err
}

// LeaveStrangers ends what MeetStrangers began, on all devices of the user.
func (c *Client) LeaveStrangers(ctx context.Context) error {
	c.leftStrangers.Store(true)
	return c.do(ctx, map[string]any{"type": "strangers", "on": false})
}

// LeaveStrangersAndMatches is LeaveStrangers, and also sets the share with every match to none.
func (c *Client) LeaveStrangersAndMatches(ctx context.Context) error {
	c.leftStrangers.Store(true)
	return c.do(ctx, map[string]any{"type": "strangers", "on": false, "end_matches": true})
}

// GreetStranger asks a stranger to be friends. They get this user's id only if they accept,
// which comes as a Notice.
func (c *Client) GreetStranger(ctx context.Context, id string) error {
	return c.do(ctx, map[string]any{"type": "friend", "op": "request", "stranger": id})
}

// GreetStrangerWith is like GreetStranger, with a text of up to 280 characters. Success does not mean that it was delivered.
func (c *Client) GreetStrangerWith(ctx context.Context, id, text string) error {
	return c.callInOrder(ctx, http.MethodPost, "strangers/"+escape(id)+"/greet", map[string]string{"text": text}, nil)
}

// BlockStranger hides a stranger and this user from each other. It also takes the ID of a Greeting,
// or the User of a Notice. It is a protective [Choice].
func (c *Client) BlockStranger(ctx context.Context, id string) error {
	return c.do(ctx, map[string]any{"type": "friend", "op": "block", "stranger": id})
}

// ReportStranger blocks like BlockStranger, and reports the person to the operator. It also takes
// the user id of a friend. A failed call is not repeated.
func (c *Client) ReportStranger(ctx context.Context, id, reason string) error {
	return c.callInOrder(ctx, http.MethodPost, "strangers/"+escape(id)+"/report", map[string]string{"reason": reason}, nil)
}

// StrangerBlocks lists the blocks of BlockStranger and ReportStranger.
func (c *Client) StrangerBlocks(ctx context.Context) ([]StrangerBlock, error) {
	var all struct {
		Blocks []StrangerBlock `json:"blocks"`
	}
	err := c.callInOrder(ctx, http.MethodGet, "me/strangers/blocks", nil, &all)
	return all.Blocks, err
}

// UnblockStranger lifts a block by its ID in StrangerBlocks, at most five a day.
func (c *Client) UnblockStranger(ctx context.Context, block string) error {
	return c.callInOrder(ctx, http.MethodDelete, "me/strangers/blocks/"+escape(block), nil, nil)
}

// ListStrangers reads the first page of the list (cursor ""), or within a pool the page that an earlier More names.
func (c *Client) ListStrangers(ctx context.Context, cursor string) (page Strangers, err error) {
	err = c.callAt(ctx, http.MethodGet, "strangers?cursor="+url.QueryEscape(cursor), nil, &page)
	return page, err
}

func (c *Client) callInOrder(ctx context.Context, method, below string, body, result any) error {
	if err := c.awaitEarlierChoices(ctx); err != nil {
		return err
	}
	return c.callAt(ctx, method, below, body, result)
}

// Strangers returns who is near, the nearest first.
func (c *Client) Strangers() []Stranger {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.SortedFunc(maps.Values(c.strangers), func(a, b Stranger) int {
		return cmp.Or(cmp.Compare(far(a), far(b)), cmp.Compare(a.ID, b.ID))
	})
}

// far is where a bucket begins, which is its order: "<1" is before "1-2".
func far(s Stranger) string {
	if strings.HasPrefix(s.Bucket, "<") {
		return ""
	}
	return s.Bucket
}

func (s *socket) onStrangers(text []byte) error {
	return decode(text, func(m Strangers) {
		c := s.client
		c.mu.Lock()
		if m.Full || c.strangers == nil {
			c.strangers = make(map[string]Stranger, len(m.Near))
		}
		for _, id := range m.Gone {
			delete(c.strangers, id)
		}
		for _, n := range m.Near {
			c.strangers[n.ID] = n
		}
		c.mu.Unlock()
		invoke(c.opt.OnStrangers, m)
	})
}
