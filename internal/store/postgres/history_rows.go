package postgres

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store/internal/pack"
	"github.com/kith-nearby/kith/presence"
)

type row = pack.Row

// identity is equal for all copies of a fix (S4).
type identity struct {
	user   presence.UserID
	stamp  presence.Millis
	seq    uint64
	device model.DeviceID
}

func identityOf(r *row) identity { return identity{r.User, r.Fix.Stamp(), r.Fix.Seq, r.Device} }

func compareIdentities(a, b row) int {
	return cmp.Or(cmp.Compare(a.User, b.User), strings.Compare(string(a.Device), string(b.Device)),
		cmp.Compare(a.Fix.Seq, b.Fix.Seq), cmp.Compare(a.Fix.Stamp(), b.Fix.Stamp()))
}

// identities is a set.
type identities map[identity]bool

func (set identities) remove(rows []row) []row {
	if len(set) == 0 {
		return rows
	}
	return slices.DeleteFunc(rows, func(r row) bool { return set[identityOf(&r)] })
}

// collect adds the identities that a query returns.
func (set identities) collect(t *tx, sql string, a ...any) {
	var id identity
	var user, seq int64
	t.each(sql, a, args{&user, (*int64)(&id.stamp), &seq, (*string)(&id.device)}, func() error {
		id.user, id.seq = presence.UserID(user), uint64(seq)
		set[id] = true
		return nil
	})
}

// identityColumns returns arrays of user, stamp, seq, device and ts.
func identityColumns(rows []row) args {
	var users, stamps, seqs, times []int64
	var devices []string
	for i := range rows {
		r := &rows[i]
		users, stamps, seqs = append(users, int64(r.User)), append(stamps, int64(r.Fix.Stamp())), append(seqs, int64(r.Fix.Seq))
		devices, times = append(devices, string(r.Device)), append(times, int64(r.Fix.TS))
	}
	return args{users, stamps, seqs, devices, times}
}

// isDisplaced reports whether a row is stored at another time than its stamp. The other
// copies of a fix all have one position in the order of history.
func isDisplaced(r row) bool { return r.Fix.Stamp() != r.Fix.TS }

func displacedOf(rows []row) (displaced []row) {
	for _, r := range rows {
		if isDisplaced(r) {
			displaced = append(displaced, r)
		}
	}
	return displaced
}

// compareRows is the order of history.
func compareRows(a, b *row) int {
	switch {
	case a.User != b.User:
		return cmp.Compare(a.User, b.User)
	case a.Fix.TS != b.Fix.TS:
		return cmp.Compare(a.Fix.TS, b.Fix.TS)
	}
	return cmp.Or(strings.Compare(string(a.Device), string(b.Device)), cmp.Compare(a.Fix.Seq, b.Fix.Seq), cmp.Compare(a.Fix.Stamp(), b.Fix.Stamp()))
}

// ordered sorts rows in place, and keeps the first of those that have the same position.
func ordered(rows []row) []row {
	// Sorting small keys moves less memory than a stable sort of the rows.
	type key struct {
		user presence.UserID
		ts   presence.Millis
		from int
	}
	keys := make([]key, len(rows))
	for i := range rows {
		keys[i] = key{rows[i].User, rows[i].Fix.TS, i}
	}
	slices.SortFunc(keys, func(a, b key) int {
		switch {
		case a.user != b.user:
			return cmp.Compare(a.user, b.user)
		case a.ts != b.ts:
			return cmp.Compare(a.ts, b.ts)
		}
		return cmp.Or(compareRows(&rows[a.from], &rows[b.from]), a.from-b.from)
	})
	for start := range keys { // follow each cycle of the permutation
		i, first := start, rows[start]
		for keys[i].from != start && keys[i].from != i {
			from := keys[i].from
			rows[i], keys[i].from, i = rows[from], i, from
		}
		if i != start {
			rows[i], keys[i].from = first, i
		}
	}
	return slices.CompactFunc(rows, func(a, b row) bool { return compareRows(&a, &b) == 0 })
}

// unpack calls each with the rows of a pack that have not expired. A row is valid during the call.
func (t *tx) unpack(body []byte, revision int64, e *expiry, each func(*row)) error {
	r := &t.reader
	for r.Reset(body); r.Next(); {
		if !e.hides(&r.Row, revision) {
			each(&r.Row)
		}
	}
	return r.Err
}

// eachRow queues a query for revision and body, and unpacks its results.
func (t *tx) eachRow(sql string, a args, e *expiry, each func(*row)) {
	var revision int64
	var body pgtype.DriverBytes
	t.each(sql, a, args{&revision, &body}, func() error { return t.unpack(body, revision, e, each) })
}

// fullPack is the size at which a pack ends. Four such rows fill a page, and none is toasted.
const fullPack = 1900

// packs is the input of a binary COPY into history_fresh or history_pack.
type packs struct {
	data   []byte
	writer pack.Writer
}

// add packs rows that are in order. partOf returns the partition for a day.
func (p *packs) add(rows []row, revision int64, partOf func(day int64) int32) {
	be, start := binary.BigEndian, 0
	for i := range rows {
		first, day := &rows[start], dayOf(rows[start].Fix.TS)
		p.writer.Add(&rows[i])
		if i+1 < len(rows) && p.writer.Size() < fullPack && rows[i+1].User == first.User && dayOf(rows[i+1].Fix.TS) == day {
			continue
		}
		b := be.AppendUint16(p.begun(), 7)
		for _, v := range [...]int64{int64(first.User), revision, int64(first.Fix.TS), int64(rows[i].Fix.TS)} {
			b = be.AppendUint64(be.AppendUint32(b, 8), uint64(v))
		}
		b = be.AppendUint32(be.AppendUint32(b, 4), uint32(partOf(day)))
		b = be.AppendUint16(be.AppendUint32(b, 2), uint16(p.writer.Rows()))
		body := p.writer.Finish()
		p.data, start = append(be.AppendUint32(b, uint32(len(body))), body...), i+1
	}
}

func (p *packs) begun() []byte {
	if len(p.data) == 0 {
		return append(p.data, "PGCOPY\n\xff\r\n\x00\x00\x00\x00\x00\x00\x00\x00\x00"...)
	}
	return p.data
}

func (p *packs) finish() []byte { return append(p.begun(), 0xff, 0xff) }

func inPart(part int32) func(int64) int32 { return func(int64) int32 { return part } }

// spans lists time ranges of users, none of which crosses midnight.
type spans struct{ users, days, starts, firsts, lasts []int64 }

func byTime(f *model.Fix) presence.Millis { return f.TS }

// spansOf covers a time of each row. It is shortest for rows that are in order.
func spansOf(rows []row, timeOf func(*model.Fix) presence.Millis) (s spans) {
	for i := range rows {
		user, ts := int64(rows[i].User), timeOf(&rows[i].Fix)
		if n := len(s.users) - 1; n >= 0 && s.users[n] == user && s.days[n] == dayOf(ts) {
			s.firsts[n], s.lasts[n] = min(s.firsts[n], int64(ts)), max(s.lasts[n], int64(ts))
			continue
		}
		s.users, s.days, s.starts = append(s.users, user), append(s.days, dayOf(ts)), append(s.starts, int64(dayStart(dayOf(ts))))
		s.firsts, s.lasts = append(s.firsts, int64(ts)), append(s.lasts, int64(ts))
	}
	return s
}

func (s *spans) args() args { return args{s.users, s.days, s.starts, s.firsts, s.lasts} }

// Queries for what overlaps spans. OFFSET 0 keeps the planner from choosing another join.
const (
	fromSpans = ` FROM unnest($1::bigint[], $2::bigint[], $3::bigint[], $4::bigint[], $5::bigint[]) s (id, day, start, first, last), LATERAL `
	overlap   = `"user" = s.id AND first_ts BETWEEN s.start AND s.last AND last_ts >= s.first`

	freshInSpans = `SELECT p.*` + fromSpans + `(SELECT revision, body FROM history_fresh WHERE ` + overlap + ` OFFSET 0) p`
	packsInSpans = `SELECT p.*` + fromSpans + `(SELECT revision, body FROM history_pack WHERE ` + overlap + `
		AND part IN (0, s.day) AND part = ANY ($6::bigint[]) OFFSET 0) p`
	displacedInSpans = `SELECT d.*` + fromSpans + `(SELECT "user", stamp, seq, device FROM history_displaced
		WHERE "user" = s.id AND stamp BETWEEN s.first AND s.last OFFSET 0) d`
)

// eachPacked queues a read of the packs that overlap s.
func (t *tx) eachPacked(s *spans, e *expiry, each func(*row)) {
	parts := append([]int64{0}, s.days...)
	slices.Sort(parts)
	t.eachRow(packsInSpans, append(s.args(), slices.Compact(parts)), e, each)
}
