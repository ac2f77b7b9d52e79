// Package listings connects the actors of users and cells to the stored privacy cells of people
// who meet strangers.
package listings

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// maxQueued bounds the writes that wait. The actor of an online user repeats them at the next tick.
const maxQueued = 1 << 18

// record is a listing or a look; the other is zero.
type record struct {
	listing model.Listing
	look    model.Looking
}

// Members tells how the other nodes of a cluster differ from this one.
type Members interface {
	MixedCells() bool          // one has another strangers.cell_m
	CellOwner(geo.Cell) string // the name of the node that runs the cell
}

// Store is what a Service needs of the database.
type Store interface {
	store.Listings
	ListedInPool(ctx context.Context, cell geo.Cell, pool string, tick, online presence.Millis) ([]store.Listed, error)
	LingersAt(ctx context.Context, id presence.UserID, tick presence.Millis) (at geo.Point, ok bool, err error)
}

// Service writes listings in the background, reads them for cells, and deletes outdated ones.
type Service struct {
	Queue   *backlog.Writer[record]
	Members Members // nil = a single node

	db    Store
	rules *model.Strangers // nil = strangers are disabled
	now   func() time.Time
	log   *slog.Logger

	failures failures
}

// New returns a Service, which writes while Queue's job runs.
func New(db Store, rules *model.Strangers, now func() time.Time, log *slog.Logger) *Service {
	s := &Service{db: db, rules: rules, now: now, log: log, failures: failures{logged: map[logKey]time.Time{}}}
	s.Queue = backlog.New(backlog.Config[record]{
		Name: "listings", Limit: maxQueued, Batch: store.MaxListings, Write: s.write,
		Key: func(r record) any { return [2]presence.UserID{r.listing.User, r.look.User} },
	})
	return s
}

// Connect registers the requests of actors.
func (s *Service) Connect(services *host.Services) {
	if s.rules == nil {
		return
	}
	s.rules.Stored = true
	host.HandleCast(services, func(l model.Listing) { s.Queue.Add(record{listing: l}) })
	host.HandleCast(services, func(l model.Looking) { s.Queue.Add(record{look: l}) })
	host.HandleCast(services, s.note)
	host.HandleCall(services, s.read)
	host.HandleCall(services, s.lingers)
}

func (s *Service) write(ctx context.Context, some []record) error {
	var listings []model.Listing
	var looks []model.Looking
	for _, r := range some {
		if r.look.User != 0 {
			looks = append(looks, r.look)
		} else {
			listings = append(listings, r.listing)
		}
	}
	return s.db.SaveListings(ctx, listings, looks)
}

func (s *Service) read(ctx context.Context, r *protocol.ReadListed) (*protocol.Listed, error) {
	if s.Members != nil && s.Members.MixedCells() {
		return &protocol.Listed{Mixed: true}, nil
	}
	tick := s.rules.TickTime(r.Tick)
	var online presence.Millis
	if r.Online || len(r.Moving) > 0 { // like a running cell, it tolerates one missed announcement, which a restart can cause
		online = s.rules.TickTime(r.Tick - 1)
	}
	var rows []store.Listed
	var err error
	if r.Pool == nil {
		rows, err = s.db.Listed(ctx, r.Cell, tick, online)
	} else {
		rows, err = s.db.ListedInPool(ctx, r.Cell, *r.Pool, tick, online)
	}
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		s.note(protocol.ListFailure{Cause: protocol.CauseDatabase, Err: err})
	}
	listed := &protocol.Listed{People: make([]protocol.Attendee, 0, len(rows))}
	for _, p := range rows {
		if wanted := p.Linger || r.Online || r.Moving[p.User]; !wanted {
			continue
		}
		if s.rules.Snap(p.At) != p.At { // it was stored with another cell_m
			continue
		}
		listed.People = append(listed.People, protocol.Attendee{
			User: p.User, At: p.At, Name: p.Name, Card: p.Card, Pool: p.Pool, Seen: model.LatelyAt(tick - p.Heard),
		})
	}
	return listed, err
}

func (s *Service) lingers(ctx context.Context, r protocol.ReadLingering) (bool, error) {
	at, ok, err := s.db.LingersAt(ctx, r.User, s.rules.ThisTick(presence.Millis(s.now().UnixMilli())))
	return ok && s.rules.Snap(at) == at, err
}

// Sweep deletes expired cells and what expired opt-ins have left, once a minute or once a tick, until ctx ends.
func (s *Service) Sweep(ctx context.Context) {
	every := time.Minute
	if s.rules != nil {
		every = max(time.Second, min(every, time.Duration(s.rules.Tick)*time.Millisecond))
	}
	job.Job{
		Name: "listings", Failure: "strangers: could not delete the cells of expired opt-ins; will retry",
		Every: every, Due: job.DueIn(s.db, job.Listings, s.now),
	}.Run(ctx, s.log, func(ctx context.Context) (time.Duration, error) {
		now := presence.Millis(s.now().UnixMilli())
		previous := now
		if s.rules != nil {
			previous = s.rules.TickTime(s.rules.TickAt(now) - 1)
		}
		return job.NextTick, s.db.SweepListings(ctx, previous, now)
	})
}
