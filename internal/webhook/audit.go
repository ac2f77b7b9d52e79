package webhook

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

const (
	// maxAgenda bounds an auditor's planned checks, and thereby its suspects.
	// The rest wait for a later audit.
	maxAgenda = 1 << 18
	// auditPage is how many users are checked together.
	auditPage = 1024
	// routinePerTick paces the periodic audit, in users.
	routinePerTick = 4 * auditPage
	// censusTicks is how often the local users are listed, to find arrivals and departures.
	censusTicks = 2
	// departureTicks lets the new home take over a view before the old one checks it.
	departureTicks = 3 * censusTicks
)

// auditor replaces the review in a cluster, and runs in every process. It decides which
// stored views to check, and when. docs/design/store.md#background-jobs explains its rules.
type auditor struct {
	*Webhooks
	tick    time.Duration
	confirm time.Duration // least time for which a friend is missing before being reported gone
	self    store.Home

	ticks       int
	nextRoutine time.Time

	began     time.Time         // of the current check
	residents []presence.UserID // at the last census, in order
	routine   []presence.UserID // what is left of the periodic audit
	agenda    map[presence.UserID]time.Time
	suspects  map[presence.UserID]suspect
	vacancies map[store.Home]*vacancy
}

// vacancy is a home that has stored views and is not running.
type vacancy struct {
	since   time.Time // when it was known to have stopped; zero = it may be beyond a partition
	crashed bool      // its users are offline unless they return within the grace from since
	sweep   time.Time // when to check its views next
	stored  time.Time // when it last had views
}

func (w *Webhooks) auditTick() time.Duration { return min(time.Second, w.c.Return/4) }

// audit runs until ctx ends. What an error interrupts is tried again at the next tick.
func (w *Webhooks) audit(ctx context.Context) {
	a := auditor{
		Webhooks: w, tick: w.auditTick(), confirm: min(5*time.Second, w.c.Cluster.Grace/2),
		agenda: map[presence.UserID]time.Time{}, suspects: map[presence.UserID]suspect{}, vacancies: map[store.Home]*vacancy{},
	}
	w.everyTick(ctx, "webhook-audit", auditFailure, a.run)
}

// everyTick runs a job of the audit until ctx ends.
func (w *Webhooks) everyTick(ctx context.Context, name, failure string, do func(context.Context) error) {
	tick := w.auditTick()
	// One run may sweep all users of a dead node.
	j := job.Job{Name: name, Failure: failure, Every: tick, First: tick, Timeout: time.Hour}
	j.Run(ctx, w.c.Log, func(ctx context.Context) (time.Duration, error) { return tick, do(ctx) })
}

// run does the work of one tick. Its steps are independent once the vacancies are known.
func (a *auditor) run(ctx context.Context) error {
	censusDue := a.ticks%censusTicks == 0
	a.ticks++
	if self := a.homes.Self(); self != a.self || len(a.shaken) > 0 {
		a.self, a.nextRoutine = self, time.Time{}
	}
	if err := a.findVacancies(ctx); err != nil {
		return err
	}
	var uncounted error
	if censusDue {
		uncounted = a.census(ctx)
	}
	return errors.Join(uncounted, a.sweep(ctx), a.followUp(ctx), a.continueRoutine(ctx))
}

// continueRoutine checks the next users of the periodic audit.
func (a *auditor) continueRoutine(ctx context.Context) error {
	if len(a.routine) == 0 && time.Now().After(a.nextRoutine) {
		if err := a.planRoutine(ctx); err != nil {
			return err
		}
		a.nextRoutine = time.Now().Add(reviewEvery)
	}
	n := min(len(a.routine), routinePerTick)
	err := a.checkAll(ctx, a.routine[:n], true)
	if err == nil {
		a.routine = a.routine[n:]
	}
	return err
}

// plan puts a user on the agenda, and reports whether there was room.
func (a *auditor) plan(user presence.UserID, at time.Time) bool {
	_, planned := a.agenda[user]
	if planned = planned || len(a.agenda) < maxAgenda; planned {
		a.agenda[user] = at
	}
	return planned
}

// census plans checks of the users who have arrived or departed since the last one.
func (a *auditor) census(ctx context.Context) error {
	users, err := a.homes.Users(ctx)
	if err != nil {
		return err
	}
	slices.Sort(users)
	now := time.Now()
	for was, is := a.residents, users; len(was)+len(is) > 0; {
		switch {
		case len(was) == 0 || len(is) > 0 && is[0] < was[0]:
			a.plan(is[0], now)
			is = is[1:]
		case len(is) == 0 || was[0] < is[0]:
			delete(a.suspects, was[0])
			a.plan(was[0], now.Add(departureTicks*a.tick))
			was = was[1:]
		default:
			was, is = was[1:], is[1:]
		}
	}
	a.residents = users
	for _, user := range a.takeSought() {
		a.plan(user, now)
	}
	return nil
}

// followUp checks the users on the agenda whose time has come.
func (a *auditor) followUp(ctx context.Context) error {
	var due []presence.UserID
	now := time.Now()
	for user, at := range a.agenda {
		if !at.After(now) {
			due = append(due, user)
		}
	}
	return a.checkAll(ctx, due, false) // after an error, they stay on the agenda
}

// planRoutine lists the local users, and those whose views this process is responsible for.
func (a *auditor) planRoutine(ctx context.Context) error {
	users, err := a.viewers(ctx, a.self)
	if err != nil {
		return err
	}
	select {
	case <-a.shaken:
	default:
	}
	users = append(users, a.residents...)
	slices.Sort(users)
	a.routine = slices.Compact(users)
	return nil
}

func (a *auditor) viewers(ctx context.Context, home store.Home) (all []presence.UserID, err error) {
	for after := presence.UserID(0); ; after = all[len(all)-1] {
		page, err := a.store.Viewers(ctx, home, after, routinePerTick)
		if all = append(all, page...); err != nil || len(page) < routinePerTick {
			return all, err
		}
	}
}

// findVacancies compares the homes in the store with the membership. Every process does so,
// in order to know the times if it takes over the sweep.
func (a *auditor) findVacancies(ctx context.Context) error {
	stored, err := a.store.ViewHomes(ctx)
	if err != nil {
		return err
	}
	roster, now := a.homes.Roster(), time.Now()
	for _, home := range stored {
		if a.vacancies[home] == nil {
			a.vacancies[home] = &vacancy{crashed: home != 0}
		}
		a.vacancies[home].stored = now
	}
	for home, v := range a.vacancies {
		v.crashed = v.crashed && !slices.Contains(roster.Left, home)
		switch {
		case home == a.self, slices.Contains(roster.Running, home), now.Sub(v.stored) > 2*a.c.Return:
			delete(a.vacancies, home)
		case v.since.IsZero() && roster.Complete:
			v.since, v.sweep = now, now
			if v.crashed { // by then, the users who return have a new home
				v.sweep = now.Add(a.c.Cluster.Grace - a.confirm)
			}
		}
	}
	return nil
}

// sweep checks the views of the homes that have stopped, if this process holds the lease.
func (a *auditor) sweep(ctx context.Context) (failure error) {
	for home, v := range a.vacancies {
		if !a.sweeping.Load() || v.since.IsZero() || time.Now().Before(v.sweep) {
			continue
		}
		users, err := a.viewers(ctx, home)
		if err == nil {
			err = a.checkAll(ctx, users, false)
		}
		if err != nil {
			failure = err
			continue
		}
		v.sweep = time.Now().Add(a.c.Return)
	}
	return failure
}

// leadSweep is the job of the lease holder. It also serves Resync.
func (w *Webhooks) leadSweep(ctx context.Context) {
	w.sweeping.Store(true)
	defer w.sweeping.Store(false)
	w.everyTick(ctx, "webhook-resync", resyncFailure, w.repeat)
}
