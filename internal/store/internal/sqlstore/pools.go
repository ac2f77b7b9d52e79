package sqlstore

import (
	"context"
	"strings"

	"github.com/kith-nearby/kith/internal/domain/credential"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// After the end of an opt-in, the next one that names no pool enters the same pool.
const (
	poolKept     = dayMillis                    // if the user is still admitted
	poolRequired = presence.Millis(10 * 60_000) // otherwise it is refused for this long, and then the pool is forgotten
)

// next returns the opt-in that results from o, or the error of o.Check.
func (m *meetingRow) next(o store.OptIn) (model.Meeting, error) {
	check := o.Check
	if check == nil {
		check = func(model.Meeting) error { return nil }
	}
	if age := o.Now - m.lastEnd; o.Pool == nil && m.Until <= o.Now && m.lastPool != "" && age < poolKept {
		kept := o.MeetingChange
		kept.Pool = &m.lastPool
		next := kept.On(m.Meeting, o.Now)
		if err := check(next); err == nil || age < poolRequired {
			return next, err
		}
	}
	next := o.On(m.Meeting, o.Now)
	return next, check(next)
}

// turnsPublicUnasked reports whether o, which results in next, begins a public opt-in without asking for one.
func (m *meetingRow) turnsPublicUnasked(o *store.OptIn, next model.Meeting) bool {
	begins := m.Until <= o.Now && next.Until > o.Now
	return begins && o.Pool == nil && next.Pool == ""
}

// requireNoPools returns a greeting.UnnamedPoolError if an invite or the caller's token admits the user to a pool.
func requireNoPools(ctx context.Context, tx Tx, user presence.UserID, caller *credential.Credential, ofToken model.Pools) error {
	var pools model.Pools
	if err := tx.QueryRowContext(ctx, selectPools, int64(user)).Scan(&pools); err != nil {
		return err
	}
	// A browser has only the pools of invites, and those of its socket may be outdated.
	if byBrowser := caller != nil && caller.Key != nil; !byBrowser {
		pools = model.NewPools(strings.Split(string(pools+"\n"+ofToken), "\n"))
	}
	if pools != "" {
		return &greeting.UnnamedPoolError{Pools: pools}
	}
	return nil
}

const selectPools = "SELECT coalesce((SELECT pools FROM member_pool WHERE user = ?), '')"

// requireAdmission returns model.ErrPool if the caller is a browser whose user is not admitted to a pool.
// The gateway has checked that too, but a socket knows only the pools that it connected with.
func requireAdmission(ctx context.Context, tx Tx, caller *credential.Credential, pool string) error {
	if byBrowser := caller != nil && caller.Key != nil; !byBrowser || pool == "" {
		return nil
	}
	var pools model.Pools
	if err := tx.QueryRowContext(ctx, selectPools, int64(caller.User)).Scan(&pools); err != nil {
		return err
	}
	if !pools.Admit(pool) {
		return model.ErrPool
	}
	return nil
}

// SetPools replaces the pools that a user's browsers may join. An opt-in to a pool that the user loses ends.
func (db *DB) SetPools(ctx context.Context, user presence.UserID, pools model.Pools) error {
	now := presence.Millis(job.Clock(ctx)().UnixMilli())
	return db.change(ctx, ofUsers(user), func(ctx context.Context, tx Tx) error {
		if _, err := byID(ctx, tx, user); err != nil {
			return err
		}
		var had model.Pools
		if err := tx.QueryRowContext(ctx, selectPools, int64(user)).Scan(&had); err != nil {
			return err
		}
		m, err := readMeeting(ctx, tx, user)
		if err != nil {
			return err
		}
		// An opt-in to a pool that only a token has admitted is not affected.
		if removed := had.Admit(m.Pool) && !pools.Admit(m.Pool); removed && m.Until > now {
			end := store.OptIn{Now: now, Tick: now}
			if err := replaceMeeting(ctx, tx, user, &m, end.On(m.Meeting, now), &end); err != nil {
				return err
			}
		}
		_, err = tx.ExecContext(ctx, "INSERT INTO member_pool (user, pools) VALUES (?1, ?2) ON CONFLICT (user) DO UPDATE SET pools = ?2", int64(user), string(pools))
		return err
	})
}
