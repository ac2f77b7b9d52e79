package cli

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/presence"
)

const (
	exportPatience = time.Minute // how long a page is retried; enough for a node to restart
	exportPause    = 500 * time.Millisecond
	maxHistoryPage = 16 << 20 // bytes
)

// historyClient reads history from the HTTP API, page by page.
type historyClient struct {
	base    *url.URL
	local   bool // see nodePort
	key     string
	query   url.Values
	status  func(doing string)
	reached bool // the node has answered before
}

// historyPage is a page of one user's history, or of all.
type historyPage struct {
	Fixes []httpapi.RowBody         `json:"fixes"`
	Users []httpapi.UserHistoryBody `json:"users"`
	Next  string                    `json:"next"`
}

// read passes the fixes of the users, or without any of all users, to take.
func (h *historyClient) read(ctx context.Context, users []presence.PublicID, take func(presence.PublicID, []httpapi.RowBody) error) error {
	if len(users) == 0 {
		return h.pages(ctx, "/v1/histories?", func(page *historyPage) error {
			for _, u := range page.Users {
				if err := take(u.User, u.Fixes); err != nil {
					return err
				}
			}
			return nil
		})
	}
	for _, user := range users {
		id := strings.ReplaceAll(url.PathEscape(string(user)), ".", "%2E") // ".." is a valid id
		if err := h.pages(ctx, "/v1/users/"+id+"/history?limit=5000&", func(page *historyPage) error { return take(user, page.Fixes) }); err != nil {
			return fmt.Errorf("user %s: %w", user, err)
		}
	}
	return nil
}

func (h *historyClient) pages(ctx context.Context, route string, take func(*historyPage) error) error {
	for h.query.Del("cursor"); ; {
		page, err := h.page(ctx, h.base.String()+route+h.query.Encode())
		if err != nil {
			return err
		}
		if err := take(page); err != nil {
			return err
		}
		h.status("exporting")
		if page.Next == "" {
			return nil
		}
		h.query.Set("cursor", page.Next)
	}
}

// page retries temporary failures. A cursor is valid on every node, and after a restart.
func (h *historyClient) page(ctx context.Context, address string) (*historyPage, error) {
	for began := time.Now(); ctx.Err() == nil; {
		page, temporary, err := h.fetch(ctx, address)
		if ctx.Err() == nil && (!temporary || time.Since(began) > exportPatience) {
			return page, err
		}
		select {
		case <-time.After(exportPause):
			h.status("waiting for the node")
		case <-ctx.Done():
		}
	}
	return nil, errors.New("interrupted")
}

func (h *historyClient) fetch(ctx context.Context, address string) (_ *historyPage, temporary bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, operatorTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, false, err
	}
	req.Header.Set("Authorization", "Bearer "+h.key)
	resp, err := transportFor(h.local).RoundTrip(req)
	if err != nil {
		return nil, h.reached, fmt.Errorf("%w at %s; start it with kith serve, or name it with --config or --url (%w)", errNoAnswer, h.base.Redacted(), err)
	}
	defer resp.Body.Close()
	var page historyPage
	if code := resp.StatusCode; code >= http.StatusMultipleChoices {
		return nil, code == http.StatusTooManyRequests || code >= http.StatusBadGateway, decodeResponse(resp, nil)
	}
	// The decoder's error may quote a position.
	if json.UnmarshalRead(io.LimitReader(resp.Body, maxHistoryPage), &page) != nil || page.Fixes == nil && page.Users == nil {
		return nil, h.reached, fmt.Errorf("the response of %s is incomplete, or not from a Kith node", h.base.Redacted())
	}
	h.reached = true
	return &page, false, nil
}
