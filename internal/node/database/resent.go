package database

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// History recognizes a resent fix only while it has the first copy. A deletion therefore leaves digests of
// the fixes that a device may send again, and a node does not store those. An import does not look at them.

const (
	// resentPerDevice is one full report, whose acknowledgement may have been lost.
	resentPerDevice = 1000
	resentPage      = 5000
	// cachedPerDevice is how many of a device's newest fixes are also known by their time alone. An app that
	// starts again gets its last position from the system's cache, and reports it under a new seq.
	cachedPerDevice = 10
	// resentSearch bounds the search before a deletion, which may reach the archive.
	resentSearch = 2 * time.Second
	// resentLookup bounds the delay of a commit, because history may have a server of its own.
	resentLookup = 500 * time.Millisecond
	// leastResentAge is the age at receipt below which a fix cannot have been stored, deleted and sent again.
	leastResentAge = presence.Millis(1000)
)

// resentAges are the limits of the periods that a deletion searches, in that order. A phone at rest repeats its last fix for days.
var resentAges = []time.Duration{time.Hour, 24 * time.Hour, 7 * 24 * time.Hour}

// DeletedFixes keeps the digests.
type DeletedFixes interface {
	NoteDeletedFixes(ctx context.Context, user presence.UserID, digests []string, newest presence.Millis) error
	DeletedFixes(ctx context.Context, since map[presence.UserID]presence.Millis) (map[presence.UserID][]string, error)
}

// digestOf covers what identifies a fix in a user's history.
func digestOf(device model.DeviceID, fix *model.Fix) string {
	return digest(fmt.Appendf(nil, "%d %d %s", fix.Seq, fix.Stamp(), device))
}

// timeDigestOf is digestOf for any seq. It omits the position, which could be guessed from a digest.
func timeDigestOf(device model.DeviceID, fix *model.Fix) string {
	return digest(fmt.Appendf(nil, "* %d %s", fix.Stamp(), device))
}

func digest(text []byte) string {
	sum := sha256.Sum256(text)
	return base64.RawURLEncoding.EncodeToString(sum[:9])
}

func isDeleted(digests []string, device model.DeviceID, fix *model.Fix) bool {
	return slices.Contains(digests, digestOf(device, fix)) || slices.Contains(digests, timeDigestOf(device, fix))
}

// noteDeleted stores the digests of each device's newest fixes in a range. Device "" means all.
func (h *Histories) noteDeleted(ctx context.Context, user presence.UserID, device model.DeviceID, from, to presence.Millis) error {
	byDevice := h.newestFixes(ctx, user, device, from, to)
	var digests []string
	var newest presence.Millis
	// The devices alternate, so that the last fix of each is kept longest.
	devices := slices.Sorted(maps.Keys(byDevice))
	for age := range resentPerDevice {
		for _, id := range devices {
			if fixes := byDevice[id]; age < len(fixes) {
				fix := &fixes[len(fixes)-1-age]
				digests, newest = append(digests, digestOf(id, fix)), max(newest, fix.Stamp())
				if age < cachedPerDevice {
					digests = append(digests, timeDigestOf(id, fix))
				}
			}
		}
	}
	if len(digests) == 0 {
		return nil
	}
	return h.DB.NoteDeletedFixes(ctx, user, digests, newest)
}

// newestFixes returns each device's fixes in order. If history cannot be read, it returns
// those that it has found, because the deletion matters more.
func (h *Histories) newestFixes(ctx context.Context, user presence.UserID, device model.DeviceID, from, to presence.Millis) map[model.DeviceID][]model.Fix {
	ctx, cancel := context.WithTimeout(ctx, resentSearch)
	defer cancel()
	found, now := map[model.DeviceID][]model.Fix{}, h.Now()
	for _, age := range resentAges {
		q := store.HistoryQuery{User: user, From: max(from, presence.Millis(now.Add(-age).UnixMilli())), To: to, Limit: resentPage}
		if q.From >= q.To {
			continue
		}
		earlier, err := h.lastOfEachDevice(ctx, q, device)
		for id, fixes := range earlier {
			found[id] = lastResent(append(fixes, found[id]...))
		}
		if err != nil {
			h.Log.Warn("cannot read the fixes that a deletion removes, so a device that resends one stores it again", "err", err)
			break
		}
		to = q.From
	}
	return found
}

func (h *Histories) lastOfEachDevice(ctx context.Context, q store.HistoryQuery, device model.DeviceID) (map[model.DeviceID][]model.Fix, error) {
	found := map[model.DeviceID][]model.Fix{}
	for {
		page, err := h.DB.Query(ctx, q)
		for _, row := range page.Rows {
			if device == "" || row.Device == device {
				found[row.Device] = lastResent(append(found[row.Device], row.Fix))
			}
		}
		if q.Cursor = page.Next; err != nil || q.Cursor == "" {
			return found, err
		}
	}
}

func lastResent(fixes []model.Fix) []model.Fix {
	return fixes[max(0, len(fixes)-resentPerDevice):]
}

// withoutDeleted is an Appender that skips the fixes which a deletion has noted.
type withoutDeleted struct {
	deleted DeletedFixes
	history store.Appender
}

// Append implements store.Appender.
func (w withoutDeleted) Append(ctx context.Context, batches []*model.Batch) error {
	since := mayBeResent(batches)
	if len(since) == 0 {
		return w.history.Append(ctx, batches)
	}
	within, cancel := context.WithTimeout(ctx, resentLookup)
	defer cancel()
	// Without an answer, the fixes of all users are stored rather than delayed.
	deleted, err := w.deleted.DeletedFixes(within, since)
	if err != nil || len(deleted) == 0 {
		return w.history.Append(ctx, batches)
	}
	kept := slices.Clone(batches)
	for i, b := range batches {
		if digests := deleted[b.User]; len(digests) > 0 {
			rest := *b // a batch is immutable
			rest.Fixes = slices.DeleteFunc(slices.Clone(b.Fixes), func(fix model.Fix) bool { return isDeleted(digests, b.Device, &fix) })
			kept[i] = &rest
		}
	}
	return w.history.Append(ctx, kept)
}

// mayBeResent returns the time of each user's earliest fix that has not just been taken.
func mayBeResent(batches []*model.Batch) map[presence.UserID]presence.Millis {
	since := map[presence.UserID]presence.Millis{}
	for _, b := range batches {
		received := presence.Millis(b.Received / 1000)
		for i := range b.Fixes {
			fix := &b.Fixes[i]
			// The time of a fix that is dated ahead does not tell how old it is.
			age := received - fix.Stamp()
			if justTaken := -leastResentAge < age && age < leastResentAge; justTaken {
				continue
			}
			if earliest, known := since[b.User]; !known || fix.Stamp() < earliest {
				since[b.User] = fix.Stamp()
			}
		}
	}
	return since
}
