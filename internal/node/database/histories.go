package database

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Histories implements ports.Histories over the store.
type Histories struct {
	DB     DB
	Writer *store.Writer
	Log    *slog.Logger
	Now    func() time.Time
	// DeleteArrivals runs before a range of history is deleted; device "" = all. It may be nil.
	DeleteArrivals func(ctx context.Context, user store.UserRef, device model.DeviceID, from, to presence.Millis) error

	cluster *Cluster // nil = a single node
}

// AwaitFixes implements ports.Histories.
func (h *Histories) AwaitFixes(ctx context.Context, user presence.UserID) {
	h.Writer.AwaitDelayed(ctx, user)
}

// History returns a page of a user's fixes.
func (h *Histories) History(ctx context.Context, user presence.PublicID, q ports.HistoryQuery) ([]ports.HistoryRow, string, error) {
	u, err := h.DB.User(ctx, user)
	if err != nil {
		return nil, "", account.GatewayError(err)
	}
	if q.Cursor == "" {
		h.awaitHome(ctx, &u)
	}
	return queryPage(ctx, h.DB, u.ID, q)
}

func queryPage(ctx context.Context, db store.History, user presence.UserID, q ports.HistoryQuery) ([]ports.HistoryRow, string, error) {
	page, err := db.Query(ctx, store.HistoryQuery{User: user, From: q.From, To: q.To, Limit: q.Limit, Cursor: q.Cursor})
	if err != nil {
		return nil, "", account.GatewayError(err)
	}
	return gatewayRows(page.Rows), page.Next, nil
}

func gatewayRows(stored []store.HistoryRow) []ports.HistoryRow {
	rows := make([]ports.HistoryRow, len(stored))
	for i, row := range stored {
		rows[i] = ports.HistoryRow(row)
	}
	return rows
}

// DeleteHistory implements ports.Histories.
func (h *Histories) DeleteHistory(ctx context.Context, user presence.PublicID, from, to presence.Millis) error {
	return h.delete(ctx, user, "", from, to, func(id presence.UserID) error { return h.DB.DeleteHistory(ctx, id, from, to) })
}

// DeleteDeviceHistory implements ports.Histories.
func (h *Histories) DeleteDeviceHistory(ctx context.Context, user presence.PublicID, device model.DeviceID, from, to presence.Millis) error {
	return h.delete(ctx, user, device, from, to, func(id presence.UserID) error { return h.DB.DeleteDeviceHistory(ctx, id, device, from, to) })
}

// delete removes what is stored in any case, but succeeds only if no node can store an earlier fix afterwards.
func (h *Histories) delete(ctx context.Context, user presence.PublicID, device model.DeviceID, from, to presence.Millis, remove func(presence.UserID) error) error {
	u, err := h.DB.User(ctx, user)
	if err != nil {
		return account.GatewayError(err)
	}
	within, cancel := context.WithTimeout(ctx, deletionWait)
	defer cancel()
	unconfirmed := h.awaitEverywhere(within, u.ID)
	if h.DeleteArrivals != nil {
		if err := h.DeleteArrivals(ctx, u.Ref(), device, from, to); err != nil {
			return account.GatewayError(err)
		}
	}
	if err := h.noteDeleted(ctx, u.ID, device, from, to); err != nil {
		return account.GatewayError(err)
	}
	if err := remove(u.ID); err != nil || unconfirmed == nil {
		return account.GatewayError(err)
	}
	h.Log.Warn("a deletion of history may have missed queued fixes, so its caller must repeat it", "err", unconfirmed)
	return fmt.Errorf("%w: %w", ports.ErrUnavailable, ports.ErrFixesQueued)
}
