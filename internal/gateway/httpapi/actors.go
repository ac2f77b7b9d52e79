package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/internal/domain/storedactor"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// A key may hold a position, and a cursor holds a key. Proxies log paths and queries, so all of
// these calls are POSTs, and take their arguments in the body.

// ListActorsBody selects stored actors.
type ListActorsBody struct {
	Kind    string `json:"kind,omitempty" example:"order" doc:"Only actors of this kind"`
	Overdue bool   `json:"overdue,omitempty" doc:"Only actors for which a deadline or an erasure is waiting, including those of rooms"`
	Cursor  string `json:"cursor,omitempty" doc:"next of the previous page"`
}

// ActorsBody is a page of stored actors.
type ActorsBody struct {
	Actors []StoredActorBody `json:"actors" doc:"At most 1,000, by kind and key. With overdue, they have another order, and any page may be short or empty"`
	Next   string            `json:"next,omitempty" doc:"The cursor of the next page; absent on the last"`
}

// StoredActorBody describes a stored actor.
type StoredActorBody struct {
	Kind       string          `json:"kind" example:"order"`
	Key        string          `json:"key" example:"order-17" doc:"Untrusted text"`
	Room       bool            `json:"room,omitempty" doc:"It is the actor of a room, and key is the room's id"`
	Number     string          `json:"number,omitempty" example:"9182736450918273645" doc:"Identifies a durable actor in the log"`
	StateBytes int             `json:"state_bytes" doc:"The size of the saved state"`
	Deadline   presence.Millis `json:"deadline,omitempty" doc:"The pending deadline, in Unix milliseconds"`
	Erasures   int             `json:"erasures" doc:"The number of erased users whom the actor has yet to remove"`
	State      []byte          `json:"state,omitempty" doc:"The saved state, if it was asked for and is not empty"`
}

// ShowActorBody names a durable actor.
type ShowActorBody struct {
	Kind  string `json:"kind" example:"order"`
	Key   string `json:"key" example:"order-17" doc:"The key, or the number that the log shows"`
	State bool   `json:"state,omitempty" doc:"Include the state"`
}

// RemoveActorsBody names one durable actor, or all of a kind.
type RemoveActorsBody struct {
	Kind   string `json:"kind" example:"order"`
	Key    string `json:"key,omitempty" example:"order-17" doc:"The key, or the number that the log shows"`
	All    bool   `json:"all,omitempty" doc:"Instead of key: all actors of the kind, a page at a time"`
	Cursor string `json:"cursor,omitempty" doc:"With all: next of the previous response"`
}

// RemovedActorsBody is the result of a removal.
type RemovedActorsBody struct {
	Removed int      `json:"removed" doc:"The number of actors that were stored"`
	Next    string   `json:"next,omitempty" doc:"More actors remain; repeat the call with this cursor"`
	Partial []string `json:"partial,omitempty" doc:"Nodes that did not answer. Their copies cannot save, but can answer from memory for up to 10 s"`
}

func (p *publicAPI) registerActors() {
	call := func(id, path, summary, description string) huma.Operation {
		op := p.operatorCall(id, http.MethodPost, "/v1/actors"+path, summary)
		op.Description = description + " Needs a key of auth.api_keys; a scoped key is refused."
		op.Middlewares = append(huma.Middlewares{p.refuseScopedKeys}, op.Middlewares...)
		if p.ports.StoredActors == nil {
			op.Middlewares = append(op.Middlewares, func(ctx huma.Context, _ func(huma.Context)) {
				p.refuse(ctx, edge.Unavailable("this server stores no actors"))
			})
		}
		return withBody(op, smallBody)
	}
	huma.Register(p.api, call("list-actors", "/list", "List the stored durable actors", "Includes kinds that no node has registered."), p.listActors)
	huma.Register(p.api, call("show-actor", "/show", "Read a durable actor", "Reads the last save. It neither starts nor disturbs the actor."), p.showActor)
	huma.Register(p.api, call("remove-actors", "/remove", "Remove a durable actor, or all of a kind",
		"Deletes the state and the deadline, and stops the running copies, none of which can save again."), p.removeActors)
}

// refuseScopedKeys also refuses a key that lists every scope, because no scope covers an application's data.
func (p *publicAPI) refuseScopedKeys(ctx huma.Context, next func(huma.Context)) {
	r, _ := humago.Unwrap(ctx)
	key, _ := bearer(r, "")
	if scoped := p.auth.Scopes(key) != 0 && !p.auth.APIKey(key); scoped {
		p.refuse(ctx, edge.NewProblem(http.StatusForbidden, wire.Forbidden, "this call needs an API key without scopes; use a key of auth.api_keys"))
		return
	}
	next(ctx)
}

func (p *publicAPI) listActors(ctx context.Context, in *struct{ Body ListActorsBody }) (*struct{ Body ActorsBody }, error) {
	if err := checkActorKind(in.Body.Kind); err != nil && in.Body.Kind != "" {
		return nil, err
	}
	after, ok := storedactor.ParseCursor(in.Body.Cursor)
	if !ok {
		return nil, p.fail(ports.ErrBadCursor)
	}
	page, next, err := p.ports.StoredActors.List(ctx, storedactor.Filter{Kind: in.Body.Kind, Overdue: in.Body.Overdue}, after)
	if err != nil {
		return nil, p.fail(err)
	}
	body := ActorsBody{Actors: make([]StoredActorBody, len(page)), Next: next.Encode()}
	for i := range page {
		body.Actors[i] = storedActorBody(&page[i])
	}
	return &struct{ Body ActorsBody }{body}, nil
}

func (p *publicAPI) showActor(ctx context.Context, in *struct{ Body ShowActorBody }) (*struct{ Body StoredActorBody }, error) {
	if err := cmp.Or(checkActorKind(in.Body.Kind), checkActorKey(in.Body.Key)); err != nil {
		return nil, err
	}
	actor, err := p.ports.StoredActors.Find(ctx, in.Body.Kind, in.Body.Key)
	if errors.Is(err, ports.ErrNotFound) {
		return nil, edge.NewProblem(http.StatusNotFound, wire.NotFound, "no stored actor of this kind has this key or number")
	} else if err != nil {
		return nil, p.fail(err)
	}
	body := storedActorBody(&actor)
	if in.Body.State {
		body.State = actor.State
	}
	return &struct{ Body StoredActorBody }{body}, nil
}

func (p *publicAPI) removeActors(ctx context.Context, in *struct{ Body RemoveActorsBody }) (*struct{ Body RemovedActorsBody }, error) {
	b := &in.Body
	if err := checkActorKind(b.Kind); err != nil {
		return nil, err
	}
	after, ok := storedactor.ParseCursor(b.Cursor)
	var removal storedactor.Removal
	var err error
	switch {
	case b.All == (b.Key != ""):
		return nil, edge.BadField("key", "set either key or all")
	case !ok:
		err = ports.ErrBadCursor
	case b.All:
		removal, err = p.ports.StoredActors.RemoveKind(ctx, b.Kind, after)
	default:
		if err := checkActorKey(b.Key); err != nil {
			return nil, err
		}
		removal, err = p.ports.StoredActors.Remove(ctx, b.Kind, b.Key)
	}
	if err != nil {
		return nil, p.fail(err)
	}
	return &struct{ Body RemovedActorsBody }{RemovedActorsBody{Removed: removal.Count, Next: removal.Next.Encode(), Partial: removal.Silent}}, nil
}

var actorKind = regexp.MustCompile(`^[a-z][a-z0-9_]{0,31}$`)

func checkActorKind(kind string) error {
	if !actorKind.MatchString(kind) {
		return edge.BadField("kind", "kind must be the name of a kind: up to 32 lowercase letters, digits and underscores, starting with a letter")
	}
	return nil
}

const maxActorKey = 255 // bytes

// checkActorKey refuses what no actor can have. The store would replace a NUL, and so name another key.
func checkActorKey(key string) error {
	if key == "" || len(key) > maxActorKey || strings.Contains(key, "\x00") {
		return edge.BadField("key", "key must be 1 to %d bytes of UTF-8 without NUL", maxActorKey)
	}
	return nil
}

func storedActorBody(a *storedactor.Actor) StoredActorBody {
	body := StoredActorBody{Kind: a.Kind, Key: a.Key, Room: a.Room, StateBytes: a.Size, Deadline: a.Deadline, Erasures: a.Erasures}
	if !a.Room {
		body.Number = strconv.FormatUint(a.Number, 10) // JavaScript would round a number
	}
	return body
}
