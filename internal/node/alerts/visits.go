package alerts

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Visits implements ports.Places.
func (s Service) Visits(ctx context.Context, user presence.UserID) (visits []model.PlaceVisit, err error) {
	near, err := s.Visible(ctx, user)
	if err != nil {
		return nil, err
	}
	shown, last := map[presence.PublicID]*presence.Position{}, map[presence.PublicID]*presence.Position{}
	for _, n := range near {
		switch p := n.Position; {
		case p.Precision != presence.Exact:
		case p.State < presence.Stale:
			shown[p.User] = p
		default:
			last[p.User] = p
		}
	}
	if len(shown) > 0 {
		visits, err = s.visitsAt(ctx, user, shown)
	}
	if err != nil || len(last) == 0 {
		return visits, account.GatewayError(err)
	}
	past, err := s.lastSeen(ctx, last)
	return append(visits, past...), err
}

// visitsAt returns the visits that agree with the live positions in a view.
func (s Service) visitsAt(ctx context.Context, viewer presence.UserID, shown map[presence.PublicID]*presence.Position) (visits []model.PlaceVisit, err error) {
	stored, err := s.Store.VisitsOf(ctx, viewer, slices.Collect(maps.Keys(shown)), s.rules().Now)
	if err != nil {
		return nil, err
	}
	if stored, err = s.withoutWithheldSides(ctx, viewer, shown, stored); err != nil {
		return nil, err
	}
	for _, v := range stored {
		if p := shown[v.User]; p != nil && shows(p, &v) {
			visits = append(visits, model.PlaceVisit{User: v.User, Place: v.ID, Name: v.Name, Since: v.Since})
		}
	}
	return visits, nil
}

// withoutWithheldSides replaces the stored side of a place wherever a withheld fix may have decided it.
// Such a place is a candidate on either side, and the shown position alone decides.
func (s Service) withoutWithheldSides(ctx context.Context, viewer presence.UserID, shown map[presence.PublicID]*presence.Position, stored []store.Visit) ([]store.Visit, error) {
	ends, err := s.Store.RestrictionEnds(ctx, viewer, slices.Collect(maps.Keys(shown)), s.rules().Now)
	if err != nil || len(ends) == 0 {
		return stored, err
	}
	sides, err := s.Store.SidesOf(ctx, slices.Collect(maps.Keys(ends)))
	if err != nil {
		return nil, err
	}
	for _, v := range sides {
		// The position is from before the end, or no fix has decided the side since. The position may be another device's.
		if inDoubt := min(shown[v.User].TS, v.Since) < ends[v.User]; inDoubt {
			v.Since = 0 // no arrival was announced
			stored = append(slices.DeleteFunc(stored, func(was store.Visit) bool { return was.User == v.User && was.ID == v.ID }), v)
		}
	}
	slices.SortFunc(stored, func(a, b store.Visit) int {
		return cmp.Or(cmp.Compare(a.User, b.User), cmp.Compare(a.Radius, b.Radius), cmp.Compare(a.ID, b.ID))
	})
	return stored, nil
}

// lastSeen returns the places that held last known positions at their time. It ignores the present
// sides, which may be from a restriction.
func (s Service) lastSeen(ctx context.Context, last map[presence.PublicID]*presence.Position) (visits []model.PlaceVisit, err error) {
	places, err := s.Store.PlacesOf(ctx, slices.Collect(maps.Keys(last)))
	for _, v := range places {
		if p := last[v.User]; p != nil && v.Since <= p.TS && !p.Coarse() && model.Depth(v.At, v.Radius, p) >= 0 {
			visits = append(visits, model.PlaceVisit{User: v.User, Place: v.ID, Name: v.Name, Past: true})
		}
	}
	return visits, account.GatewayError(err)
}

// shows reports whether a position agrees with a visit. A viewer who was not told of the arrival
// must see a fix that decides the side, because the stored side may be from a time of hiding.
func shows(p *presence.Position, v *store.Visit) bool {
	depth := model.Depth(v.At, v.Radius, p)
	if v.Since == 0 {
		const overhang = 100 // metres by which the circle of a deciding fix may extend beyond the place
		tooVague := p.Coarse() || p.Accuracy*(1-depth) > overhang
		return depth >= 0 && !tooVague
	}
	return depth > -model.ClearDepth
}
