package postgres

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// endConversion replaces the view, so that a dump with an older snapshot fails instead of finding the table empty (G9).
const endConversion = "TRUNCATE old_history; DROP VIEW history;" + createNotice +
	"; UPDATE store_history SET phase = 2, next_user = 0, next_stamp = 0, next_seq = 0, next_device = ''"

// awaitConversion must precede each read or deletion of history, since none of them covers old_history.
// A node calls it before it serves. A command leaves it to the first use, so that history.url can
// still be set after Load, and Load can be repeated.
func (h *history) awaitConversion(ctx context.Context) error {
	var logged time.Time
	return h.convert(ctx, func(_ string, fixes int) {
		if time.Since(logged) > remindInterval {
			logged = time.Now()
			h.main.o.Logger.Info("history: converting", "fixes", fixes)
		}
	})
}

// convert moves old_history into packs.
func (h *history) convert(ctx context.Context, progress Progress) error {
	p, _, err := h.readPhase(ctx, 0)
	if err != nil || p == converted {
		return err
	}
	for done := 0; ; {
		n, more, err := h.convertStep(ctx)
		if err != nil {
			return err
		}
		done += n
		if progress("converting", done); !more {
			break
		}
	}
	if err := h.finishConversion(ctx); err != nil {
		return err
	}
	h.main.o.Logger.Info("history: the table is converted")
	return nil
}

// finishConversion ends the phase converting, unless another process has.
func (h *history) finishConversion(ctx context.Context) error {
	// Autovacuum yields only to a request that has waited for deadlock_timeout, 1 s by default.
	if err := withLockTimeout(ctx, 1500*time.Millisecond, func(setting string) error {
		return h.main.write(ctx, h.main.pool, transact(func(t *tx) error {
			var p phase
			t.exec(setting)
			t.scan("SELECT phase FROM store_history FOR UPDATE", nil, (*int16)(&p))
			if err := t.flush(); err != nil || p != converting {
				return err
			}
			if err := t.yieldToBackups(""); err != nil {
				return err
			}
			return t.script(endConversion)
		}, durableCommit...))
	}); err != nil {
		return err
	}
	_, _, err := h.readPhase(ctx, 0)
	return err
}

// convertStep copies the next rows into packs. The table keeps them until it is truncated.
func (h *history) convertStep(ctx context.Context) (n int, more bool, err error) {
	var rows []row
	var next row
	if err := h.move(ctx, func(t *tx) error {
		// Reading under the lock keeps a deletion from being undone.
		var e expiry
		t.readExpiry(&e)
		if err := t.flush(); err != nil {
			return err
		}
		if err := t.waitFor(func() error { return h.readNextOld(ctx, &rows) }); err != nil {
			return err
		}
		if more = len(rows) > h.step; more {
			rows, next = rows[:h.step], rows[h.step]
		}
		n = len(rows)
		if displaced := displacedOf(rows); len(displaced) > 0 {
			t.noteDisplaced(displaced)
		}
		if n > 0 {
			t.exec("UPDATE history_state SET last_user = $1 WHERE last_user < $1", int64(rows[n-1].User))
		}
		return h.storePacks(t, ordered(rows), &e)
	}); err != nil || !more {
		return n, false, err
	}
	return n, true, h.main.write(ctx, h.main.pool, transact(execOnly(`UPDATE store_history SET (next_user, next_stamp, next_seq, next_device) = ($1, $2, $3, $4)
		WHERE phase = 1 AND (next_user, next_stamp, next_seq, next_device) < ($1, $2, $3, $4)`,
		int64(next.User), int64(next.Fix.Stamp()), int64(next.Fix.Seq), string(next.Device)), "COMMIT"))
}

// readNextOld reads the rows of the next step, and one more.
func (h *history) readNextOld(ctx context.Context, rows *[]row) error {
	return h.main.use(ctx, h.main.pool, transact(planned(func(t *tx) error {
		var user, stamp, seq int64
		var device string
		t.scan("SELECT next_user, next_stamp, next_seq, next_device FROM store_history", nil, &user, &stamp, &seq, &device)
		if err := t.flush(); err != nil {
			return err
		}
		var r row
		f, next := &r.Fix, args{user, stamp, seq, device, h.step + 1}
		t.each(`SELECT "user", device, ts, seq, CASE WHEN sent THEN stamp ELSE 0 END, lat, lng, coalesce(accuracy, 'NaN'), coalesce(altitude, 'NaN'),
			coalesce(speed, 'NaN'), coalesce(heading, 'NaN'), coalesce(battery, 'NaN'), mock
			FROM old_history WHERE ("user", stamp, seq, device) >= ($1, $2, $3, $4) ORDER BY "user", stamp, seq, device LIMIT $5`, next, args{
			&user, (*string)(&r.Device), (*int64)(&f.TS), &seq, (*int64)(&f.Sent), &f.At.Lat, &f.At.Lng,
			&f.Accuracy, &f.Altitude, &f.Speed, &f.Heading, &f.Battery, &f.Mock,
		}, func() error {
			r.User, f.Seq = presence.UserID(user), uint64(seq)
			*rows = append(*rows, r)
			return nil
		})
		return nil
	}), "COMMIT"))
}
