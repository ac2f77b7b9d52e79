package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/cmd/internal/trackfile"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxUndoCalls      = 100
	maxEarlierPeriods = 1 << 20 // 16 MB; beyond it, neighbouring periods are joined
)

// period is the times from first to last, inclusive. The zero value is empty.
type period struct{ first, last presence.Millis }

func (p period) with(t presence.Millis) period {
	if p == (period{}) {
		return period{t, t}
	}
	return period{min(p.first, t), max(p.last, t)}
}

// importUndo finds the calls that delete the fixes of one import, and none that was there before.
// Fixes do not record their import, so each call covers a gap between a device's earlier fixes.
// The zero value knows of no earlier fixes.
type importUndo struct {
	earlier   map[model.DeviceID][]period // in order
	calls     map[undoGap]period          // at most maxUndoCalls
	uncovered int                         // added fixes that no call deletes
}

// undoGap is the time before one of a device's earlier periods, or after the last.
type undoGap struct {
	device model.DeviceID
	index  int
}

// readEarlier notes when the user has imported fixes within a period. It keeps about limit periods.
func (u *importUndo) readEarlier(ctx context.Context, history store.History, user presence.UserID, within period, limit int) error {
	u.earlier = map[model.DeviceID][]period{}
	q := store.HistoryQuery{User: user, From: within.first, To: within.last + 1, Limit: importCommit}
	periods, joinWithin := 0, presence.Millis(0)
	for {
		page, err := history.Query(ctx, q)
		if err != nil {
			return err
		}
		for _, row := range page.Rows {
			if strings.HasPrefix(string(row.Device), string(trackfile.Device)) {
				u.earlier[row.Device] = append(u.earlier[row.Device], period{row.Fix.TS, row.Fix.TS})
				periods++
			}
		}
		for periods > max(limit, len(u.earlier)) {
			if periods = u.joinEarlier(joinWithin); periods > limit/2 {
				joinWithin = min(2*joinWithin+1, within.last-within.first)
			}
		}
		if q.Cursor = page.Next; q.Cursor == "" {
			return nil
		}
	}
}

// joinEarlier joins the periods that are at most gap apart, and returns how many remain.
func (u *importUndo) joinEarlier(gap presence.Millis) (remaining int) {
	for device, all := range u.earlier {
		joined := all[:1]
		for _, p := range all[1:] {
			if last := &joined[len(joined)-1]; p.first-last.last <= gap {
				last.last = p.last
			} else {
				joined = append(joined, p)
			}
		}
		u.earlier[device] = joined
		remaining += len(joined)
	}
	return remaining
}

// add notes a fix that the import stores.
func (u *importUndo) add(device model.DeviceID, t presence.Millis) {
	earlier := u.earlier[device]
	next, _ := slices.BinarySearchFunc(earlier, t, func(p period, t presence.Millis) int { return cmp.Compare(p.last, t) })
	amongEarlier := next < len(earlier) && earlier[next].first <= t
	gap := undoGap{device, next}
	covered, hasCall := u.calls[gap]
	noCallLeft := !hasCall && len(u.calls) == maxUndoCalls
	if amongEarlier || noCallLeft {
		u.uncovered++
		return
	}
	if u.calls == nil {
		u.calls = map[undoGap]period{}
	}
	u.calls[gap] = covered.with(t)
}

func (u *importUndo) print(w io.Writer, user presence.PublicID) {
	text := func(t presence.Millis) string { return time.UnixMilli(int64(t)).UTC().Format(time.RFC3339Nano) }
	for _, gap := range slices.SortedFunc(maps.Keys(u.calls), func(a, b undoGap) int {
		return cmp.Or(cmp.Compare(a.device, b.device), cmp.Compare(a.index, b.index))
	}) {
		p := u.calls[gap]
		fmt.Fprintf(w, "to undo this import: DELETE /v1/users/%s/history?device=%s&from=%s&to=%s\n",
			url.PathEscape(string(user)), url.QueryEscape(string(gap.device)), text(p.first), text(p.last+1))
	}
	if u.uncovered > 0 {
		fmt.Fprintf(w, "no call deletes %d of the new fixes: they lie among those of an earlier import, or would need more than %d calls; "+
			"to remove them, delete their device and repeat the other imports\n", u.uncovered, maxUndoCalls)
	}
}
