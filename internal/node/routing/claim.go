package routing

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/redisbridge"
)

// take claims a user whose entry, held, names no home that still serves. read is false if the
// lookup failed: an entry that turns up then must not be replaced unseen, as it has the position.
func (r *Router) take(ctx context.Context, q ports.RouteQuery, held model.Entry, read bool, leaving model.Instance) (mesh.Node, error) {
	ctx = context.WithoutCancel(ctx) // half a handover would lose the session
	numbering, stop := context.WithTimeout(ctx, takeTimeout)
	defer stop()
	session, err := r.Store.NextSession(numbering, q.User, max(model.Session(r.cfg.Now().UnixMicro()), held.Session+store.SessionStep))
	if err != nil {
		return 0, account.GatewayError(err)
	}
	// A slow database must not use up the time of the claim: without one, there can be two homes.
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	want := model.Entry{User: held.User}
	if r.resumable(&held) {
		want = held // in case this node fails before it writes an entry of its own
	}
	want.Session = session
	won, ours, err := r.Cache.Replace(ctx, held, want, func(i model.Instance) bool {
		m, known := r.Member(i)
		return read && known && (m == nil || r.yields(m, leaving))
	})
	switch {
	case errors.Is(err, redisbridge.ErrContended):
		return 0, ErrMoving
	case err != nil: // serve without Redis; if there is a second home, the higher session wins later
	case ours:
		session = won.Session
	case !read:
		return r.take(ctx, q, won, true, leaving)
	default:
		if m, _ := r.Member(won.Node); m != nil {
			return m.Node, nil
		}
		return 0, ErrMoving
	}
	r.begin(q, session, r.fetch(ctx, q, &held, session))
	return 0, nil
}

const takeTimeout = 5 * time.Second
