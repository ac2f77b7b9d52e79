package main

import (
	"context"
	"log/slog"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/kith-nearby/kith/bench/internal/actorbench"
	"github.com/kith-nearby/kith/bench/internal/population"
)

// protoactors is an actor per user, with the default mailbox and dispatcher.
type protoactors struct {
	*handlers
	system *actor.ActorSystem
	pids   []*actor.PID
}

type userActor struct {
	all     *protoactors
	user    int
	friends friendIDs
}

// Receive implements actor.Actor.
func (a *userActor) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *userActor:
		*a = *m
		return
	case *fix:
		u := &update{m.User, m.At, string(m.appendJSON(make([]byte, 0, 256)))}
		for _, friend := range a.friends {
			c.Send(a.all.pids[friend], u)
		}
		a.all.users[a.user].onMove(m.At)
	case *update:
		a.all.users[a.user].onFriend(slices.Index(a.friends[:], m.user), m)
	default:
		return
	}
	a.all.count(a.user, 1)
}

func runProtoactor(ctx context.Context, p *population.Population, o actorbench.Options) (actorbench.Result, error) {
	quiet := actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) })
	r := &protoactors{newHandlers(p), actor.NewActorSystem(quiet), make([]*actor.PID, p.Users)}
	defer r.system.Shutdown()
	props := actor.PropsFromProducer(func() actor.Actor { return &userActor{} })
	for user := range r.pids {
		r.pids[user] = r.system.Root.Spawn(props)
		r.system.Root.Send(r.pids[user], &userActor{r, user, friendsOf(p, user)})
	}
	return drive(ctx, p, o, r)
}

func (r *protoactors) send(_ context.Context, fixes []fix) error {
	for i := range fixes {
		r.system.Root.Send(r.pids[fixes[i].User], &fixes[i])
	}
	return nil
}
