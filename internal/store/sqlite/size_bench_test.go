package sqlite

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// BenchmarkHistorySize reports the disk space of a compacted fix. 10,000 users walk for two hours,
// and send their position, accuracy, speed and heading every 30 seconds.
func BenchmarkHistorySize(b *testing.B) {
	const (
		users, rounds = 10_000, 240
		start, period = 1_760_000_000_000, 30_000
		stride        = 4_000 // about 40 m
	)
	db := benchOpen(b)
	populate(b, db, users)
	random := rand.New(rand.NewPCG(1, 2))
	walkers := make([]geo.Point, users)
	for i := range walkers {
		walkers[i] = geo.Point{Lat: random.Int32N(600_000_000), Lng: random.Int32N(1_700_000_000)}
	}
	for round := range rounds {
		group := make([]*model.Batch, users)
		for i := range group {
			at := &walkers[i]
			at.Lat += random.Int32N(2*stride) - stride
			at.Lng += random.Int32N(2*stride) - stride
			taken := presence.Millis(start + round*period + i*period/users + random.IntN(200))
			group[i] = &model.Batch{User: presence.UserID(i + 1), Device: "default", Fixes: []model.Fix{{
				At: *at, Seq: uint64(round + 1), TS: taken, Sent: taken,
				Accuracy: 5 + 20*random.Float32(), Speed: 2 * random.Float32(), Heading: 360 * random.Float32(),
				Altitude: presence.Unset(), Battery: presence.Unset(),
			}}}
		}
		require.NoError(b, db.Append(b.Context(), group))
	}
	settled(b, db)
	fixes := count(b, db, "SELECT sum(rows) FROM pack")
	size := count(b, db, "SELECT sum(pgsize) FROM dbstat JOIN sqlite_schema USING (name) WHERE tbl_name = 'pack'")
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(size)/float64(fixes), "B/fix")
}
