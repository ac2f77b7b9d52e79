package sqlstore

import (
	"context"
	"fmt"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/job"
)

// selectDeadlines has one column for each job.Kind. A time may be too early, which costs a query,
// but never later than the job's own query finds work.
var selectDeadlines = func() string {
	const never = 1 << 53
	var columns []string
	for _, times := range [job.Kinds][]string{
		job.Shares:   {"min(until) FROM user WHERE until <> 0", "min(until) FROM friendship WHERE until <> 0"},
		job.RoomEnds: {"min(until) FROM room"},
		// The actor of a room is also started a few seconds before the room ends.
		job.RoomActors: {"min(wake) FROM room_actor WHERE wake <> 0", "min(until) - 10000 FROM room", "0 FROM room_erased"},
		job.Crossings:  {"min(due) FROM geofence WHERE due <> 0"},
		job.Silences: {
			"min(due) FROM alert_choice WHERE silent = 1",
			fmt.Sprintf("min(max(since, pressed, reminded)) + %d FROM sos", model.SOSReminder),
		},
		job.Push:       {"min(due) FROM push_queue WHERE sos = 0", "min(due) FROM push_queue WHERE sos = 1"},
		job.PushExpiry: {"0 FROM push_message"},
		job.Listings:   {"min(coalesce(review, since)) FROM listing", "min(abs(until)) FROM meeting WHERE " + hasDetails},

		job.DurableActors: {"min(due) FROM durable_due"},
		job.OverdueActors: {
			"min(wake) FROM durable_due WHERE wake <> 0", "0 FROM durable_user WHERE user IS NULL",
			"min(wake) FROM room_actor WHERE wake <> 0", "0 FROM room_erased",
		},
	} {
		column := "min("
		for _, time := range times {
			column += fmt.Sprintf("coalesce((SELECT %s), %d), ", time, int64(never))
		}
		columns = append(columns, fmt.Sprintf("%s%d)", column, int64(never)))
	}
	return "SELECT " + strings.Join(columns, ", ")
}()

// ReadDeadlines works only on SQLite.
func ReadDeadlines(ctx context.Context, b Backend) (d job.Deadlines, err error) {
	var fields []any
	for i := range d {
		fields = append(fields, &d[i])
	}
	err = b.Poll(ctx, func(ctx context.Context, tx Tx) error {
		return tx.QueryRowContext(ctx, selectDeadlines).Scan(fields...)
	})
	return d, err
}
