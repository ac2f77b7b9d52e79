package user_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/presence"
)

const childID, parentID presence.UserID = 1, 2

// schoolWorld has a parent who is online, and a child who was last seen at school with a good battery.
type schoolWorld struct {
	*worldtest.World
	told map[model.AlertKind][]presence.UserID // the friends in range of each alert
}

func newSchoolWorld(seed uint64, cached bool) *schoolWorld {
	w := &schoolWorld{World: worldtest.NewWorld(seed, time.UnixMilli(int64(placesStart))), told: map[model.AlertKind][]presence.UserID{}}
	cfg := user.Default()
	cfg.Cached = cached
	w.Loader = w
	w.Factory = func(to actors.Address, _ time.Time) actors.Core { return user.New(&cfg, presence.UserID(to.ID), 1) }
	w.Watch = func(_ actors.Address, e *actors.Effect) {
		if o, ok := e.Value.(*model.Observation); ok && !o.Stays {
			w.told[o.Kind] = o.InRange
		}
	}
	w.report(parentID, 1000)
	w.RunFor(time.Minute)
	return w
}

func (w *schoolWorld) LoadFriend(_, friend presence.UserID) *protocol.FriendLoaded {
	return &protocol.FriendLoaded{Friendship: model.Friendship{Friend: friend, Rev: 1}, Friends: true}
}

func (w *schoolWorld) LoadFriends(id presence.UserID) *protocol.FriendsLoaded {
	loaded := &protocol.FriendsLoaded{Self: "parent", AsOf: 2, Lead: &model.Lead{}, Friends: []model.Friendship{{Friend: childID, Public: "child", Rev: 1}}}
	if id == childID {
		school := model.Fence{ID: "school", At: placeCentre, Radius: 150, Rev: 2, Side: model.Inside, TS: placesStart}
		loaded.Self, loaded.Friends = "child", []model.Friendship{{Friend: parentID, Public: "parent", Rev: 1}}
		loaded.Watchlist = &model.Watchlist{Rev: 2, Fences: []model.Fence{school}, Battery: true, BatteryFine: true}
	}
	return loaded
}

// report sends a position set by hand, which needs no dwell time, and a low battery.
func (w *schoolWorld) report(id presence.UserID, north float64) {
	now := presence.Millis(w.Now.UnixMilli())
	fix := model.Fix{At: geo.Offset(placeCentre, north, 0), Seq: 1, TS: now, Sent: now, Accuracy: presence.Unset(), Speed: presence.Unset(), Battery: 0.05, Mock: true}
	w.Start(protocol.User(id), user.NewReport(&model.Batch{Device: "phone", Fixes: []model.Fix{fix}, Received: presence.Micros(w.Now.UnixMicro())}))
}

func TestAlerts_ASlowLoginTellsTheFriendsInRange(t *testing.T) {
	want := map[model.AlertKind][]presence.UserID{model.PlaceAlert: {parentID}, model.BatteryAlert: {parentID}}
	for seed := range uint64(20) {
		for _, cached := range []bool{false, true} {
			w := newSchoolWorld(seed, cached)
			w.Faults.Delay = time.Second // of each read and each message
			w.report(childID, 400)
			w.RunFor(20 * time.Second)
			require.Equal(t, want, w.told, "seed %d, cached %v", seed, cached)
		}
	}
}

func TestAlerts_ASilentFriendDelaysThemOnlyBriefly(t *testing.T) {
	w := newSchoolWorld(1, true)
	w.Freeze(protocol.User(parentID))
	w.report(childID, 400)
	w.RunFor(4 * time.Second)
	assert.Contains(t, w.told, model.PlaceAlert)
	assert.Contains(t, w.told, model.BatteryAlert)
}
