package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/archive"
	"github.com/kith-nearby/kith/presence"
)

// HistoryOptions says where history is stored. The zero value keeps it beside the other tables.
type HistoryOptions struct {
	// URL names a database for history alone.
	URL string
	// ArchiveURL is s3://BUCKET/PREFIX. The endpoint and credentials come from the AWS variables.
	ArchiveURL string
	// ArchiveAfter is the time from the end of a day, in UTC, until it is archived.
	ArchiveAfter time.Duration
}

// history keeps fixes in tiers: history_fresh, history_pack and the archive.
// Rows only move towards the archive, and enter a tier before they leave the previous one.
// Reading or deleting in that order therefore misses nothing.
type history struct {
	main    *DB // has the users and old_history
	server  *DB // has the other tables; main unless HistoryOptions.URL is set
	pool    *pool
	archive *archive.Store // nil = none is configured

	archiveAfter time.Duration
	buffers      sync.Pool    // of *appendBuffers
	phase        atomic.Int32 // as last read
	owned        atomic.Bool  // this handle has found its database to own the archive
	public       atomic.Bool  // the archive was last found readable without credentials
	now          func() time.Time
	step         int           // fixes packed or converted in one transaction
	stalled      time.Duration // how long an append may wait for its client before awaitAppends ends it
	renewal      time.Duration // the age at which the archive's owner record is written again
	takeover     time.Duration // the age at which it passes to another server at the same URL

	ids       usedIDs
	idsWithin time.Duration // how long the creation of a user waits for a separate history database

	renewing sync.Mutex // held by renewStore
	followed string     // the start of the store's server when that last owned a separate history database
}

func newHistory(db *DB) (h *history, err error) {
	o := db.o.History
	h = &history{
		main: db, server: db, pool: db.historyPool, archiveAfter: o.ArchiveAfter,
		now: time.Now, step: 32_768, stalled: db.o.Timeout, renewal: 25 * time.Second, takeover: 2 * time.Minute,
		idsWithin: cmp.Or(db.o.idsWithin, time.Second),
	}
	if o.ArchiveURL != "" {
		if h.archive, err = archive.Open(o.ArchiveURL, os.Getenv, db.o.Timeout); err != nil {
			return nil, fmt.Errorf("history.archive_url: %w", err)
		}
	}
	if o.URL != "" {
		if h.server, err = newDB(o.URL, db.o); err != nil {
			return nil, fmt.Errorf("history.url: %w", err)
		}
		h.pool = h.server.pool
		h.server.workers.Go(h.server.evictLoop)
	}
	return h, nil
}

func (h *history) close() {
	if h.archive != nil {
		h.archive.Close()
	}
	if h.server != h.main {
		_ = h.server.Close() // cannot fail
	}
}

var errNoArchive = errors.New("part of history is in an archive, but history.archive_url is not set")

const (
	dayMillis  = 24 * 60 * 60 * 1000
	bucketSize = 4096 // user ids; the SQL below has it as a literal
)

func dayOf(ts presence.Millis) int64 {
	day := int64(ts) / dayMillis
	if ts%dayMillis < 0 {
		day--
	}
	return day
}

func dayStart(day int64) presence.Millis {
	if day < math.MinInt64/dayMillis {
		return math.MinInt64
	}
	return presence.Millis(day * dayMillis)
}

// span is a user's history from first to last, both included.
type span struct {
	user        presence.UserID
	first, last presence.Millis
}

func (s span) holds(r *row) bool {
	return r.User == s.user && s.first <= r.Fix.TS && r.Fix.TS <= s.last
}

// wholeDay returns the span of a day, for no user.
func wholeDay(day int64) span {
	s := span{first: dayStart(day), last: math.MaxInt64}
	if day < dayOf(math.MaxInt64) {
		s.last = dayStart(day+1) - 1
	}
	return s
}

// expiry hides what retention has not removed yet.
type expiry struct {
	before   presence.Millis
	revision int64
}

// hides reports whether a row that was stored at revision has expired.
func (e expiry) hides(r *row, revision int64) bool {
	return r.Fix.TS < e.before && revision < e.revision
}

// HistoryStatus says how far the background work on history is behind.
type HistoryStatus struct {
	Converting bool          // old_history is not converted yet
	Unpacked   time.Duration // since the oldest partition of fresh fixes was opened
	Unarchived int           // objects that are due to be written
	Deleting   time.Duration // the age of the oldest deletion that the archive does not reflect
	Public     bool          // the archive can be read without credentials, so it gets no fixes
}

// HistoryStatus reads the state of the background work.
func (db *DB) HistoryStatus(ctx context.Context) (s HistoryStatus, err error) {
	h := db.history
	p, _, err := h.readPhase(ctx, 0)
	if err != nil {
		return s, err
	}
	var unpacked, deleting float64
	err = h.read(ctx, func(t *tx) error {
		t.scan(`SELECT extract(epoch FROM now() - coalesce(closed_opened, opened))::float8,
			coalesce(extract(epoch FROM now() - least((SELECT min(since) FROM history_deletion),
				(SELECT min(due) FROM history_garbage WHERE due <= now())))::float8, 0) FROM history_state`, nil, &unpacked, &deleting)
		if h.archive != nil {
			t.scan("SELECT count(*) FROM history_bucket WHERE packed > archived AND day < $1", args{h.firstOpenDay()}, &s.Unarchived)
		}
		return nil
	})
	s.Converting, s.Unpacked, s.Deleting = p != converted, time.Duration(unpacked*1e9), time.Duration(deleting*1e9)
	s.Public = h.public.Load()
	return s, err
}
