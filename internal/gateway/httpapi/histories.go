package httpapi

import (
	"context"
	"encoding/base64"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// A page of all histories ends after exportPage fixes, or at one of these limits.
const (
	historiesUsers = 500
	historiesTime  = 2 * time.Second
)

// UserLister enumerates the users.
type UserLister interface {
	// ListUsers returns up to limit ids that are not less than from, in byte order.
	ListUsers(ctx context.Context, from presence.PublicID, limit int) ([]presence.PublicID, error)
}

// HistoriesBody is a page of the history of all users.
type HistoriesBody struct {
	Users []UserHistoryBody `json:"users" doc:"Sorted by id, bytewise. A user's fixes may continue on the next page"`
	Next  string            `json:"next,omitempty" doc:"Cursor of the next page; absent on the last page. An empty page is not necessarily the last"`
}

// UserHistoryBody is one user's part of a page.
type UserHistoryBody struct {
	User  presence.PublicID `json:"user" example:"ann"`
	Fixes []RowBody         `json:"fixes" doc:"In time order"`
}

type historiesInput struct {
	From   string `query:"from" example:"2026-01-31" doc:"Start, inclusive: an ISO 8601 date or time, or Unix milliseconds"`
	To     string `query:"to" example:"2026-02-01" doc:"End, exclusive, in the same forms as from"`
	TZ     string `query:"tz" example:"Europe/Berlin" doc:"IANA time zone or UTC offset for a from or to that has no offset; defaults to UTC"`
	Cursor string `query:"cursor" maxLength:"1024" doc:"The value of next in the previous response; from and to must be unchanged"`
}

func (p *publicAPI) registerHistories() {
	huma.Register(p.api, p.operatorCall("all-histories", http.MethodGet, "/v1/histories", "List the fixes of all users"),
		func(ctx context.Context, in *historiesInput) (*struct{ Body HistoriesBody }, error) {
			q, problem := (&HistoryParams{From: in.From, To: in.To, TZ: in.TZ, Limit: exportPage}).query()
			if problem != nil {
				return nil, problem
			}
			page, err := p.historiesPage(ctx, q, in.Cursor)
			if err != nil {
				return nil, p.fail(err)
			}
			return &struct{ Body HistoriesBody }{page}, nil
		})
}

func (p *publicAPI) historiesPage(ctx context.Context, q ports.HistoryQuery, cursor string) (HistoriesBody, error) {
	page := HistoriesBody{Users: []UserHistoryBody{}}
	start, err := parseHistoriesCursor(cursor)
	if err != nil {
		return page, err
	}
	if p.ports.Users == nil {
		return page, ports.ErrUnavailable
	}
	users, err := p.ports.Users.ListUsers(ctx, start.user, historiesUsers+1)
	if err != nil {
		return page, errors.Join(ports.ErrUnavailable, err)
	}
	reader := p.ports.Histories.InOrder(ctx, users)
	began := p.cfg.Now()
	for i, user := range users {
		if q.Limit == 0 || i == historiesUsers || i > 0 && p.cfg.Now().Sub(began) > historiesTime {
			page.Next = historiesCursor{user: user}.String()
			break
		}
		if q.Cursor = ""; user == start.user {
			q.Cursor = start.within
		}
		rows, next, err := reader.History(ctx, user, q)
		if err != nil && !errors.Is(err, ports.ErrNotFound) { // not found: just erased
			return page, err
		}
		page.add(user, rows)
		if next != "" {
			page.Next = historiesCursor{user, next}.String()
			break
		}
		q.Limit -= len(rows)
	}
	return page, nil
}

func (b *HistoriesBody) add(user presence.PublicID, rows []ports.HistoryRow) {
	if len(rows) == 0 {
		return
	}
	fixes := make([]RowBody, len(rows))
	for i := range rows {
		fixes[i] = rowBody(&rows[i])
	}
	b.Users = append(b.Users, UserHistoryBody{User: user, Fixes: fixes})
}

// historiesCursor is where a page begins.
type historiesCursor struct {
	user   presence.PublicID
	within string // the cursor in that user's history; "" = its start
}

func (c historiesCursor) String() string {
	return base64.RawURLEncoding.EncodeToString([]byte(c.user)) + "." + c.within
}

func parseHistoriesCursor(s string) (historiesCursor, error) {
	if s == "" {
		return historiesCursor{}, nil
	}
	head, within, found := strings.Cut(s, ".")
	id, notBase64 := base64.RawURLEncoding.DecodeString(head)
	user, notID := presence.ParseExistingID(string(id))
	if !found || notBase64 != nil || notID != nil {
		return historiesCursor{}, ports.ErrBadCursor
	}
	return historiesCursor{user, within}, nil
}
