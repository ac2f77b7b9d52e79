package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// refusalMatters is how long a refused login is mentioned.
const refusalMatters = 10 * time.Minute

// Explainer extends Inspector with the reason why one user does not see another. It decides
// nothing: it puts the answers of package visibility and of the two actors into words.
type Explainer struct {
	Inspector
	Accounts *account.Accounts
	Places   Places
	Presence *config.Presence
}

// party is what the store and the actors know of one of the two users.
type party struct {
	name string
	store.People
	side
	stay model.Stay // of a guest
}

// Why says whether a user is in the viewer's nearby view.
func (e Explainer) Why(ctx context.Context, viewer, other presence.PublicID) (none ports.Explanation, err error) {
	v, u := &party{name: string(viewer)}, &party{name: string(other)}
	pair, err := e.read(ctx, v, u)
	if err != nil {
		return none, account.GatewayError(err)
	}
	sides, silent, err := e.sides(ctx, [2]store.UserRef{{ID: v.User.ID, Public: viewer}, {ID: u.User.ID, Public: other}})
	if err != nil {
		return none, err
	}
	v.side, u.side = sides[0], sides[1]
	now := e.Accounts.Now()
	reason, because := forbidden(pair, v, u, edge.Millis(now))
	if len(silent) > 0 && (v.Session == 0 || u.Session == 0 && reason == "" && !v.Sees) {
		return none, edge.Unavailable("these nodes did not answer: " + strings.Join(silent, ", ") + "; see kith status")
	}
	live := false
	if reason == "" && !v.Sees {
		l := link{state: linkWorks}
		if v.Session != 0 && u.Session != 0 {
			l = e.linkBetween(ctx, v.home, u.home)
		}
		if reason, because = absent(pair.Mode(edge.Millis(now)), v, u, l); reason == "" {
			return none, edge.Unavailable("the two users' sessions have not exchanged their positions yet; try again, and see kith status if this continues")
		}
		live = u.current() && l.state != linkBroken
	}
	because, places, err := e.complete(ctx, v, u, visibility.Reason(reason), because, live, edge.Millis(now))
	if err != nil {
		return none, account.GatewayError(err)
	}
	text := sentence(v, u, because, places)
	if v.Sees {
		reason = "visible"
	}
	for _, p := range []*party{v, u} {
		if ago := now.Sub(p.Refusal.At); ago < refusalMatters {
			why, _, _ := strings.Cut(p.Refusal.Why, ";")
			text += fmt.Sprintf("; a login of %s was refused %v ago (%s)", p.name, max(ago, 0).Round(time.Second), why)
		}
	}
	return ports.Explanation{Visible: v.Sees, Reason: reason, Text: text + "."}, nil
}

// complete adds what lies outside the nearby view to the cause, and lists the other places.
func (e Explainer) complete(ctx context.Context, v, u *party, reason visibility.Reason, because string, live bool, now presence.Millis) (string, []string, error) {
	if reason == visibility.NotFriends {
		if v.User.ID.Guest() || u.User.ID.Guest() {
			return e.withGuest(ctx, v, u, now)
		}
		clause, err := e.asStrangers(ctx, v, u, now)
		if err != nil {
			return "", nil, err
		}
		because += clause
	}
	places, err := e.elsewhere(ctx, v, u, live, now)
	return because, places, err
}

// sentence states the answer for the nearby view, and then the other places.
func sentence(v, u *party, because string, places []string) string {
	sees, others := v.name+" sees "+u.name, english.OxfordWordSeries(places, "and")
	switch {
	case !v.Sees && others == "":
		return v.name + " does not see " + u.name + ", because " + because
	case !v.Sees:
		return sees + " " + others + ", but not in the nearby view, because " + because
	case because != "": // a user who hides leaves the view as late as one who disconnects
		sees += " for a short time longer, although " + because
	}
	if others != "" {
		sees += "; " + v.name + " also sees " + u.name + " " + others
	}
	return sees
}

// read loads both accounts. That of an unknown user stays zero.
func (e Explainer) read(ctx context.Context, v, u *party) (pair visibility.Pair, err error) {
	ids, err := e.names.Resolve(ctx, []presence.PublicID{presence.PublicID(v.name), presence.PublicID(u.name)})
	if err != nil {
		return pair, err
	}
	for i, p := range []*party{v, u} {
		if public := presence.PublicID(p.name); ids[i] == 0 && public.Guest() {
			p.stay, err = e.Places.FindGuest(ctx, public)
			p.User = store.User{ID: p.stay.User, Public: public}
		} else {
			p.People, err = e.Accounts.Store.People(ctx, ids[i], "", 0)
		}
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return pair, err
		}
	}
	f, err := e.Store.Friend(ctx, ids[0], ids[1])
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return pair, err
	}
	return visibility.Pair{
		User: visibility.Shares{All: u.User.All, One: f.Theirs}, Viewer: visibility.Shares{All: v.User.All, One: f.Mine},
		Mutual: e.Accounts.Mutual, Suspended: v.User.Access.Suspended || u.User.Access.Suspended,
		NotFriends: err != nil, Blocks: v.in(u.Blocked), BlockedBy: u.in(v.Blocked),
	}, nil
}

func (p *party) in(list []model.Person) bool {
	return slices.ContainsFunc(list, func(one model.Person) bool { return one.User == p.User.Public })
}

// forbidden says why the viewer may not see the user, or returns "".
func forbidden(pair visibility.Pair, v, u *party, now presence.Millis) (reason, because string) {
	if v.User.ID == 0 || u.User.ID == 0 {
		id := either(v.User.ID == 0, v, u).name
		return "unknown_user", "there is no " + either(presence.PublicID(id).Guest(), "guest", "user") + " with the id " + id
	}
	why, hiding := pair.Why(now, now), "%s does not share a location with %s"
	if why == visibility.Visible { // only the actors know which restrictions apply to their positions
		pair.User.One, pair.Viewer.One = model.Share{Mode: u.applied()}, model.Share{Mode: v.applied()}
		why, hiding = pair.Why(now, now), "the latest position of %s is from a time when it was not shared with %s"
	}
	switch why {
	case visibility.Visible:
		return "", ""
	case visibility.Suspended:
		because = either(v.User.Access.Suspended, v, u).name + " is suspended"
	case visibility.Blocked:
		because = either(pair.Blocks, u, v).name + " has blocked " + either(pair.Blocks, v, u).name
	case visibility.NotFriends:
		if because = "they are not friends"; u.in(v.Asked) || v.in(u.Asked) {
			because += ": " + either(u.in(v.Asked), u, v).name + " has not answered a friend request"
		}
	case visibility.Hidden:
		because = fmt.Sprintf(hiding, u.name, v.name)
	case visibility.ViewerHidden:
		because = fmt.Sprintf(hiding, v.name, u.name) + ", and sharing is mutual (presence.mutual)"
	}
	return string(why), because
}

// absent explains a missing user from the state of both actors. It returns "" if the view is incomplete.
func absent(mode presence.Mode, v, u *party, l link) (reason, because string) {
	area := visibility.Tightest(mode, u.applied()) == presence.Area
	switch {
	case v.Session == 0:
		return "viewer_offline", v.name + " is offline"
	case v.Held:
		return "held", held(v)
	case !v.Fix.Known || v.Fix.Outdated:
		return "viewer_no_fix", v.name + " is online, but has sent no current position"
	case u.Session == 0:
		return "offline", u.name + " is offline"
	case u.Held:
		return "held", held(u)
	case !u.Fix.Known:
		return "no_fix", u.name + " is online, but has sent no position"
	case u.State == presence.Stale, area && u.Area.Heard != 0 && u.Area.State == presence.Stale:
		return "stale", "the latest position of " + u.name + " is too old (presence.stale_after)"
	case l.state == linkBroken:
		return "no_link", fmt.Sprintf("their nodes, %s and %s, have no working link (see kith status)", l.nodes[0], l.nodes[1])
	case v.Resuming, len(v.side.Friends) == 0, v.side.Friends[0].Standing == user.StandsUnknown:
		return "", ""
	}
	// The viewer's actor has compared the two positions, and has had the user's latest unless the link is broken.
	if v.side.Friends[0].Uncertain {
		return "inaccurate", inaccurate(v, u, area)
	}
	standing := v.side.Friends[0].Standing
	if outside := standing == user.StandsFar || standing == user.StandsInRange; outside && l.state == linkWorks {
		because = fmt.Sprintf("%s is outside the viewer's radius of %.3g km", either(area, "the area that "+u.name+" shares", u.name), v.Radius/1000)
		if u.Fix.Coarse || v.Fix.Coarse {
			because += ", judged by an approximate position"
		}
		return "too_far", because
	}
	return "unknown", "of a cause that is unknown; try again, and see kith status"
}

// inaccurate says whose uncertainty keeps a user who seems to be within the radius out of the view.
func inaccurate(v, u *party, area bool) string {
	const effect = " too inaccurate to place them clearly within the viewer's radius"
	switch {
	case u.Fix.Coarse && v.Fix.Coarse:
		return "the positions of both are" + effect
	case v.Fix.Coarse:
		return "the position of " + v.name + " is" + effect
	}
	return either(area, "the area that "+u.name+" shares", "the position of "+u.name) + " is" + effect
}

func held(p *party) string {
	return "a restriction of " + p.name + " could not be stored, so new positions of " + p.name + " are withheld until it is repeated, or for ten minutes"
}

func either[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}
