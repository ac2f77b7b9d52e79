package postgres

import (
	"context"
	"errors"
	"math"
	"reflect"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// noSpan holds no row.
var noSpan = span{first: 1}

// errOutdated means that the archive changed between the reading and the commit of a step.
var errOutdated = errors.New("the archive has changed")

// DeleteDeviceHistory implements store.DeviceHistoryDeleter.
//
// A tombstone cannot name a device: nodes of earlier releases would ignore the name and remove
// the rows of all devices. Each step therefore writes an ordinary tombstone, and in the same
// transaction stores the rows of the other devices as packs, which are archived again.
func (db *DB) DeleteDeviceHistory(ctx context.Context, user presence.UserID, device model.DeviceID, from, to presence.Millis) error {
	if to <= from || user > presence.MaxUserID {
		return ctx.Err()
	}
	h, rest, name := db.history, span{user, from, to - 1}, string(device)
	if err := h.awaitConversion(ctx); err != nil {
		return err
	}
	if err := h.move(ctx, func(t *tx) error { return t.deleteFresh(rest, &name) }); err != nil {
		return err
	}
	for misses := 0; ; {
		step := deviceStep{h: h, device: device}
		err := step.read(ctx, rest)
		if err == nil && step.found != noSpan {
			err = h.move(ctx, step.commit)
		}
		switch {
		case errors.Is(err, errOutdated):
		case mayBeReplaced(err) && misses < 3: // it has just been replaced
			misses++
		case err != nil || step.last == rest.last:
			return err
		default:
			rest.first, misses = step.last+1, 0
		}
	}
}

// deviceStep deletes a device's rows from the packs and objects of one window.
type deviceStep struct {
	window
	h      *history
	device model.DeviceID

	listed     span  // what window.archived covers; reading the objects may shorten the window
	objectRows []row // what they hold of the window
	found      span  // from the first to the last row of the device
}

// read runs without the lock, so that no other work waits for the object store.
func (d *deviceStep) read(ctx context.Context, rest span) (err error) {
	d.window = window{span: rest, want: min(d.h.step, deleteStep), objects: maxObjects, displaced: identities{}}
	if err := d.h.readTables(ctx, &d.window); err != nil {
		return err
	}
	d.listed, d.found = d.span, noSpan
	if d.objectRows, err = d.h.readObjects(ctx, &d.window); err != nil {
		return err
	}
	for _, r := range slices.Concat(d.objectRows, d.packed) {
		switch ts := r.Fix.TS; {
		case r.Device != d.device || !d.holds(&r):
		case d.found == noSpan:
			d.found = span{d.user, ts, ts}
		default:
			d.found.first, d.found.last = min(d.found.first, ts), max(d.found.last, ts)
		}
	}
	return nil
}

func (d *deviceStep) commit(t *tx) error {
	now, s := window{span: d.listed, want: math.MaxInt, objects: maxObjects, displaced: identities{}}, d.found
	if err := now.readFresh(t); err != nil { // the lock keeps partitions from being attached
		return err
	}
	if err := now.readPacked(t); err != nil {
		return err
	}
	if now.span != d.listed || now.expiry != d.expiry || !reflect.DeepEqual(now.archived, d.archived) {
		return errOutdated
	}
	hidden := false
	t.each(insertTombstone+" RETURNING revision", s.args(), args{nil}, func() error {
		hidden = true
		return nil
	})
	if err := t.flush(); err != nil {
		return err
	}
	if !hidden {
		return t.strip("history_pack", s, inPartitions, noSpan, func(r *row) bool { return s.holds(r) && r.Device == d.device })
	}
	// Packed rows are stored again too: the tombstone also hides them in an object that is being written.
	if err := t.strip("history_pack", s, inPartitions, s, s.holds); err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Concat(d.objectRows, now.packed), func(r row) bool { return !s.holds(&r) || r.Device == d.device })
	return d.h.storePacks(t, ordered(others), &now.expiry)
}
