package postgres

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/archive"
)

// ForgetProblems removes missing and damaged objects from the catalog. Packs that PostgreSQL still
// has are archived again. It deletes the unknown objects that have no fix of their own, and returns
// the keys of the unknown and damaged ones that it has left in the bucket (G20).
func (db *DB) ForgetProblems(ctx context.Context, problems []ArchiveProblem) (kept []string, err error) {
	h := db.history
	if err := h.own(ctx); err != nil {
		return nil, err
	}
	if err := h.awaitConversion(ctx); err != nil {
		return nil, err
	}
	var lost, redundant []string
	for _, p := range problems {
		switch p.Kind {
		case Missing:
			lost = append(lost, p.Key)
		case Damaged: // its other sections may be intact
			lost, kept = append(lost, p.Key), append(kept, p.Key)
		case Unknown:
			needless, err := h.isRedundant(ctx, p)
			if err != nil {
				return nil, err
			}
			if needless {
				redundant = append(redundant, p.Key)
			} else {
				kept = append(kept, p.Key)
			}
		case Unreadable: // it stays in the catalog
		}
	}
	if err := h.move(ctx, func(t *tx) error {
		t.exec("UPDATE history_bucket SET archived = 0, key = NULL, size = NULL, users = NULL, failed = NULL WHERE key = ANY ($1)", lost)
		t.exec("INSERT INTO history_garbage (key) SELECT unnest($1::text[]) ON CONFLICT (key) DO UPDATE SET failed = NULL", redundant)
		return nil
	}); err != nil {
		return nil, err
	}
	a := archiver{h: h}
	return kept, cmp.Or(a.removeGarbage(ctx), a.failure)
}

// releaseUploads turns the finished uploads of a previous owner into unknown objects. A backup may
// list as running an upload that later replaced its predecessor, and cancelling that would delete it (G20).
func (h *history) releaseUploads(ctx context.Context) error {
	var uploads []string
	if err := h.read(ctx, scanOnly("SELECT ARRAY(SELECT key FROM history_upload)", nil, &uploads)); err != nil || len(uploads) == 0 {
		return err
	}
	switch listed, err := h.archive.List(ctx); {
	case err == nil: // the unfinished ones stay, so that their parts are removed
		uploads = slices.DeleteFunc(uploads, func(key string) bool { return listed[key].Size == 0 })
	case !errors.Is(err, archive.ErrDenied):
		return err
	}
	return h.move(ctx, execOnly("DELETE FROM history_upload WHERE key = ANY ($1)", uploads))
}

// isRedundant reports whether each fix of an unknown object is also in history, has expired, or
// belongs to an erased user. An object that cannot be read or compared is not redundant.
func (h *history) isRedundant(ctx context.Context, object ArchiveProblem) (bool, error) {
	var rows []row // of one user
	for found, err := range h.archive.Scan(ctx, object.Key, object.size, nil, archive.Filter{}) {
		if err != nil {
			return false, unlessOfOneObject(err)
		}
		if len(rows) > 0 && rows[0].User != found.User {
			if covered, err := h.covers(ctx, rows); !covered {
				return false, err
			}
			rows = rows[:0]
		}
		rows = append(rows, row(found))
	}
	if len(rows) == 0 {
		return true, nil
	}
	return h.covers(ctx, rows)
}

// unlessOfOneObject drops an error that concerns a single object, and not the store.
func unlessOfOneObject(err error) error {
	for _, own := range []error{archive.ErrMissing, archive.ErrDamaged, archive.ErrDenied} {
		if errors.Is(err, own) {
			return nil
		}
	}
	return err
}

// covers reports whether deleting some rows of one user would lose nothing that history should have.
func (h *history) covers(ctx context.Context, rows []row) (bool, error) {
	s := span{rows[0].User, rows[0].Fix.TS, rows[0].Fix.TS}
	var e expiry
	var erased bool
	if err := h.read(ctx, func(t *tx) error {
		t.readExpiry(&e)
		t.scan(`SELECT EXISTS (SELECT FROM history_erased WHERE "user" = $1)`, args{int64(s.user)}, &erased)
		return nil
	}); err != nil {
		return false, err
	}
	if erased {
		return true, nil
	}
	// The position counts too, because a restored database may have given the id to another user.
	type fix struct {
		identity
		at geo.Point
	}
	lacking := map[fix]bool{}
	for i := range rows {
		r := &rows[i]
		if expired := e.revision > 0 && r.Fix.TS < e.before; !expired {
			lacking[fix{identityOf(r), r.Fix.At}] = true
			s.first, s.last = min(s.first, r.Fix.TS), max(s.last, r.Fix.TS)
		}
	}
	if len(lacking) == 0 {
		return true, nil
	}
	err := h.scan(ctx, s, h.step, func(r *row) bool {
		delete(lacking, fix{identityOf(r), r.Fix.At})
		return len(lacking) > 0
	})
	return len(lacking) == 0, unlessOfOneObject(err)
}
