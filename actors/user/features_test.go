package user

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// disposable lists the fields that do not keep extra allocated, with the reason. Of a pointer
// in this list, the fields of its target are tested.
var disposable = map[string]string{
	"extra.alerts":                       "a user who once had alerts gets a list without entries at each login",
	"extra.alerts.Watchlist.Rev":         "it orders concurrent reads, and each read keeps extra allocated until it ends",
	"extra.alerts.Watchlist.AsOf":        "the actor has its own",
	"extra.alerts.Watchlist.Widened":     "only places use it, and the list that adds a place replaces it",
	"extra.alerts.Watchlist.Hides":       "only SOS uses it, and the list that sets SOS replaces it",
	"extra.alerts.Watchlist.BatteryFine": "only Battery uses it, and the list that sets Battery replaces it",
}

func TestU13_EveryFieldKeepsExtraAllocated(t *testing.T) {
	s := State{extra: new(extra)}
	s.slim()
	require.Nil(t, s.extra)

	x, excused := new(extra), 0
	var visit func(path string, v reflect.Value)
	visit = func(path string, v reflect.Value) {
		if v.Kind() == reflect.Struct {
			for i := range v.NumField() {
				f := v.Field(i) // NewAt makes an unexported field settable
				visit(path+"."+v.Type().Field(i).Name, reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem())
			}
			return
		}
		setNonzero(t, path, v)
		defer v.SetZero()
		s.extra = x
		s.slim()
		if disposable[path] == "" {
			assert.True(t, s.extra != nil, "%s is lost: check it in its feature's empty method, and call that from extra.empty", path)
			return
		}
		excused++
		assert.True(t, s.extra == nil, "%s keeps extra allocated: remove it from disposable", path)
		if v.Kind() == reflect.Pointer {
			visit(path, v.Elem())
		}
	}
	visit("extra", reflect.ValueOf(x).Elem())
	require.Len(t, disposable, excused, "disposable names a field that does not exist")
}

func setNonzero(t *testing.T, path string, v reflect.Value) {
	switch {
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.CanInt(), v.CanUint(), v.CanFloat():
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	default:
		t.Fatalf("%s: add a case for kind %s", path, v.Kind())
	}
}

// The read of a friendship fails, and the friend's node dies before the retry.
func TestU13_AnAbandonedReadEndsItsBackoff(t *testing.T) {
	var died protocol.NodesDied
	died.Nodes.Add(3)
	loaded := &protocol.FriendsLoaded{Self: "ann"}
	failure := []actors.Message{
		&protocol.Told{From: 2, Node: 3, Version: 1, Kind: protocol.NoPosition},
		&protocol.FriendLoaded{Friendship: model.Friendship{Friend: 2}, Err: errors.New("the store is down")},
	}
	for name, c := range map[string]struct{ before, after []actors.Message }{
		"alone":           {[]actors.Message{loaded, &protocol.Located{}}, []actors.Message{&died}},
		"during a lookup": {[]actors.Message{loaded}, []actors.Message{&died, &protocol.Located{}}},
	} {
		t.Run(name, func(t *testing.T) {
			cfg, now := Default(), time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
			s := New(&cfg, 1, 7)
			step := func(all ...actors.Message) {
				for _, m := range all {
					s.Step(now, m, new(actors.Outbox))
				}
			}
			fix := model.Fix{At: geo.Point{Lat: 1}, Seq: 1, TS: presence.Millis(now.UnixMilli())}
			step(&protocol.Report{Batch: &model.Batch{User: 1, Fixes: []model.Fix{fix}}})
			step(c.before...)
			step(failure...)
			require.EqualValues(t, 1, s.extra.failures)
			step(c.after...)
			now = now.Add(cfg.Retry)
			step(&actors.Tick{})
			require.Nil(t, s.extra)
		})
	}
}
