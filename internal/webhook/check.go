package webhook

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Check asks a user's actor to publish how its view differs from the stored one.
type Check struct {
	store.Near
	Spare []presence.UserID // those of Friends who must not be reported gone yet, sorted
}

// Missing has, for each checked user with an actor, the stored friends who are not in view.
type Missing map[presence.UserID][]presence.UserID

// suspect is a user whose view lacked friends that are stored as near. A user may be between
// two nodes at any moment, so one check proves nothing.
type suspect struct {
	session model.Session
	local   bool                          // the actor was in this process
	homes   []store.Home                  // of the view, before this process took it over
	since   map[presence.UserID]time.Time // when each friend was first found missing
}

// deadlines returns when a missing friend is reported gone: late in any case, and early if
// the user's home has crashed and either of the two has not returned.
func (a *auditor) deadlines(s *suspect, friend presence.UserID) (early, late time.Time) {
	since, missing := s.since[friend]
	if !missing {
		since = a.began.Add(a.tick) // not due in this check
	}
	early, late = since.Add(a.confirm), since.Add(a.c.Return)
	for _, home := range s.homes {
		v := a.vacancies[home]
		if v == nil || !v.crashed || v.since.IsZero() || since.Sub(v.since) > a.c.Return {
			return late, late
		}
		if over := v.since.Add(a.c.Cluster.Grace + a.tick); over.After(early) {
			early = over
		}
	}
	if len(s.homes) == 0 || late.Before(early) {
		return late, late
	}
	return early, late
}

// suspectOf returns what earlier checks found. A new session restarts the times.
func (a *auditor) suspectOf(v *store.View) *suspect {
	s := a.suspects[v.User]
	if s.session != v.Session {
		s.since = nil
	}
	return &s
}

// checkAll checks users. With all, it includes those without a stored view, who may have lost
// transitions. It waits for the recorder, so that what it publishes is not dropped.
func (a *auditor) checkAll(ctx context.Context, users []presence.UserID, all bool) error {
	for page := range slices.Chunk(users, auditPage) {
		for a.congested() {
			if !task.Pause(ctx, groupWait) {
				return ctx.Err()
			}
		}
		if err := a.check(ctx, page, all); err != nil {
			return err
		}
	}
	return nil
}

func (a *auditor) check(ctx context.Context, users []presence.UserID, all bool) error {
	a.began = time.Now()
	views, err := a.store.Views(ctx, users)
	if err != nil {
		return err
	}
	var empty []presence.UserID
	for _, user := range users {
		if _, stored := slices.BinarySearchFunc(views, user, byUser); !stored {
			empty = append(empty, user)
			a.acquit(user)
		}
	}
	checks := a.checksOf(views, a.offlineFriends(ctx, views))
	if all {
		checks = append(checks, emptyChecks(empty)...)
	}
	found, err := a.homes.Audit(ctx, checks)
	if err != nil {
		return err
	}
	var arrived []presence.UserID
	var absent []store.View
	for i := range views {
		v := &views[i]
		missing, local := found[v.User]
		switch {
		case local:
			if slices.ContainsFunc(v.Homes, func(h store.Home) bool { return h != a.self }) {
				arrived = append(arrived, v.User)
			}
			a.note(v, missing, true)
		case slices.ContainsFunc(v.Homes, func(h store.Home) bool { return h == a.self || a.vacancies[h] != nil }):
			absent = append(absent, *v)
		default: // another home has taken over
			a.acquit(v.User)
		}
	}
	a.search(ctx, absent)
	if len(arrived) == 0 {
		return nil
	}
	if err = a.store.MoveViews(ctx, a.self, arrived); err != nil {
		for _, user := range arrived {
			a.plan(user, time.Now())
		}
	}
	return err
}

func byUser(v store.View, user presence.UserID) int { return cmp.Compare(v.User, user) }

func emptyChecks(users []presence.UserID) []Check {
	checks := make([]Check, len(users))
	for i, user := range users {
		checks[i].User = user
	}
	return checks
}

// checksOf spares all friends but those past the late deadline, and those past the early one
// who are offline.
func (a *auditor) checksOf(views []store.View, offline map[presence.UserID]bool) []Check {
	checks, now := make([]Check, len(views)), a.began
	for i := range views {
		v, s := &views[i], a.suspectOf(&views[i])
		checks[i] = Check{v.Near, slices.DeleteFunc(slices.Clone(v.Friends), func(friend presence.UserID) bool {
			early, late := a.deadlines(s, friend)
			return !now.Before(late) || offline[friend] && !now.Before(early)
		})}
	}
	return checks
}

// offlineFriends returns those friends of local users who are past the early deadline and
// have no actor anywhere. One who has returned may still be waiting for a first fix.
func (a *auditor) offlineFriends(ctx context.Context, views []store.View) map[presence.UserID]bool {
	offline, now := map[presence.UserID]bool{}, a.began
	for i := range views {
		s := a.suspectOf(&views[i])
		for friend := range s.since {
			if early, late := a.deadlines(s, friend); s.local && !now.Before(early) && now.Before(late) {
				offline[friend] = true
			}
		}
	}
	if len(offline) == 0 {
		return nil
	}
	found, complete := a.c.Cluster.Audit(ctx, emptyChecks(slices.Collect(maps.Keys(offline))))
	for friend := range offline {
		_, online := found[friend]
		offline[friend] = complete && !online
	}
	return offline
}

// search asks all nodes about users without a local actor, and ends the views of those who
// have had none for long enough.
func (a *auditor) search(ctx context.Context, views []store.View) {
	if len(views) == 0 {
		return
	}
	found, complete := a.c.Cluster.Audit(ctx, a.checksOf(views, nil))
	for i := range views {
		v := &views[i]
		missing, online := found[v.User]
		switch {
		case online:
			v.Homes = nil // no early deadline
			a.note(v, missing, false)
		case !complete: // the time starts when every node answers
			delete(a.suspects, v.User)
			a.plan(v.User, time.Now().Add(max(a.confirm, a.tick)))
		default:
			s := a.note(v, v.Friends, false)
			for _, friend := range v.Friends {
				if early, _ := a.deadlines(s, friend); early.Before(a.began) {
					// With the stored session, this loses against a user who has just returned.
					a.Publish(&model.Transition{User: v.User, Friend: friend, At: a.now(), Session: v.Session})
				}
			}
		}
	}
}

// note records which friends are missing from a view, and plans the next check.
func (a *auditor) note(v *store.View, missing []presence.UserID, local bool) *suspect {
	was := a.suspectOf(v)
	s := &suspect{session: v.Session, local: local, homes: v.Homes}
	if len(missing) == 0 {
		a.acquit(v.User)
		return s
	}
	if local != was.local || !local && !slices.Equal(was.homes, v.Homes) { // the user has moved
		was.since = nil
	}
	if local && was.local {
		s.homes = was.homes
	} else if local {
		s.homes = slices.DeleteFunc(slices.Clone(v.Homes), func(h store.Home) bool { return h == a.self })
	}
	now := time.Now()
	next := now.Add(a.c.Return / 4)
	s.since = make(map[presence.UserID]time.Time, len(missing))
	for _, friend := range missing {
		s.since[friend] = cmp.Or(was.since[friend], now)
		early, late := a.deadlines(s, friend)
		for _, at := range [...]time.Time{early, late} {
			if !at.Before(a.began) && at.Before(next) {
				next = at
			}
		}
	}
	if a.plan(v.User, next) {
		a.suspects[v.User] = *s
	}
	return s
}

func (a *auditor) acquit(user presence.UserID) {
	delete(a.suspects, user)
	delete(a.agenda, user)
}
