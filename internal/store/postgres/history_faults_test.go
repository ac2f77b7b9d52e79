package postgres

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/presence"
)

func readAll(t *testing.T, db *DB, user presence.UserID) (rows []store.HistoryRow) {
	t.Helper()
	for q := (store.HistoryQuery{User: user, Limit: 1000}); ; {
		page, err := db.Query(t.Context(), q)
		require.NoError(t, err)
		if rows, q.Cursor = append(rows, page.Rows...), page.Next; page.Next == "" {
			return rows
		}
	}
}

// walkers are users of two buckets whose fixes are a function of their number.
type walkers struct {
	t     *testing.T
	db    *DB
	users []presence.UserID
	next  int // fixes with lower numbers have been acknowledged
}

func newWalkers(t *testing.T, db *DB, users int) *walkers {
	w := &walkers{t: t, db: db}
	must(db.pool.Exec(fmt.Sprint(`ALTER TABLE "user" ALTER id RESTART WITH `, bucketSize-users/2)))
	for i := range users {
		w.users = append(w.users, newUser(t, db, fmt.Sprint("walker-", i)))
	}
	return w
}

// walk returns fix n. There are 100 a day, from three days before the contract's time. Every seventh is displaced.
func walk(n int) model.Fix {
	ts := presence.Millis(contractTime - 3*dayMillis + n*dayMillis/100)
	f := model.Fix{At: geo.Point{Lat: 470_000_000 + int32(n), Lng: -int32(n) * 977}, Seq: uint64(n), TS: ts, Sent: ts, Accuracy: float32(n % 9), Speed: 1.5}
	if n%7 == 0 {
		f.Sent += 90_000
	}
	return f
}

// add appends more fixes of each user, and resends the last ones.
func (w *walkers) add(fixes int) { w.addWith(w.db.Append, fixes) }

func (w *walkers) addWith(store func(context.Context, []*model.Batch) error, fixes int) {
	var batches []*model.Batch
	for _, user := range w.users {
		b := &model.Batch{User: user, Device: "phone"}
		for n := max(0, w.next-10); n < w.next+fixes; n++ {
			f := walk(n)
			if n < w.next {
				f.TS, f.Speed = f.Sent, 99
			}
			b.Fixes = append(b.Fixes, f)
		}
		batches = append(batches, b)
	}
	require.NoError(w.t, store(w.t.Context(), batches))
	w.next += fixes
}

// requireFixes checks that a user has exactly the fixes from first on.
func (w *walkers) requireFixes(user presence.UserID, first int) {
	w.t.Helper()
	var want []store.HistoryRow
	for n := first; n < w.next; n++ {
		want = append(want, store.HistoryRow{Device: "phone", Fix: walk(n)})
	}
	require.Equal(w.t, want, readAll(w.t, w.db, user))
}

func (w *walkers) requireAll() {
	w.t.Helper()
	for _, user := range w.users {
		w.requireFixes(user, 0)
	}
}

func (w *walkers) count(from string, a ...any) (n int) {
	err := w.db.history.pool.QueryRow("SELECT count(*) FROM "+from, a...).Scan(&n)
	return must(n, err)
}

// requireArchived checks that only the bucket has rows, that it has no object besides
// those of the catalog, and that DuckDB finds there what queries return.
func (w *walkers) requireArchived(bucket *s3test.Prefix) {
	w.t.Helper()
	for _, table := range []string{"old_history", "history_fresh", "history_pack", "history_day", "history_deletion", "history_upload"} {
		require.Zero(w.t, w.count(table), table)
	}
	keys := bucket.Keys()
	require.Equal(w.t, len(keys), w.count("history_bucket WHERE key IS NOT NULL"), "%q", keys)
	type fix struct {
		User, Device  string
		Seq, TS, Sent int64
		Lat, Lng      float64
		Acc, Speed    float32
	}
	var want, got []fix
	for _, user := range w.users {
		for _, r := range readAll(w.t, w.db, user) {
			lat, lng := r.Fix.At.Degrees()
			public := string(must(w.db.UserByID(w.t.Context(), user)).Public)
			want = append(want, fix{public, string(r.Device), int64(r.Fix.Seq), int64(r.Fix.TS), int64(r.Fix.Sent), lat, lng, r.Fix.Accuracy, r.Fix.Speed})
		}
	}
	bucket.Query(`SELECT "user", device, seq::bigint AS seq, epoch_ms(ts) AS ts, epoch_ms(coalesce(sent, ts)) AS sent, lat, lng, acc, speed
		FROM archive WHERE day = make_timestamp_ms(epoch_ms(ts))::date AND bucket = user_id // 4096 ORDER BY user_id, ts`, &got)
	require.Equal(w.t, want, got)
}

func isUpload(r *http.Request) bool {
	return r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, ".parquet")
}

// compactVariable makes the test binary a process that compacts the store at this URL.
const compactVariable = "KITH_TEST_COMPACT"

// compactForever prints each step, and exits when its parent closes standard input.
func compactForever(address string) {
	go func() {
		_, _ = os.Stdin.Read(make([]byte, 1))
		os.Exit(0)
	}()
	ctx := context.Background()
	db := must(Open(ctx, address, Options{Timeout: time.Minute}))
	withArchive(db, &s3test.Prefix{URL: os.Getenv("ARCHIVE"), Variables: os.Environ()}, time.Minute)
	db.history.step = 40
	progress := func(step string, _ int) { fmt.Println(step) }
	for {
		must(0, db.PackHistory(ctx, true, progress))
		must(0, db.ArchiveHistory(ctx, progress))
		fmt.Println("done")
	}
}

func TestS4_KilledWhileHistoryMoves(t *testing.T) {
	t.Parallel()
	address, bucket := pgtest.Empty(t), s3test.New(t)
	w := newWalkers(t, withArchive(unconverted(t, address), bucket, time.Minute), 6)
	w.addWith(w.db.appendOld, 150)
	// run starts a process, and kills it at a step or, for "upload", once an object is stored but not in the catalog.
	run := func(step string) {
		cmd := exec.Command(os.Args[0])
		cmd.Env, cmd.Stderr = append(append(os.Environ(), bucket.Variables...), compactVariable+"="+address, "ARCHIVE="+bucket.URL), os.Stderr
		stdin, lines := must(cmd.StdinPipe()), bufio.NewScanner(must(cmd.StdoutPipe()))
		defer stdin.Close()
		require.NoError(t, cmd.Start())
		if step == "upload" {
			bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
				if !isUpload(r) {
					store.ServeHTTP(out, r)
					return
				}
				store.ServeHTTP(httptest.NewRecorder(), r)
				_ = cmd.Process.Kill()
			})
			defer bucket.Inject(nil)
		}
		for lines.Scan() && lines.Text() != step {
			require.NotEqual(t, "done", lines.Text(), "it finished before %s", step)
		}
		w.add(3) // the process is killed within one of its next steps
		_ = cmd.Process.Kill()
		require.EqualError(t, cmd.Wait(), "signal: killed")
		w.requireAll()
	}
	run("converting")
	for _, step := range []string{"packing", "upload", "archiving", "packing", "upload"} {
		w.add(60)
		run(step)
	}
	require.NoError(t, compact(t.Context(), w.db))
	w.requireAll()
	w.requireArchived(bucket)
}

func TestS4_ArchiveFails(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]s3test.Fault{"Down": s3test.Down, "Slow": s3test.Slow, "Midway": s3test.Midway} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, address, bucket := t.Context(), pgtest.URL(t), s3test.New(t)
			w := newWalkers(t, withArchive(open(t, address, Options{}), bucket, time.Minute), 2)
			impatient := withArchive(open(t, address, Options{}), bucket, 200*time.Millisecond)
			w.add(100)
			require.NoError(t, compact(ctx, w.db))
			w.add(200)

			bucket.Inject(fault)
			require.ErrorIs(t, compact(ctx, impatient), store.ErrUnavailable) // it needs to read an object
			w.add(20)
			page, err := impatient.Query(ctx, store.HistoryQuery{User: w.users[0], Limit: 1000})
			require.ErrorIs(t, err, store.ErrUnavailable)
			require.Empty(t, page.Rows)
			require.Len(t, must(impatient.Query(ctx, store.HistoryQuery{User: w.users[0], From: walk(250).TS, Limit: 1000})).Rows, 70)

			bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
				if !isUpload(r) {
					store.ServeHTTP(out, r)
					return
				}
				fault(out, r, store)
			})
			require.ErrorIs(t, compact(ctx, impatient), store.ErrUnavailable)
			w.requireAll()

			bucket.Inject(nil)
			require.NoError(t, compact(ctx, w.db))
			w.requireAll()
			w.requireArchived(bucket)
		})
	}
}

func TestMissingObjectFailsOnlyItsQueries(t *testing.T) {
	t.Parallel()
	ctx, address, bucket := t.Context(), pgtest.URL(t), s3test.New(t)
	w := newWalkers(t, withArchive(open(t, address, Options{}), bucket, time.Minute), 2)
	w.add(30)
	require.NoError(t, compact(ctx, w.db))
	require.ErrorIs(t, errOf(open(t, address, Options{}).Query(ctx, store.HistoryQuery{User: w.users[0]})), errNoArchive)

	w.add(200)
	require.NoError(t, w.db.history.archive.Remove(ctx, slices.Min(bucket.Keys())))
	require.ErrorContains(t, compact(ctx, w.db), "does not exist")
	require.ErrorContains(t, errOf(w.db.Query(ctx, store.HistoryQuery{User: w.users[0]})), "does not exist")
	w.requireFixes(w.users[1], 0)
	require.Equal(t, 1, must(w.db.HistoryStatus(ctx)).Unarchived)
}

func TestG8_ErasureReachesEveryTierAndDelaysNoAppend(t *testing.T) {
	t.Parallel()
	ctx, address, bucket := t.Context(), pgtest.URL(t), s3test.New(t)
	w := newWalkers(t, withArchive(open(t, address, patient), bucket, time.Minute), 4)
	w.add(150)
	require.NoError(t, compact(ctx, w.db))
	w.add(150)
	require.NoError(t, w.db.PackHistory(ctx, true, silent))
	w.add(20)

	// One append has begun before the erasure, and the erasure itself holds the erase lock.
	gone := w.users[0]
	began, proceed := make(chan struct{}), make(chan struct{})
	var all sync.WaitGroup
	release := sync.OnceFunc(func() { close(proceed) })
	defer all.Wait()
	defer release()
	other := open(t, address, patient)
	all.Go(func() {
		assert.NoError(t, other.write(ctx, other.appendPool, transact(func(tx *tx) error {
			tx.exec(other.lockSQL(shared, appendKey))
			err := tx.flush()
			close(began)
			<-proceed
			var late packs
			late.add([]row{{User: gone, Fix: walk(1000)}}, 1, inPart(1))
			return errors.Join(err, tx.copy("history_fresh", &late))
		}, "COMMIT")))
	})
	<-began
	blocker := must(pgx.Connect(ctx, address))
	defer func() { _ = blocker.Close(context.Background()) }()
	must(blocker.Exec(ctx, "BEGIN; LOCK TABLE erasing IN EXCLUSIVE MODE"))
	all.Go(func() {
		assert.NoError(t, errOf(w.db.Erase(ctx, gone)))
		assert.NoError(t, w.db.EraseHistory(ctx, gone))
	})
	eventually(t, func() bool { return connections(other, w.db, "wait_event_type = 'Lock'") > 0 })
	w.add(1)
	must(blocker.Exec(ctx, "COMMIT"))
	eventually(t, func() bool { return w.count("history_erased") == 1 })
	w.add(1)
	require.Empty(t, readAll(t, w.db, gone))
	require.Equal(t, 1, w.count("erasing"), "it waits for the running append")
	release()
	all.Wait()

	w.add(1)
	for _, table := range []string{"history_fresh", "history_pack", "history_displaced", "erasing"} {
		require.Zero(t, w.count(table+` WHERE "user" = $1`, int64(gone)), table)
	}
	require.Empty(t, readAll(t, w.db, newUser(t, w.db, "walker-0")), "the id has a new owner")
	require.Positive(t, must(w.db.HistoryStatus(ctx)).Deleting)
	w.users = w.users[1:]
	require.NoError(t, compact(ctx, w.db))
	w.requireAll()
	w.requireArchived(bucket)
	require.Zero(t, must(w.db.HistoryStatus(ctx)).Deleting)
}

func TestStalledAppendDoesNotHoldUpPacking(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := open(t, address, Options{})
	db.history.stalled = 0
	stalled := must(pgx.Connect(ctx, address))
	defer func() { _ = stalled.Close(context.Background()) }()
	must(stalled.Exec(ctx, "BEGIN;"+db.lockSQL(shared, appendKey)))
	require.NoError(t, db.PackHistory(ctx, true, silent))
	require.Error(t, stalled.Ping(ctx))
}

func TestDeletionDuringAnUpload(t *testing.T) {
	t.Parallel()
	ctx, bucket := t.Context(), s3test.New(t)
	w := newWalkers(t, withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute), 1)
	w.add(50)
	user := w.users[0]
	var once sync.Once
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		if !isUpload(r) {
			store.ServeHTTP(out, r)
			return
		}
		once.Do(func() {
			assert.NoError(t, w.db.DeleteHistory(ctx, user, math.MinInt64, walk(20).TS))
			again := &model.Batch{User: user, Device: "phone", Fixes: []model.Fix{walk(18), walk(19)}}
			assert.NoError(t, w.db.Append(ctx, []*model.Batch{again}))
			assert.NoError(t, w.db.PackHistory(ctx, true, silent))
		})
		store.ServeHTTP(out, r)
	})
	require.NoError(t, w.db.PackHistory(ctx, true, silent))
	require.NoError(t, w.db.ArchiveHistory(ctx, func(string, int) { w.requireFixes(user, 18) }))
	w.requireArchived(bucket)
}

func TestAnUploadThatEndsDuringItsRemovalIsRemovedAgain(t *testing.T) {
	t.Parallel()
	ctx, bucket := t.Context(), s3test.New(t)
	w := newWalkers(t, withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute), 1)
	w.add(20)
	require.NoError(t, w.db.PackHistory(ctx, true, silent))
	late := &rewrite{h: w.db.history, day: dayOf(walk(0).TS), bucket: int64(w.users[0]) / bucketSize}
	uploading, removed, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
	start, finish := sync.OnceFunc(func() { close(uploading) }), sync.OnceFunc(func() { close(removed) })
	bucket.Inject(func(out http.ResponseWriter, r *http.Request, store http.Handler) {
		its := strings.HasSuffix(r.URL.Path, path.Base(late.key))
		if its && isUpload(r) {
			start()
			<-removed
		}
		store.ServeHTTP(out, r)
		if its && r.Method == http.MethodDelete {
			finish()
			<-ended
		}
	})
	go func() {
		defer close(ended)
		assert.NoError(t, late.run(ctx))
	}()
	<-uploading
	require.NoError(t, compact(ctx, w.db))
	w.requireArchived(bucket)
}

func TestSeveralProcessesCompactAtOnce(t *testing.T) {
	t.Parallel()
	address, bucket := pgtest.Empty(t), s3test.New(t)
	w := newWalkers(t, withArchive(unconverted(t, address), bucket, time.Minute), 4)
	w.addWith(w.db.appendOld, 100)
	var all sync.WaitGroup
	defer all.Wait()
	for range 2 {
		db := withArchive(open(t, address, Options{Timeout: time.Minute}), bucket, time.Minute)
		db.history.step = 50
		all.Go(func() {
			for range 4 {
				assert.NoError(t, compact(t.Context(), db))
			}
		})
	}
	for range 10 {
		w.add(10)
		w.requireFixes(w.users[0], 0)
	}
	all.Wait()
	require.NoError(t, compact(t.Context(), w.db))
	w.requireAll()
	w.requireArchived(bucket)
}

// A conversion reads the old table on a second connection while it holds the lock of history.
func TestASlowConversionIsNotTakenForAStalledNode(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.Empty(t)
	w := newWalkers(t, unconverted(t, address), 1)
	w.addWith(w.db.appendOld, 10)
	first, second := open(t, address, patient), open(t, address, patient)
	slow := connect(t, address, "BEGIN; LOCK old_history")
	var all sync.WaitGroup
	defer all.Wait()
	defer slow.Close(ctx)
	for _, db := range []*DB{first, second} {
		all.Go(func() { assert.NoError(t, db.PackHistory(ctx, true, silent)) })
	}
	eventually(t, func() bool {
		return number(t, address, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'advisory' AND "+
			fmt.Sprintf("query_start < now() - interval '%d ms' AND ", (stalledAfter+3*evictEvery).Milliseconds())+sameStore) > 0 || t.Failed()
	})
}

func TestRetentionDropsPartitionsAndObjects(t *testing.T) {
	t.Parallel()
	ctx, bucket := t.Context(), s3test.New(t)
	w := newWalkers(t, withArchive(open(t, pgtest.URL(t), Options{}), bucket, time.Minute), 2)
	w.db.history.archiveAfter = 24 * time.Hour
	w.add(400)
	require.NoError(t, compact(ctx, w.db))
	require.Len(t, bucket.Keys(), 2*2)
	require.Equal(t, 3, w.count("history_day"))

	for first, days := range []int{3, 2} {
		first = 90 + 200*first
		must(w.db.Prune(ctx, walk(first).TS, 1))
		w.requireFixes(w.users[0], first)
		require.NoError(t, compact(ctx, w.db))
		require.Len(t, bucket.Keys(), 2*(days-2))
		require.Equal(t, days, w.count("pg_inherits WHERE inhparent = 'history_pack'::regclass")-1)
		require.Zero(t, w.count("history_displaced WHERE ts < $1", int64(walk(first).TS)))
	}
}

func TestManyPartitions(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	db := open(t, pgtest.URL(t), Options{})
	ann := newUser(t, db, "ann")
	for day := 0; day < 72; day += 4 {
		b := &model.Batch{User: ann}
		for i := range 4 {
			b.Fixes = append(b.Fixes, model.Fix{TS: dayStart(int64(20_000 + day + i))})
		}
		db.history.now = func() time.Time { return time.UnixMilli(int64(b.Fixes[2].TS)) }
		require.NoError(t, db.Append(ctx, []*model.Batch{b}))
		require.NoError(t, db.PackHistory(ctx, true, silent))
	}
	require.Equal(t, 72, (&walkers{db: db}).count("history_day"))
	require.Len(t, readAll(t, db, ann), 72)
	require.NoError(t, db.DeleteHistory(ctx, ann, dayStart(20_001), dayStart(20_071)))
	require.Len(t, readAll(t, db, ann), 2)
}

func TestOnlyClosedHoursArePacked(t *testing.T) {
	t.Parallel()
	w := newWalkers(t, open(t, pgtest.URL(t), Options{}), 1)
	w.add(10)
	for _, c := range []struct {
		opened string
		packed bool
	}{{"now() + interval '10 minutes'", false}, {"now() - interval '1 hour'", true}} {
		must(w.db.pool.Exec("UPDATE history_state SET opened = " + c.opened))
		require.NoError(t, w.db.PackHistory(t.Context(), false, silent))
		require.Equal(t, c.packed, w.count("history_fresh") == 0)
		w.requireAll()
	}
}

func TestHistoryBelongsToOneStore(t *testing.T) {
	t.Parallel()
	ctx, address, own := t.Context(), pgtest.URL(t), pgtest.Empty(t)
	at := func(history string) Options { return Options{History: HistoryOptions{URL: history}, Wait: true} }
	require.NoError(t, must(Open(ctx, address, Options{})).Close())
	db := open(t, address, at(own)) // the unused tables are replaced
	ann, bob := newUser(t, db, "ann"), newUser(t, db, "bob")
	require.NoError(t, db.Append(ctx, fixes(bob, 0, 5)))
	require.Zero(t, number(t, address, "SELECT count(to_regclass('history_fresh'))"))

	require.ErrorIs(t, errOf(Open(ctx, address, at(""))), errHistoryElsewhere)
	require.ErrorIs(t, errOf(Open(ctx, address, at(pgtest.Empty(t)))), errHistoryElsewhere)
	require.ErrorIs(t, errOf(Open(ctx, pgtest.URL(t), at(own))), errForeignHistory)

	// The store is restored to a time before bob existed.
	pgtest.Exec(t, address, fmt.Sprintf(`DELETE FROM "user" WHERE id > %d; ALTER TABLE "user" ALTER id RESTART WITH %d`, ann, bob))
	require.Greater(t, newUser(t, open(t, address, at(own)), "carol"), bob)

	used := pgtest.URL(t)
	db = open(t, used, Options{})
	require.NoError(t, db.Append(ctx, fixes(newUser(t, db, "ann"), 0, 5)))
	require.ErrorIs(t, errOf(Open(ctx, used, at(pgtest.Empty(t)))), errHistoryLeft)
	require.Len(t, readAll(t, open(t, used, at(strings.Replace(used, "postgres://", "postgresql://", 1))), 1), 5)
}
