package greetings

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// ReportStore is the part of the database that Reports needs.
type ReportStore interface {
	Reports(ctx context.Context, created presence.Millis, id string, limit int, now presence.Millis) ([]greeting.Report, error)
	CountReports(ctx context.Context, now presence.Millis) (int, error)
	CloseReport(ctx context.Context, id string) error
	CloseReportsBy(ctx context.Context, reporter presence.UserID, now presence.Millis) (int, error)
	User(ctx context.Context, public presence.PublicID) (store.User, error)
}

// Reports implements ports.Reports. It also works while strangers are turned off.
type Reports struct {
	Store ReportStore
	Now   func() time.Time
}

// List implements ports.Reports. Its cursor is the time and the id of the last report.
func (r Reports) List(ctx context.Context, cursor string) (page []greeting.Report, next string, err error) {
	created := int64(math.MaxInt64)
	millis, id, hasID := strings.Cut(cursor, ".")
	if cursor != "" {
		if created, err = strconv.ParseInt(millis, 10, 64); err != nil || !hasID {
			return nil, "", ports.ErrBadCursor
		}
	}
	page, err = r.Store.Reports(ctx, presence.Millis(created), id, pageSize+1, presence.Millis(r.Now().UnixMilli()))
	if len(page) > pageSize {
		page = page[:pageSize]
		next = fmt.Sprintf("%d.%s", page[pageSize-1].Created, page[pageSize-1].ID)
	}
	return page, next, account.GatewayError(err)
}

// Count returns the number of open reports.
func (r Reports) Count(ctx context.Context) (int, error) {
	return r.Store.CountReports(ctx, presence.Millis(r.Now().UnixMilli()))
}

// Close implements ports.Reports.
func (r Reports) Close(ctx context.Context, id string) error {
	return account.GatewayError(r.Store.CloseReport(ctx, id))
}

// CloseBy implements ports.Reports.
func (r Reports) CloseBy(ctx context.Context, reporter presence.PublicID) (int, error) {
	u, err := r.Store.User(ctx, reporter)
	if err != nil {
		return 0, account.GatewayError(err)
	}
	closed, err := r.Store.CloseReportsBy(ctx, u.ID, presence.Millis(r.Now().UnixMilli()))
	return closed, account.GatewayError(err)
}
