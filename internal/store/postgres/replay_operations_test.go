package postgres

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type racedStore interface {
	store.Users
	store.Friendships
	store.Rooms
	store.RoomLooks
	store.Stays
	store.Served
	store.Attendance
	store.KeptRooms
	store.Alerts
	store.AlertChoices
	store.Geofences
	store.PlaceOffers
	store.Push
	store.Events
	Erase(context.Context, presence.UserID) (store.Erased, error)
}

// replayIDs translates the ids of a race to those of its replay. During the race it is nil.
type replayIDs struct {
	users [1000]presence.UserID
	rooms [1000]model.RoomKey
}

func (ids *replayIDs) user(id presence.UserID) presence.UserID {
	if ids == nil {
		return id
	}
	return ids.users[id]
}

func (ids *replayIDs) room(key model.RoomKey) model.RoomKey {
	if ids == nil {
		return key
	}
	return ids.rooms[key]
}

// operation is one write. Its result has neither revisions nor ids.
type operation struct {
	name   string
	run    func(racedStore, *replayIDs) (result any, err error)
	result any
}

// laterThanAll is a revision with which no observation or position is outdated.
const laterThanAll = 1 << 40

// draw holds the random arguments of an operation.
type draw struct {
	ctx    context.Context
	a, b   store.User
	room   presence.RoomID
	key    model.RoomKey // of room before the operation; 0 = there was none
	on     bool
	mode   presence.Mode
	unique presence.Millis
}

// randomOperation returns an operation on four users and two rooms. It prefers to create those that are missing.
func randomOperation(ctx context.Context, db racedStore, random *rand.Rand, number int) (*operation, error) {
	d := &draw{
		ctx: ctx, room: presence.RoomID(fmt.Sprint("r", random.IntN(2))), on: random.IntN(3) > 0,
		mode: presence.Mode(random.IntN(5) % 3), unique: now + presence.Millis(number),
	}
	names, pick := random.Perm(4), random.Uint()
	for i, u := range []*store.User{&d.a, &d.b} {
		var err error
		public := presence.PublicID(fmt.Sprint("u", names[i]))
		if *u, err = db.User(ctx, public); errors.Is(err, store.ErrNotFound) {
			return signUp(ctx, public), nil
		} else if err != nil {
			return nil, err
		}
	}
	if number%140 == 100 {
		return &operation{name: "erase", run: func(db racedStore, ids *replayIDs) (any, error) {
			e, err := db.Erase(ctx, ids.user(d.a.ID))
			return [...]int{len(e.Friends), len(e.Others), len(e.Rooms)}, err
		}}, nil
	}
	look, err := db.LookAtRoom(ctx, d.room, store.Operator, now)
	if d.key = look.Key; d.key == 0 && d.on {
		return new(d.createRoom()), exceptNotFound(err)
	}
	all := slices.Concat(d.ofAccounts(), d.ofAlerts(), d.ofRooms())
	return &all[pick%uint(len(all))], exceptNotFound(err)
}

func signUp(ctx context.Context, public presence.PublicID) *operation {
	var raced presence.UserID
	return &operation{name: "sign up", run: func(db racedStore, ids *replayIDs) (any, error) {
		u, created, err := db.Ensure(ctx, public, now)
		if ids == nil {
			raced = u.ID
		} else {
			ids.users[raced] = u.ID
		}
		return created, err
	}}
}

func (d *draw) ofAccounts() []operation {
	all := []operation{
		{name: "share", run: func(db racedStore, ids *replayIDs) (any, error) {
			f, err := db.SetShare(d.ctx, ids.user(d.a.ID), ids.user(d.b.ID), d.mode, 0, nil)
			if errors.Is(err, store.ErrNotFound) {
				return "not friends", nil // it still stores a restriction, so the replay needs it
			}
			return [...]model.Share{f.Mine, f.Theirs}, err
		}},
		{name: "share with all", run: func(db racedStore, ids *replayIDs) (any, error) {
			u, err := db.SetAll(d.ctx, ids.user(d.a.ID), d.mode, 0, nil)
			return u.Card, err
		}},
		{name: "card", run: func(db racedStore, ids *replayIDs) (any, error) {
			s, err := db.SetCard(d.ctx, ids.user(d.a.ID), model.CardChange{Name: new(fmt.Sprint(int64(d.unique)))})
			return [...]int{len(s.Viewers), len(s.Stays)}, err
		}},
	}
	for _, op := range []store.Op{store.Befriend, store.Befriend, store.Befriend, store.Request, store.Request, store.Accept, store.Remove, store.Block, store.Unblock, store.Unblock} {
		all = append(all, operation{name: fmt.Sprint("pair ", op), run: func(db racedStore, ids *replayIDs) (any, error) {
			out, err := db.Do(ending.Restore(d.ctx), op, ids.user(d.a.ID), ids.user(d.b.ID), now)
			out.A, out.B = model.Friendship{Mine: out.A.Mine}, model.Friendship{Mine: out.B.Mine}
			return out, err
		}})
	}
	return all
}

func (d *draw) ofAlerts() []operation {
	rules := store.AlertRules{Now: now, Push: true, MaxWaiting: 1 << 20, KeepArrivals: true}
	home := model.Geofence{ID: "home", Radius: 100}
	arrive := operation{name: "arrive", run: func(db racedStore, ids *replayIDs) (any, error) {
		w, err := db.Watchlist(d.ctx, ids.user(d.a.ID))
		if err != nil || len(w.Fences) == 0 || w.Fences[0].ID != home.ID {
			return nil, exceptNotFound(err) // like Observe, if the user is erased after this read
		}
		return nil, db.Observe(d.ctx, []*model.Observation{{
			Kind: model.PlaceAlert, User: ids.user(d.a.ID), Place: home.ID, Rev: w.Fences[0].Rev, On: d.on, TS: d.unique, AsOf: laterThanAll, Everywhere: true,
		}}, rules)
	}}
	return []operation{
		arrive, arrive,
		{name: "home", run: func(db racedStore, ids *replayIDs) (any, error) { // never deleted, so that its Rev stays valid
			_, created, err := db.PutGeofence(d.ctx, ids.user(d.a.ID), home, &model.Fence{}, now)
			return created, err
		}},
		{name: "work", run: func(db racedStore, ids *replayIDs) (any, error) {
			if !d.on {
				return nil, db.DeleteGeofence(d.ctx, ids.user(d.a.ID), "work")
			}
			_, created, err := db.PutGeofence(d.ctx, ids.user(d.a.ID), model.Geofence{ID: "work", Radius: 100}, &model.Fence{}, now)
			return created, err
		}},
		{name: "offer", run: func(db racedStore, ids *replayIDs) (any, error) {
			return nil, db.SetOffer(d.ctx, ids.user(d.a.ID), []model.PlaceID{"home", "work"}[d.mode%2], d.b.Public, d.on)
		}},
		{name: "choose", run: func(db racedStore, ids *replayIDs) (any, error) {
			return nil, db.Choose(d.ctx, ids.user(d.a.ID), model.AlertChoice{Friend: d.b.Public, Near: d.on, Places: d.on})
		}},
		{name: "approach", run: func(db racedStore, ids *replayIDs) (any, error) {
			return nil, db.Observe(d.ctx, []*model.Observation{{Kind: model.NearAlert, User: ids.user(d.a.ID), Friend: ids.user(d.b.ID), On: d.on, TS: now}}, rules)
		}},
		{name: "sos", run: func(db racedStore, ids *replayIDs) (any, error) {
			return db.SetSOS(d.ctx, &model.Observation{User: ids.user(d.a.ID), On: d.on}, rules)
		}},
		{name: "subscribe", run: func(db racedStore, ids *replayIDs) (any, error) { // it may take the id from another user
			return nil, db.AddPushSubscription(d.ctx, store.PushSubscription{ID: string(d.b.Public), User: ids.user(d.a.ID)}, now)
		}},
		{name: "transition", run: func(db racedStore, ids *replayIDs) (any, error) {
			return db.Publish(d.ctx, []*model.Transition{{User: ids.user(d.a.ID), Friend: ids.user(d.b.ID), Near: d.on, At: now}}, rules.MaxWaiting)
		}},
	}
}

func (d *draw) createRoom() operation {
	var raced model.RoomKey
	return operation{name: "create", run: func(db racedStore, ids *replayIDs) (any, error) {
		room, _, err := db.CreateRoom(d.ctx, store.NewRoom{ID: d.room, Owner: ids.user(d.a.ID), Open: true, Capacity: 3, Until: now + 1, Here: d.mode == presence.Exact, Keep: true}, now)
		if ids == nil {
			raced = room.Key
		} else {
			ids.rooms[raced] = room.Key
		}
		return nil, err
	}}
}

func (d *draw) ofRooms() []operation {
	join := operation{name: "join", run: func(db racedStore, ids *replayIDs) (any, error) {
		_, s, err := db.Join(d.ctx, d.room, ids.user(d.a.ID), nil, now)
		return [...]any{s.Name, s.Hidden}, err
	}}
	position := operation{name: "position", run: func(db racedStore, ids *replayIDs) (any, error) {
		return nil, db.SaveRoomPositions(d.ctx, []*model.KeptPosition{{
			Room: ids.room(d.key), User: ids.user(d.a.ID), Rev: laterThanAll, Taken: d.unique, Exact: &presence.Position{TS: d.unique},
		}})
	}}
	return []operation{
		d.createRoom(), join, join, join, join, position, position,
		{name: "leave", run: func(db racedStore, ids *replayIDs) (any, error) {
			room, err := db.Leave(d.ctx, d.room, ids.user(d.a.ID), now)
			return room.Owner == ids.user(d.b.ID), err
		}},
		{name: "kick", run: func(db racedStore, _ *replayIDs) (any, error) {
			was, err := db.Kick(d.ctx, d.room, store.Operator, d.a.Public, now)
			return was.Hidden, err
		}},
		{name: "hide in", run: func(db racedStore, ids *replayIDs) (any, error) {
			return nil, errOf(db.HideIn(d.ctx, d.room, ids.user(d.a.ID), d.on, now))
		}},
		{name: "close", run: func(db racedStore, ids *replayIDs) (any, error) {
			return nil, errOf(db.CloseRoom(d.ctx, d.room, ids.user(d.a.ID), now))
		}},
		{name: "absent", run: func(db racedStore, ids *replayIDs) (any, error) {
			return nil, db.Absent(d.ctx, ids.room(d.key), map[presence.UserID]uint64{ids.user(d.a.ID): laterThanAll})
		}},
		{name: "resume", run: func(db racedStore, ids *replayIDs) (any, error) {
			stays, err := db.Resume(d.ctx, ids.user(d.a.ID), now)
			return len(stays), err
		}},
	}
}
