package storetest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func failsWith(t *testing.T, want error) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		require.ErrorIs(t, err, want)
	}
}

func testDeviceKeys(t *testing.T, s *fixture, db store.Database) {
	ctx, ann, bob := t.Context(), s.user(t), s.user(t)
	a, b := *secret("a"), *secret("b")
	require.NoError(t, db.AddAppKey(ctx, ann.ID, "téléphone", a, now))
	require.ErrorIs(t, db.AddAppKey(ctx, ann.ID, "téléphone", b, now), store.ErrTaken)
	require.NoError(t, db.AddAppKey(ctx, bob.ID, "téléphone", b, now))
	require.NoError(t, db.TouchKey(ctx, a, now+1))
	want := model.DeviceKey{User: ann.ID, Public: ann.Public, Device: "téléphone", Created: now, LastSeen: now + 1}
	returns(t, want)(db.DeviceKey(ctx, a))
	returns(t, []model.DeviceKey{want})(db.DeviceKeys(ctx, ann.ID))

	require.NoError(t, db.RevokeKey(ctx, ann.ID, "téléphone"))
	require.ErrorIs(t, db.RevokeKey(ctx, ann.ID, "téléphone"), store.ErrNotFound)
	failsWith(t, store.ErrNotFound)(db.DeviceKey(ctx, a))
	returns(t, []store.Secret{a})(db.RevokedKeys(ctx, []store.Secret{b, a}))

	require.NoError(t, db.AddSignIn(ctx, bob.ID, b, now))
	succeeds(t)(db.Erase(ctx, bob.ID))
	returns(t, []store.Secret{b})(db.RevokedKeys(ctx, []store.Secret{b}))
	require.ErrorIs(t, db.AddAppKey(ctx, bob.ID, "late", b, now), store.ErrNotFound)
	require.ErrorIs(t, db.AddSignIn(ctx, bob.ID, b, now), store.ErrNotFound)
	require.NoError(t, db.AddSignIn(ctx, ann.ID, b, now), "the erased user's row with this hash is gone")
}

func testSignIns(t *testing.T, s *fixture, db store.Database) {
	ctx, u := t.Context(), s.user(t)
	nth := func(i int) store.Secret { return *secret(fmt.Sprint("sign-in ", i)) }
	for i := range store.MaxSignIns + 1 {
		require.NoError(t, db.AddSignIn(ctx, u.ID, nth(i), now+10+presence.Millis(i)))
	}
	failsWith(t, store.ErrNotFound)(db.SignIn(ctx, nth(0), now))
	returns(t, model.SignIn{User: u.Public, Expires: now + 11})(db.SignIn(ctx, nth(1), now+10))
	failsWith(t, store.ErrNotFound)(db.RedeemSignIn(ctx, nth(1), nth(100), "expired", now+11))

	name := model.DeviceID(strings.Repeat("é", 64))
	results := make(chan error, 4)
	for i := range cap(results) {
		go func() {
			_, err := db.RedeemSignIn(ctx, nth(1), nth(100+i), name, now)
			results <- err
		}()
	}
	for range cap(results) {
		if err := <-results; err != nil {
			require.ErrorIs(t, err, store.ErrNotFound)
		}
	}
	want := model.DeviceKey{User: u.ID, Public: u.Public, Device: name, Browser: true, Created: now, LastSeen: now}
	returns(t, []model.DeviceKey{want})(db.DeviceKeys(ctx, u.ID))
	want.Device = model.DeviceID(strings.Repeat("é", 61) + " 2")
	returns(t, want)(db.RedeemSignIn(ctx, nth(2), nth(110), name, now))

	for i := 2; i < model.MaxDeviceKeys; i++ {
		require.NoError(t, db.AddAppKey(ctx, u.ID, model.DeviceID(fmt.Sprint(i)), nth(200+i), now))
	}
	failsWith(t, store.ErrTooMany)(db.RedeemSignIn(ctx, nth(3), nth(111), name, now))
	succeeds(t)(db.SignIn(ctx, nth(3), now))
	require.NoError(t, db.CancelSignIns(ctx, u.ID))
	failsWith(t, store.ErrNotFound)(db.SignIn(ctx, nth(3), now))
}

func testDroppedPoints(t *testing.T, s *fixture, db store.Database) {
	dropped := db
	ctx, ann, bob := t.Context(), s.user(t).ID, s.user(t).ID
	type byUser = map[presence.UserID][]model.Drop
	first := model.Drop{Device: "téléphone", Count: 2, At: now, Code: "bad_time", Message: "First."}
	second := model.Drop{Device: first.Device, Count: 1, At: now + 1, Code: "bad_field", Message: "Second."}
	for _, d := range []model.Drop{first, second, first} {
		require.NoError(t, dropped.AddDrops(ctx, byUser{ann: {d}, bob: {first}}))
	}
	second.Count = 5
	returns(t, []model.Drop{second})(dropped.Drops(ctx, ann))

	var many []model.Drop
	for i := range store.MaxDrops {
		many = append(many, model.Drop{Device: model.DeviceID(fmt.Sprint(100 + i)), Count: 1, At: now + 2})
	}
	require.NoError(t, dropped.AddDrops(ctx, byUser{ann: many}))
	returns(t, many)(dropped.Drops(ctx, ann))
	require.NoError(t, db.AddAppKey(ctx, ann, many[0].Device, *secret("dropping"), now))
	returns(t, many[1:])(dropped.Drops(ctx, ann))
	require.NoError(t, dropped.AddDrops(ctx, byUser{ann: many[:1]}))
	require.NoError(t, db.RevokeKey(ctx, ann, many[0].Device))
	returns(t, many[1:])(dropped.Drops(ctx, ann))

	first.Count = 6
	returns(t, []model.Drop{first})(dropped.Drops(ctx, bob))
	succeeds(t)(db.Erase(ctx, bob))
	require.NoError(t, dropped.AddDrops(ctx, byUser{bob: {first}}))
	returns(t, []model.Drop(nil))(dropped.Drops(ctx, bob))
}
