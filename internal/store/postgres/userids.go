package postgres

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// A restore takes the sequence of user ids back, but not a separate history database, nor the
// fixes that nodes have queued. The highest id is therefore also kept outside the store (G16).

const (
	userSequence = `pg_get_serial_sequence('"user"', 'id')::regclass`
	lastUserID   = "coalesce(pg_sequence_last_value(" + userSequence + "), 0)"
	skipUserIDs  = "SELECT setval(" + userSequence + ", $1) WHERE " + lastUserID + " < $1"
	serverStart  = "extract(epoch FROM pg_postmaster_start_time())::numeric(20, 6)::text"
)

// usedIDs is what a process knows of the user ids that have been issued.
type usedIDs struct {
	highest  atomic.Int64
	recorded atomic.Int64           // the history database has at least this
	compared atomic.Pointer[string] // the start of the store's server when its sequence was last compared with history
}

func raise(to *atomic.Int64, n int64) {
	for was := to.Load(); was < n && !to.CompareAndSwap(was, n); was = to.Load() {
	}
}

var errIDsUnknown = fmt.Errorf("%w: the store's server has restarted, and new users need the database at history.url to get an unused id", store.ErrUnavailable)

var _ sqlstore.UserIDGuard = backend{}

func (b backend) UserCreated(id presence.UserID) { raise(&b.db.history.ids.highest, int64(id)) }

// UsedUserIDs does without a history database that is down, unless the store may have been restored.
func (b backend) UsedUserIDs(ctx context.Context) (presence.UserID, error) {
	h := b.db.history
	within, cancel := context.WithTimeout(ctx, h.idsWithin)
	defer cancel()
	if h.server != h.main && h.readUsedIDs(within) != nil {
		var started string
		if err := h.main.read(ctx, h.main.pool, func(ctx context.Context, tx sqlstore.Tx) error {
			return tx.QueryRowContext(ctx, "SELECT "+serverStart).Scan(&started)
		}); err != nil {
			return 0, err
		}
		if compared := h.ids.compared.Load(); compared == nil || *compared != started {
			return 0, errIDsUnknown
		}
	}
	return presence.UserID(h.ids.highest.Load()), nil
}

func (b backend) SkipUserIDs(ctx context.Context, used presence.UserID) error {
	db := b.db
	db.o.Logger.Warn("store: the database has lost user ids, by a restore or a failover; skipping them", "up_to", used)
	return db.write(ctx, db.pool, transact(func(t *tx) error {
		t.exec(db.lockSQL(exclusive, accountsKey))
		t.exec(skipUserIDs, int64(used))
		return nil
	}, "COMMIT"))
}

// RecordUserIDs leaves a failure to the next compareIDs.
func (b backend) RecordUserIDs(ctx context.Context) {
	h := b.db.history
	if h.server == h.main || h.server.barred.Load() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), h.idsWithin)
	defer cancel()
	needed := h.ids.highest.Load()
	if h.ids.recorded.Load() >= needed || h.server.enter(ctx, h.server.control.writers) != nil {
		return
	}
	defer func() { <-h.server.control.writers }()
	if highest := h.ids.highest.Load(); h.ids.recorded.Load() < needed && h.server.onControl(ctx, func(t *tx) error { // the previous writer may have covered it
		t.exec("UPDATE history_state SET last_user = $1 WHERE last_user < $1", highest)
		return nil
	}) == nil {
		raise(&h.ids.recorded, highest)
	}
}

func (h *history) readUsedIDs(ctx context.Context) error {
	var recorded, seen int64
	err := h.server.onControl(ctx, func(t *tx) error {
		t.scan("SELECT last_user, "+lastHistoryUser+" FROM history_state", nil, &recorded, &seen)
		return nil
	})
	raise(&h.ids.recorded, recorded)
	raise(&h.ids.highest, seen)
	return err
}

// compareIDs brings the store's sequence and a separate history database to the higher of the two.
// That covers the users created by nodes of release 0.6.
func (h *history) compareIDs(ctx context.Context) error {
	if err := h.readUsedIDs(ctx); err != nil {
		return err
	}
	var started string
	var issued int64
	used := h.ids.highest.Load() // before the sequence, which is then lower only after a loss
	err := h.main.onControl(ctx, func(t *tx) error {
		t.scan("SELECT "+serverStart+", "+lastUserID, nil, &started, &issued)
		return nil
	})
	if err == nil && issued < used {
		err = backend{h.main}.SkipUserIDs(ctx, presence.UserID(used))
	}
	if err == nil {
		h.ids.compared.Store(&started)
		raise(&h.ids.highest, issued)
		backend{h.main}.RecordUserIDs(ctx)
	}
	return err
}
