package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
)

// A copy of a store has the ids that link the original to its history. A separate history
// database therefore also records what a copy lacks (G12).
const (
	storeRenewal  = 10 * time.Second // how often each process checks the record
	storeTakeover = 30 * time.Second // the age at which the record shows that its store is not in use
	standbyLag    = time.Minute      // the renewals that an asynchronous standby may lose in a failover
	maxAddresses  = 8

	// storeLease is a row of lease that is always expired. Its expiry is the last renewal.
	storeLease = "'history-owner'"

	// storeRow selects the record. It is kept as the displaced fix of user 0, who cannot exist,
	// at a time that never expires. Earlier releases ignore that row, and it needs no migration.
	storeRow = `history_displaced WHERE "user" = 0`

	insertStoreRow = `INSERT INTO history_displaced ("user", stamp, seq, ts, device) VALUES (0, 0, 0, 9223372036854775807, $1)`
)

// storeRecord describes the store that owns a history database.
type storeRecord struct {
	System    string   `json:"system"`    // "" if the role may not call pg_control_system
	OIDs      string   `json:"oids"`      // like System, they differ in a logical copy
	Started   string   `json:"started"`   // differs in a physical copy, and after a restart or failover
	Server    string   `json:"server"`    // the server's own address
	Addresses []string `json:"addresses"` // each HOST:PORT/DATABASE by which it was reached, the latest first
	Renewed   int64    `json:"renewed"`   // Unix milliseconds on the history server's clock; stored in the store first
}

// foreignStore says why a store may not use a history database.
type foreignStore struct {
	reason    string
	temporary bool // a retry may succeed
}

func (e *foreignStore) Error() string {
	if e.temporary {
		return e.reason
	}
	return e.reason + "; a copy must not keep the original's history.url. If this store is or replaces the original, " +
		"run kith history adopt --set history.archive_url="
}

func (e *foreignStore) Is(target error) bool { return e.temporary && target == store.ErrUnavailable }

func refuseStore(format string, a ...any) error {
	return &foreignStore{reason: fmt.Sprintf(format, a...)}
}

// tenure compares the record of a history database with this store.
type tenure struct {
	text   string       // "" = there is no record
	record *storeRecord // nil = there is none
	self   storeRecord
	now    int64
}

func (o *tenure) age() time.Duration { return time.Duration(o.now-o.record.Renewed) * time.Millisecond }

// check returns a *foreignStore unless this store is the recorded one. followed is the start
// of the server that this process last found to be the owner, if any.
func (o *tenure) check(followed string) error {
	r, self := o.record, &o.self
	at := strings.Join(r.Addresses, ", ")
	lost := time.Duration(r.Renewed-self.Renewed) * time.Millisecond
	switch {
	case r.OIDs == "":
		return refuseStore("the record of the history's owner is damaged")
	case r.OIDs != self.OIDs, r.System != self.System && r.System != "" && self.System != "":
		return refuseStore("this history belongs to another store, last at %s, of which this one is a copy or a restored backup", at)
	case r.Started == self.Started && (lost <= 0 || self.Renewed == 0):
	case r.Started == followed && followed != self.Started: // the server restarted or failed over under this process
	case !slices.ContainsFunc(self.Addresses, func(a string) bool { return slices.Contains(r.Addresses, a) }):
		return refuseStore("this history belongs to the store at another address, %s, so this one is a copy or was moved", at)
	case lost > standbyLag, r.Started == self.Started:
		return refuseStore("this history belongs to a later state of the store, last at %s, so this one is a copy or was restored", at)
	case lost <= 0 && r.Server == self.Server: // a restart
	case o.age() < storeTakeover:
		return &foreignStore{temporary: true, reason: fmt.Sprintf("the server at store.url has changed, and the previous one may still use this history; "+
			"if it does not, try again in %v", (storeTakeover - o.age()).Round(time.Second))}
	}
	return nil
}

// onControl runs a transaction on the pool that stays usable while a history database is barred.
func (db *DB) onControl(ctx context.Context, do func(*tx) error) error {
	return db.use(ctx, db.control, transact(do, "COMMIT"))
}

// readTenure needs the tables of both databases.
func (h *history) readTenure(ctx context.Context) (*tenure, error) {
	o := &tenure{}
	// The record is read first, so that it is never newer than its owner's lease.
	if err := h.server.onControl(ctx, scanOnly("SELECT coalesce(max(device), ''), "+dialect.NowMillis+" FROM "+storeRow, nil, &o.text, &o.now)); err != nil {
		return nil, err
	}
	if o.text != "" {
		o.record = &storeRecord{}
		_ = json.Unmarshal([]byte(o.text), o.record) // a damaged record matches no store
	}
	return o, h.readSelf(ctx, &o.self)
}

// readSelf describes this store.
func (h *history) readSelf(ctx context.Context, self *storeRecord) error {
	for _, host := range h.main.hosts {
		self.Addresses = append(self.Addresses, host.address+"/"+h.main.config.Database)
	}
	return h.main.onControl(ctx, func(t *tx) error {
		var identifies bool
		t.scan(`SELECT concat_ws('/', (SELECT oid FROM pg_database WHERE datname = current_database()), 'store_history'::regclass::oid),
			`+serverStart+`, concat_ws(':', host(inet_server_addr()), current_setting('port')),
			coalesce((SELECT expires FROM lease WHERE name = `+storeLease+`), 0), has_function_privilege('pg_control_system()', 'EXECUTE')`, nil,
			&self.OIDs, &self.Started, &self.Server, &self.Renewed, &identifies)
		if err := t.flush(); err != nil {
			return err
		}
		if identifies {
			t.scan("SELECT (pg_control_system()).system_identifier::text", nil, &self.System)
		}
		return nil
	})
}

// paired reports whether both databases have their tables. It fails if those belong to different stores.
func (h *history) paired(ctx context.Context) (bool, error) {
	var ids [2]string
	for i, side := range [...]struct {
		db    *DB
		table string
	}{{h.main, "store_history"}, {h.server, "history_state"}} {
		if err := side.db.onControl(ctx, func(t *tx) error {
			var exists bool
			t.scan("SELECT "+hasTable, args{side.table}, &exists)
			if err := t.flush(); err != nil || !exists {
				return err
			}
			t.scan("SELECT store::text FROM "+side.table, nil, &ids[i])
			return nil
		}); err != nil || ids[i] == "" {
			return false, err
		}
	}
	if ids[0] != ids[1] {
		return false, errForeignHistory
	}
	return true, nil
}

// checkStore returns an error unless this store owns the history database, or may claim it. It changes nothing.
func (h *history) checkStore(ctx context.Context) error {
	if paired, err := h.paired(ctx); !paired {
		return err
	}
	o, err := h.readTenure(ctx)
	switch {
	case err != nil:
		return err
	case o.record != nil:
		return o.check("")
	}
	if same, err := h.besideStore(ctx); same || err != nil {
		return err
	}
	// An upgrade is often tried on a copy first. Nothing reliably tells that from the original,
	// whose nodes may be stopped, or hidden by a pooler.
	return refuseStore("this history records no owner, because release 0.5 wrote it or its tables were moved, and this store may be a copy")
}

var errStoreChanged = &foreignStore{temporary: true, reason: "another process is changing the owner of this history; try again"}

// writeStore replaces the record that o has read by one of this store, which also answers at some earlier addresses.
func (h *history) writeStore(ctx context.Context, o *tenure, earlier []string) error {
	next := o.self
	for _, address := range earlier {
		if !slices.Contains(next.Addresses, address) {
			next.Addresses = append(next.Addresses, address)
		}
	}
	next.Addresses = next.Addresses[:min(len(next.Addresses), maxAddresses)]
	if next.Renewed = o.now; o.record != nil {
		next.Renewed = max(o.now, o.record.Renewed+1)
	}
	if err := h.main.write(ctx, h.main.control, transact(func(t *tx) error {
		// A crash can keep the server's start time, and must not lose a renewal (G18).
		t.exec(`INSERT INTO lease (name, holder, expires) VALUES (`+storeLease+`, '', $1)
			ON CONFLICT (name) DO UPDATE SET expires = greatest(lease.expires, $1)`, next.Renewed)
		return nil
	}, "COMMIT")); err != nil {
		return err
	}
	text, _ := json.Marshal(next) // cannot fail
	return h.server.write(ctx, h.server.control, transact(func(t *tx) error {
		var replaced string
		t.exec(h.server.lockSQL(exclusive, storeKey))
		t.scan("WITH old AS (DELETE FROM "+storeRow+" RETURNING device) SELECT coalesce(max(device), '') FROM old", nil, &replaced)
		if err := t.flush(); err != nil {
			return err
		}
		if replaced != o.text {
			return errStoreChanged
		}
		t.exec(insertStoreRow, string(text))
		return nil
	}, "COMMIT"))
}

// renewStore confirms that this store owns the history database, and claims one that has no
// owner. While it belongs to another store, this process can neither read nor change history.
func (h *history) renewStore(ctx context.Context) error {
	h.renewing.Lock()
	defer h.renewing.Unlock()
	for attempt := 1; ; attempt++ {
		o, err := h.readTenure(ctx)
		if err != nil {
			return err
		}
		var addresses []string
		if o.record != nil {
			if err := o.check(h.followed); err != nil {
				h.server.barred.Store(&foreignStore{reason: err.Error(), temporary: true})
				return err
			}
			addresses = o.record.Addresses
		}
		if o.record == nil || o.record.Started != o.self.Started || o.age().Abs() > storeRenewal/2 || !slices.Contains(addresses, o.self.Addresses[0]) {
			err = h.writeStore(ctx, o, addresses)
		}
		if err == nil {
			h.followed = o.self.Started
			h.server.barred.Store(nil)
			return h.compareIDs(ctx)
		}
		if !errors.Is(err, errStoreChanged) || attempt == 5 {
			return err
		}
	}
}

// renewLoop keeps the record of a separate history database current.
func (h *history) renewLoop() {
	if db := h.main; h.server != db {
		j := job.Job{Name: "history-owner", Failure: "store: cannot use the database at history.url", Every: storeRenewal}
		j.Run(db.life, db.o.Logger, job.Periodic(h.renewStore))
	}
}
