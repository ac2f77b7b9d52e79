//go:build linux

package main

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/internal/work/task"
)

// Batches and pauses of a real node. Keep them equal to their sources.
const (
	alertBatch    = 64                     // internal/node/alerts
	positionBatch = 500                    // internal/node/lastknown
	positionPause = 250 * time.Millisecond // the same
	seenBatch     = 1000                   // account
	seenPause     = 100 * time.Millisecond // the same
	endsAtOnce    = 16                     // the same
	silenceBatch  = 500                    // the same
)

// leaderPause is a second on a real node. A run lasts so few seconds that this would look like a backlog.
const leaderPause = 100 * time.Millisecond

func newNode(w *workload, db *postgres.DB) *node {
	const limit = 1 << 20
	n := &node{w: w, db: db, fence: fence.New(time.Hour, w.clock)}
	n.alerts = backlog.New(backlog.Config[*model.Observation]{
		Limit: limit, Batch: w.alertBatch,
		Write: func(ctx context.Context, all []*model.Observation) error {
			err := db.Observe(ctx, all, n.rules())
			for _, o := range all {
				w.finish(ctx, w.arrivals, o.User, err)
				w.finish(ctx, w.sosMoves, o.User, err)
			}
			return err
		},
		Stored: func(ctx context.Context) { _ = n.readLog(ctx, nil) },
	})
	n.positions = backlog.New(backlog.Config[*model.KeptPosition]{
		Limit: limit, Batch: positionBatch, Pause: w.stretch(positionPause), Key: func(p *model.KeptPosition) any { return p.User },
		Write: func(ctx context.Context, all []*model.KeptPosition) error {
			err := db.SaveRoomPositions(ctx, all)
			for _, p := range all {
				w.finish(ctx, w.positions, p.User, err)
			}
			return err
		},
	})
	n.sightings = backlog.New(backlog.Config[store.Sighting]{
		Limit: limit, Batch: seenBatch, Pause: w.stretch(seenPause), Key: func(s store.Sighting) any { return s.User },
		Write: func(ctx context.Context, all []store.Sighting) error {
			err := db.Seen(ctx, all)
			for _, s := range all {
				w.finish(ctx, w.logouts, s.User, err)
			}
			return err
		},
	})
	return n
}

// jobs returns the background work of the i-th node. The store itself maintains the friend lists.
func (n *node) jobs(i int) []func(context.Context) {
	quiet := slog.New(slog.DiscardHandler) // the report has the failures
	phase := time.Second * time.Duration(i) / time.Duration(n.w.config.nodes)
	all := []func(context.Context){n.alerts.Job(quiet), n.positions.Job(quiet), n.sightings.Job(quiet), func(ctx context.Context) {
		for at := phase; n.w.sleepUntil(ctx, at); at = (n.w.elapsed() - phase).Truncate(time.Second) + time.Second + phase {
			n.endShares(ctx)
		}
	}}
	if i == 0 {
		all = append(all, n.checkSilences, n.confirmCrossings)
	}
	return all
}

// endShares follows account.Accounts.endShares, which every node runs.
func (n *node) endShares(ctx context.Context) {
	all, err := n.db.Ending(ctx, n.w.now(), seenBatch)
	if err == nil {
		rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		err = task.Each(all, endsAtOnce, func(e store.Ending) error { return n.endShare(ctx, e) })
	}
	n.w.expiries.fail(ctx, err)
}

func (n *node) endShare(ctx context.Context, e store.Ending) error {
	if _, err := n.db.UserByID(ctx, e.User); err != nil {
		return err
	}
	if f, err := n.db.Friend(ctx, e.User, e.Friend); err != nil || f.Mine.Until == 0 {
		return err
	}
	return n.changeShare(ctx, e.User, func() error {
		_, expired, err := n.db.ExpireShare(ctx, e.User, e.Friend, n.w.now())
		if expired {
			n.w.finish(ctx, n.w.expiries, e.User, err)
		}
		return err
	})
}

// checkSilences follows account.Accounts.CheckSilences. One check in 5,000 finds a silent phone.
func (n *node) checkSilences(ctx context.Context) {
	for more := false; more || task.Pause(ctx, n.w.stretch(leaderPause)); {
		now := n.w.now()
		all, err := n.db.DueSilences(ctx, now, silenceBatch)
		for i := range all {
			s := &all[i]
			if s.Seen, s.Due = now, now+10*60_000; s.Viewer.ID%5000 == 0 {
				s.Alerted, s.Notify = now, true
			}
		}
		more = len(all) == silenceBatch
		if quiet := slices.DeleteFunc(slices.Clone(all), func(s store.Silence) bool { return s.Notify }); more && len(quiet) > silenceBatch*9/10 {
			all = quiet
		}
		if err == nil && len(all) > 0 {
			err = n.db.SettleSilences(ctx, all, now)
		}
		for i := 0; i < len(all) && err == nil; i++ {
			n.w.finish(ctx, n.w.silences, all[i].Viewer.ID, nil)
		}
		n.w.silences.fail(ctx, err)
		more = more && err == nil
	}
}

// confirmCrossings follows alerts.Service.ConfirmCrossings. The store takes them in the order in which they are due.
func (n *node) confirmCrossings(ctx context.Context) {
	k := n.w.pending
	for next, more := 0, false; more || task.Pause(ctx, n.w.stretch(leaderPause)); {
		confirmed, err := n.db.ConfirmCrossings(ctx, n.w.now(), n.rules())
		k.fail(ctx, err)
		more = err == nil && confirmed > 0
		for ; more && confirmed > 0; confirmed, next = confirmed-1, next+1 {
			n.w.finish(ctx, k, k.user(next), nil)
		}
	}
}
