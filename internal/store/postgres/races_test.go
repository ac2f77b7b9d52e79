package postgres

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// rivals is two handles on one database, and two new users.
type rivals struct {
	dbs  [2]*DB
	a, b presence.UserID
	name string // unique
}

// race calls do on both handles at once.
func (r *rivals) race(do func(i int, db *DB) error) error {
	var errs [2]error
	var both sync.WaitGroup
	for i, db := range r.dbs {
		both.Go(func() { errs[i] = do(i, db) })
	}
	both.Wait()
	return errors.Join(errs[:]...)
}

func (r *rivals) user(i int) presence.UserID { return [...]presence.UserID{r.a, r.b}[i] }

func (r *rivals) count(from string, args ...any) (n int) {
	err := r.dbs[0].pool.QueryRow("SELECT count(*) FROM "+from, args...).Scan(&n)
	return must(n, err)
}

func (r *rivals) createRoom(ctx context.Context, db *DB, suffix string, capacity int) (model.Room, error) {
	room, _, err := db.CreateRoom(ctx, store.NewRoom{
		ID: presence.RoomID(r.name + suffix), Owner: r.a, Open: true, Here: true, Capacity: capacity, Until: now + 1,
	}, now)
	return room, err
}

func errOf[T any](_ T, err error) error { return err }

func exceptNotFound(err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	return err
}

func TestG1_RacesBetweenTwoHandles(t *testing.T) {
	address := pgtest.URL(t)
	var r rivals
	require.NoError(t, r.race(func(i int, _ *DB) error { // both migrate the empty database
		r.dbs[i] = open(t, address, Options{})
		return r.dbs[i].RenewWebhooks(t.Context(), hooks, now)
	}))
	for name, run := range map[string]func(*testing.T, *rivals){
		"login": raceFirstLogin, "block": raceBlockAndAccept, "requests": raceCrossedRequests, "limit": raceFriendLimit,
		"updates": raceUpdates, "capacity": raceCapacity, "quota": raceRoomQuota, "heir": raceInheritance,
		"lookouts": raceLookouts, "erase": raceErase, "settle": raceEnqueueAndSettle, "rows": raceSingleRows,
	} {
		t.Run(name, func(t *testing.T) {
			for round := range 4 {
				r.name = fmt.Sprint(name, round)
				r.a, r.b = newUser(t, r.dbs[0], r.name+"a"), newUser(t, r.dbs[1], r.name+"b")
				run(t, &r)
			}
		})
	}
}

func raceFirstLogin(t *testing.T, r *rivals) {
	var users [2]store.User
	var created [2]bool
	require.NoError(t, r.race(func(i int, db *DB) (err error) {
		users[i], created[i], err = db.Ensure(t.Context(), presence.PublicID(r.name), now)
		return err
	}))
	require.Equal(t, users[0], users[1])
	require.NotEqual(t, created[0], created[1])
}

func raceBlockAndAccept(t *testing.T, r *rivals) {
	must(r.dbs[0].Do(t.Context(), store.Request, r.a, r.b, now))
	require.NoError(t, r.race(func(i int, db *DB) error {
		return exceptNotFound(errOf(db.Do(t.Context(), [...]store.Op{store.Block, store.Accept}[i], r.user(i), r.user(1-i), now)))
	}))
	require.Empty(t, must(r.dbs[0].Friends(t.Context(), r.b)).Friends)
	require.Equal(t, 1, r.count("blocked WHERE other = $1", r.b))
}

func raceCrossedRequests(t *testing.T, r *rivals) {
	require.NoError(t, r.race(func(i int, db *DB) error {
		return errOf(db.Do(t.Context(), store.Request, r.user(i), r.user(1-i), now))
	}))
	require.Len(t, must(r.dbs[0].Friends(t.Context(), r.a)).Friends, 1)
}

func raceFriendLimit(t *testing.T, r *rivals) {
	hub := newUser(t, r.dbs[0], r.name)
	// The friend list, which may be rewritten at any moment, counts only users with both rows.
	must(r.dbs[0].pool.Exec(`WITH made AS (INSERT INTO "user" (public, created) SELECT $3::text || '-' || n, 1 FROM generate_series(2, $2) n RETURNING id)
		INSERT INTO friendship ("user", friend, rev) SELECT $1::bigint, id, 1 FROM made UNION ALL SELECT id, $1, 1 FROM made`, hub, store.MaxFriends, r.name))
	require.ErrorIs(t, r.race(func(i int, db *DB) error { return errOf(db.Do(t.Context(), store.Befriend, hub, r.user(i), now)) }), store.ErrTooMany)
	require.Equal(t, store.MaxFriends, r.count(`friendship WHERE "user" = $1`, hub))
}

func raceUpdates(t *testing.T, r *rivals) {
	ctx, db := t.Context(), r.dbs[0]
	require.NoError(t, r.race(func(i int, db *DB) error {
		return errOf(db.SetCard(ctx, r.a, [...]model.CardChange{{Name: new("Ann")}, {Color: new("#112233")}}[i]))
	}))
	require.Equal(t, presence.Card{Name: "Ann", Color: "#112233"}, must(db.UserByID(ctx, r.a)).Card)

	id := must(r.createRoom(ctx, db, "", 2)).ID
	require.NoError(t, r.race(func(i int, db *DB) error {
		return errOf(db.ChangeRoom(ctx, id, r.a, [...]store.RoomChange{{Name: new("Trip")}, {Open: new(false)}}[i], now))
	}))
	require.Equal(t, 1, r.count("room WHERE owner = $1 AND name = 'Trip' AND open = 0", r.a))

	must(db.Do(ctx, store.Befriend, r.a, r.b, now))
	must(db.SetAll(ctx, r.a, presence.Area, now, new(presence.Exact)))
	must(db.SetShare(ctx, r.a, r.b, presence.Area, now, new(presence.Exact)))
	require.NoError(t, r.race(func(i int, db *DB) error {
		if i == 0 {
			return errors.Join(errOf(db.SetAll(ctx, r.a, presence.None, 0, nil)), errOf(db.SetShare(ctx, r.a, r.b, presence.None, 0, nil)))
		}
		_, _, all := db.ExpireAll(ctx, r.a, now)
		_, _, one := db.ExpireShare(ctx, r.a, r.b, now)
		return errors.Join(all, one)
	}))
	after := must(db.Friends(ctx, r.a))
	require.Equal(t, presence.None, after.User.All.Mode)
	require.Equal(t, presence.None, after.Friends[0].Mine.Mode)
}

func raceCapacity(t *testing.T, r *rivals) {
	room := must(r.createRoom(t.Context(), r.dbs[0], "", 2))
	joining := [...]presence.UserID{r.b, newUser(t, r.dbs[0], r.name)}
	require.ErrorIs(t, r.race(func(i int, db *DB) error {
		_, _, err := db.Join(t.Context(), room.ID, joining[i], nil, now)
		return err
	}), store.ErrFull)
	require.Equal(t, 2, r.count("stay WHERE room = $1", room.Key))

	must(r.dbs[0].pool.Exec("INSERT INTO invite (room, secret, role, until) SELECT $1, "+dialect.RandomID+", 0, $2 FROM generate_series(2, $3)",
		room.Key, now+1, model.MaxInvites))
	require.ErrorIs(t, r.race(func(i int, db *DB) error {
		return db.Invite(t.Context(), room.ID, r.a, store.Invite{Secret: sha256.Sum256(fmt.Append(nil, r.name, i))}, now)
	}), store.ErrFull)
	require.Equal(t, model.MaxInvites, r.count("invite WHERE room = $1", room.Key))
}

func raceRoomQuota(t *testing.T, r *rivals) {
	for i := range model.MaxRooms - 1 {
		must(r.createRoom(t.Context(), r.dbs[0], fmt.Sprint("-", i), 2))
	}
	require.ErrorIs(t, r.race(func(i int, db *DB) error { return errOf(r.createRoom(t.Context(), db, fmt.Sprint("last", i), 2)) }), store.ErrTooMany)
	require.Equal(t, model.MaxRooms, r.count("room WHERE owner = $1", r.a))
}

func raceInheritance(t *testing.T, r *rivals) {
	room, last := must(r.createRoom(t.Context(), r.dbs[0], "", 3)), newUser(t, r.dbs[0], r.name)
	for _, member := range [...]presence.UserID{r.b, last} {
		_, _, err := r.dbs[0].Join(t.Context(), room.ID, member, nil, now)
		require.NoError(t, err)
	}
	require.NoError(t, r.race(func(i int, db *DB) error { return errOf(db.Leave(t.Context(), room.ID, r.user(i), now)) }))
	require.Equal(t, 1, r.count("room WHERE owner = $1", last))
}

func raceLookouts(t *testing.T, r *rivals) {
	var from [2]geo.Point
	require.NoError(t, r.race(func(i int, db *DB) (err error) {
		from[i], _, err = db.LookFrom(t.Context(), store.Look{User: r.a, From: geo.Point{Lat: int32(i)}, Sure: true, Day: 9, Most: 1})
		return err
	}))
	require.Equal(t, from[0], from[1])
}

// raceErase holds each write between its check of the user and its commit, while the other handle erases.
func raceErase(t *testing.T, r *rivals) {
	ctx, db := t.Context(), r.dbs[0]
	must(db.pool.Exec(`CREATE OR REPLACE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.05); RETURN NULL; END'`))
	for table, write := range map[string]func(presence.UserID) error{
		"history_fresh_1": func(id presence.UserID) error { return db.Append(ctx, fixes(id, 0, 5)) },
		"place":           func(id presence.UserID) error { return exceptNotFound(db.SavePlace(ctx, id, 0, model.Place{})) },
		"tracker":         func(id presence.UserID) error { return db.SaveTrackers(ctx, []store.Tracker{{User: id}}) },
	} {
		id := newUser(t, db, r.name+table)
		must(db.pool.Exec("CREATE OR REPLACE TRIGGER pause AFTER INSERT ON " + table + " EXECUTE FUNCTION pause()"))
		require.NoError(t, r.race(func(i int, db *DB) error {
			if i == 0 {
				return write(id)
			}
			return errors.Join(errOf(db.Erase(ctx, id)), db.EraseHistory(ctx, id))
		}))
		require.Zero(t, r.count(table+` WHERE "user" = $1`, id), table)
	}
}

func raceEnqueueAndSettle(t *testing.T, r *rivals) {
	var sent []store.Event
	for n := range 6 {
		require.NoError(t, r.race(func(i int, db *DB) error {
			if i == 0 {
				return db.Settle(t.Context(), 0, sent, nil)
			}
			return errOf(db.Publish(t.Context(), []*model.Transition{{User: r.a, Friend: r.b, Near: n%2 == 0, At: now}}, 100))
		}))
		var err error
		sent, _, err = r.dbs[0].Waiting(t.Context(), 0, 10)
		require.NoError(t, err)
		require.Len(t, sent, 1, "the pair's next event is due")
	}
	require.NoError(t, r.race(func(_ int, db *DB) error { return db.Settle(t.Context(), 0, sent, nil) }))
	require.Equal(t, 1, r.count("webhook WHERE waiting = 0"))
}

func raceSingleRows(t *testing.T, r *rivals) {
	var held [2]bool
	var secrets [2][]byte
	var sessions [2]model.Session
	require.NoError(t, r.race(func(i int, db *DB) error {
		held[i] = must(db.Lease(t.Context(), r.name, db.id, time.Hour))
		secrets[i] = must(db.Secret(t.Context(), r.name, []byte(db.id)))
		sessions[i] = must(db.NextSession(t.Context(), r.a, 1))
		return db.Append(t.Context(), append(fixes(r.user(i), 0, 100), fixes(r.user(1-i), 0, 100)...))
	}))
	require.NotEqual(t, held[0], held[1])
	require.Equal(t, secrets[0], secrets[1])
	require.NotEqual(t, sessions[0], sessions[1])
	require.Equal(t, 100, len(readAll(t, r.dbs[0], r.a)))
}

func TestS6_AnotherHandleFinishesAnErasure(t *testing.T) {
	address := pgtest.URL(t)
	db := open(t, address, Options{})
	require.NoError(t, db.Append(t.Context(), fixes(newUser(t, db, "ann"), 0, deleteStep+1)))
	require.NoError(t, db.Close())
	pgtest.Exec(t, address, `INSERT INTO erasing SELECT id, public FROM "user"; DELETE FROM "user"`)
	r := rivals{dbs: [2]*DB{open(t, address, Options{})}}
	eventually(t, func() bool { return r.count("erasing") == 0 })
	require.Zero(t, r.count("history_fresh")+r.count("history_displaced"))
}

// The erasure is held at a friendship's row, with that friend locked.
func TestAnErasureLetsOthersWriteWhileItDeletesFriendships(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := open(t, address, Options{})
	r := rivals{dbs: [2]*DB{db}}
	ann, bob, cy := newUser(t, db, "ann"), newUser(t, db, "bob"), newUser(t, db, "cy")
	must(db.Do(ctx, store.Befriend, ann, bob, now))
	must(db.SetShare(ctx, bob, ann, presence.None, 0, nil))
	holder := connect(t, address, "BEGIN; SELECT FROM friendship FOR UPDATE")
	waiting := func(kind string) func() bool {
		return func() bool { return connections(db, db, "wait_event = '"+kind+"'") > 0 }
	}
	var erased store.Erased
	var calls sync.WaitGroup
	calls.Go(func() { erased = must(db.Erase(ctx, ann)) })
	eventually(t, waiting("transactionid"))
	hidden := must(db.SetAll(ctx, cy, presence.None, 0, nil))
	calls.Go(func() { must(db.SetAll(ctx, bob, presence.None, 0, nil)) })
	eventually(t, waiting("advisory"))
	must(holder.Exec(ctx, "ROLLBACK"))
	calls.Wait()
	require.Equal(t, []presence.UserID{bob}, erased.Friends)
	require.Greater(t, erased.Rev, hidden.AllRev)
	require.Equal(t, 1, r.count("barred WHERE mode = 2"))
	require.Zero(t, r.count("friendship"))
}
