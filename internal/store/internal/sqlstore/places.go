package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const selectPlaces = "SELECT lat, lng, cell_lat, cell_lng, days, last FROM place WHERE user = ? ORDER BY number"

func placeFields(p *model.Place) []any {
	return []any{&p.At.Lat, &p.At.Lng, &p.Cell.Lat, &p.Cell.Lng, &p.Days, &p.Last}
}

// Places implements store.Places.
func (db *DB) Places(ctx context.Context, id presence.UserID) ([]model.Place, error) {
	return lookUp(ctx, db, placeFields, selectPlaces, int64(id))
}

// SavePlace implements store.Places.
func (db *DB) SavePlace(ctx context.Context, id presence.UserID, index int, p model.Place) error {
	if index < 0 || index >= model.MaxPlaces {
		return fmt.Errorf("store: unknown place number %d", index)
	}
	return db.backend.Write(ctx, Write{Lock: Activity, Owners: ofUsers(id).owners}, func(ctx context.Context, tx Tx) error {
		if _, err := byID(ctx, tx, id); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, `INSERT INTO place (user, number, lat, lng, cell_lat, cell_lng, days, last)
			VALUES (?, ?, ?, ?, ?, ?, ?, ?)
			ON CONFLICT (user, number) DO UPDATE SET lat = ?3, lng = ?4, cell_lat = ?5, cell_lng = ?6, days = ?7, last = ?8`,
			int64(id), index, p.At.Lat, p.At.Lng, p.Cell.Lat, p.Cell.Lng, p.Days, p.Last)
		return err
	})
}
