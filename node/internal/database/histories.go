package database

import (
	"context"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// Histories implements ports.Histories over the store.
type Histories struct {
	DB     DB
	Writer *store.Writer
}

// AwaitFixes implements ports.FixAwaiter.
func (h Histories) AwaitFixes(ctx context.Context, user presence.UserID) {
	h.Writer.AwaitDelayed(ctx, user)
}

// user looks up a user, and waits for the fixes that a query or a deletion would otherwise miss.
func (h Histories) user(ctx context.Context, user presence.PublicID) (store.User, error) {
	u, err := h.DB.User(ctx, user)
	if err == nil {
		h.AwaitFixes(ctx, u.ID)
	}
	return u, err
}

// History returns a page of a user's fixes.
func (h Histories) History(ctx context.Context, user presence.PublicID, q ports.HistoryQuery) ([]ports.HistoryRow, string, error) {
	u, err := h.user(ctx, user)
	if err != nil {
		return nil, "", account.GatewayError(err)
	}
	page, err := h.DB.Query(ctx, store.HistoryQuery{User: u.ID, From: q.From, To: q.To, Limit: q.Limit, Cursor: q.Cursor})
	if err != nil {
		return nil, "", account.GatewayError(err)
	}
	rows := make([]ports.HistoryRow, len(page.Rows))
	for i, row := range page.Rows {
		rows[i] = ports.HistoryRow(row)
	}
	return rows, page.Next, nil
}

// DeleteHistory implements ports.HistoryDeleter.
func (h Histories) DeleteHistory(ctx context.Context, user presence.PublicID, from, to presence.Millis) error {
	u, err := h.user(ctx, user)
	if err == nil {
		err = h.DB.DeleteHistory(ctx, u.ID, from, to)
	}
	return account.GatewayError(err)
}

// DeleteDeviceHistory implements ports.DeviceHistoryDeleter.
func (h Histories) DeleteDeviceHistory(ctx context.Context, user presence.PublicID, device presence.DeviceID, from, to presence.Millis) error {
	u, err := h.user(ctx, user)
	if err == nil {
		err = h.DB.DeleteDeviceHistory(ctx, u.ID, device, from, to)
	}
	return account.GatewayError(err)
}
