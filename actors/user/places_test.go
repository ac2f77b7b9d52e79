package user_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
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

const placesStart = presence.Millis(1_800_000_000_000)

var placeCentre = geo.Point{Lat: 10e7, Lng: 10e7}

// placeWorld has one user, whose phone reports over HTTP, and a place of 150 m.
type placeWorld struct {
	*worldtest.World
	cfg      user.Config
	list     model.Watchlist
	crossed  []*model.Observation
	events   []string // such as "arrived 60 at 240": dated 60 s after the start, and told at 240 s
	sessions model.Session
}

func newPlaceWorld() *placeWorld {
	w := &placeWorld{World: worldtest.NewWorld(1, time.UnixMilli(int64(placesStart))), cfg: user.Default()}
	w.addPlace()
	w.Loader = w
	w.Factory = func(actors.Address, time.Time) actors.Core { w.sessions++; return user.New(&w.cfg, 1, w.sessions) }
	w.Watch = func(_ actors.Address, e *actors.Effect) {
		if o, ok := e.Value.(*model.Observation); ok && !o.Stays && !o.Quiet {
			verb := map[bool]string{true: "arrived", false: "left"}[o.On]
			if o.Place != "home" {
				verb += " " + string(o.Place)
			}
			w.crossed = append(w.crossed, o)
			w.events = append(w.events, fmt.Sprintf("%s %d at %d", verb, (o.TS-placesStart)/1000, w.second()))
		}
	}
	return w
}

func (w *placeWorld) addPlace() {
	w.list = model.Watchlist{Rev: 2, Fences: []model.Fence{{ID: "home", At: placeCentre, Radius: 150, Rev: 2}}}
}

func (w *placeWorld) LoadFriend(_, _ presence.UserID) *protocol.FriendLoaded {
	return &protocol.FriendLoaded{}
}

func (w *placeWorld) LoadFriends(presence.UserID) *protocol.FriendsLoaded {
	return &protocol.FriendsLoaded{Self: "ann", AsOf: 1, Lead: &model.Lead{}, Watchlist: w.list.Clone()}
}

func (w *placeWorld) second() int64 { return (w.Now.UnixMilli() - int64(placesStart)) / 1000 }

// play sends each fix "second:metres north of the centre:accuracy[:speed]" at its time, or at once
// if that has passed. A lone second is a still, and a fix without an accuracy is set by hand.
// The suffixes "/left" and "/in" are what the app says of its own regions.
func (w *placeWorld) play(input string) *placeWorld {
	for word := range strings.FieldsSeq(input) {
		word, says, _ := strings.Cut(word, "/")
		region := map[string]model.Region{"left": model.LeftRegion, "in": model.InRegion}[says]
		var second presence.Millis
		var north float64
		fix := model.Fix{Accuracy: presence.Unset(), Speed: presence.Unset()}
		n, _ := fmt.Sscan(strings.ReplaceAll(word, ":", " "), &second, &north, &fix.Accuracy, &fix.Speed)
		fix.TS = placesStart + second*1000
		fix.At, fix.Seq, fix.Sent, fix.Mock = geo.Offset(placeCentre, north, 0), uint64(fix.TS), fix.TS, n == 2
		w.RunFor(max(0, time.UnixMilli(int64(fix.TS)).Sub(w.Now)))
		if n == 1 {
			w.Send(protocol.User(1), &protocol.Rest{Device: "phone"})
		} else {
			w.Start(protocol.User(1), user.NewReport(&model.Batch{Device: "phone", Fixes: []model.Fix{fix}, Region: region, Received: presence.Micros(w.Now.UnixMicro())}))
		}
		w.RunFor(0)
	}
	return w
}

// told returns the events after a long silence.
func (w *placeWorld) told() string {
	w.RunFor(time.Hour + time.Minute)
	return strings.Join(w.events, ", ")
}

func TestPlaces_TheRule(t *testing.T) {
	for name, c := range map[string][2]string{
		"a walk in, then silence":        {"0:400:10:1.3 200:140:10:1.3 240:90:10:1.3 280:40:10:1.3", "arrived 200 at 380"},
		"a drive in, then silence":       {"0:900:10:12 60:100:10:6", "arrived 60 at 240"},
		"any good accuracy arrives":      {"0:600:25 30:300:25 60:10:25", "arrived 60 at 240"},
		"a pass with a still":            {"0:800:16 32:400:16 64:0:16 94 96:-400:16", ""},
		"a pass with a repeated fix":     {"0:900:50 30:0:50 60:0:450 90:-1800:50", ""},
		"a train halts":                  {"0:700:10:23 30:30:10:5 60 90 110:-30:10:5 140:-400:10:15", ""},
		"a pass between rare fixes":      {"0:3000:10 300:0:10 600:-3000:10", ""},
		"a stay between rare fixes":      {"0:3000:10 300:0:10 600:5:10", "arrived 300 at 600"},
		"one rare fix, then silence":     {"0:3000:10 300:0:10", "arrived 300 at 600"},
		"one fix after a long silence":   {"0:3000:10 900:0:10", "arrived 900 at 1080"},
		"a wrong rough fix, repeated":    {"0:0:20 30:5:20 60:25000:1000 90:25000:1000 120:5:20", ""},
		"a wrong good fix, repeated":     {"0:0:20 30:5:20 60:270000:50 90:270000:50 120:5:20", ""},
		"a jump between rare fixes":      {"0:0:20 60:270000:50 900:5:20", ""},
		"a stray between rare fixes":     {"0:0:20 900:900:20 1800:5:20", ""},
		"a rest just beyond the edge":    {"0:0:20 30:190:20 300:195:20", ""},
		"a walk out":                     {"0:0:20 200:210:20 230:250:20", "left 200 at 320"},
		"a drive out, then silence":      {"0:0:20 60:400:20:10", "left 60 at 180"},
		"positions that are set by hand": {"0:900 1:0 2:160", "arrived 1 at 1, left 2 at 2"},
	} {
		assert.Equal(t, c[1], newPlaceWorld().play(c[0]).told(), name)
	}
}

func TestPlaces_AStaleUserArrives(t *testing.T) {
	w := newPlaceWorld()
	w.cfg.StaleAfter = time.Minute
	require.Equal(t, "arrived 30 at 210", w.play("0:600:25 30:10:25").told())
}

func TestPlaces_APlaceThatIsAddedWhileThePhoneIsStale(t *testing.T) {
	for before, want := range map[string]string{"0:1000:20": "arrived 1800 at 1980", "0:20:20": ""} {
		w := newPlaceWorld()
		w.list = model.Watchlist{Rev: 1}
		w.play(before).RunFor(20 * time.Minute)
		w.addPlace()
		w.Send(protocol.User(1), &actors.Result{Request: protocol.ReadWatchlist{User: 1}, Value: w.list.Clone()})
		assert.Equal(t, want, w.play("1800:0:20").told(), before)
	}
}

// Each backlog has a pass at 300 s and a visit from 900 s. Its last fix is current.
func TestPlaces_ABacklogInAnyOrder(t *testing.T) {
	const visit = "270:400:10 300:0:10 330:-400:10 870:-300:10 900:-100:10 960:0:10 1020:5:10 1080:0:10 1140:5:10 1200:300:10 1260:600:10 "
	random := rand.New(rand.NewPCG(1, 2))
	for _, end := range []string{"2390:900:10 2400:910:10", "2120:900:10 2260:905:10 2400:910:10"} {
		backlog := strings.Fields(visit + end)
		for i := range 200 {
			w := newPlaceWorld().play("0:900:10")
			w.RunFor(2400 * time.Second)
			require.Regexp(t, `^arrived 900 at 24\d\d, left 1200 at 24\d\d$`, w.play(strings.Join(backlog, " ")).told(), backlog)
			if slices.Reverse(backlog); i > 0 {
				random.Shuffle(len(backlog), func(i, j int) { backlog[i], backlog[j] = backlog[j], backlog[i] })
			}
		}
	}
}

func TestPlaces_ASlowClockIsNoEndlessBacklog(t *testing.T) {
	w := newPlaceWorld().play("0:900:10")
	w.RunFor(1180 * time.Second)
	for second := 1000; second < 1200; second += 10 {
		w.play(fmt.Sprint(second, ":0:10")).RunFor(10 * time.Second)
	}
	require.Equal(t, []string{"arrived 1000 at 1360"}, w.events)
}

func TestPlaces_AFixThatIsSentAgainIsNoBacklog(t *testing.T) {
	require.Empty(t, newPlaceWorld().play("0:900:10 200:400:10 230:0:10 260:-400:10 900:-900:10 230:0:10").told())
}

// The share with everyone becomes exact, at revision 5, after the visit and before its upload.
func TestPlaces_AnOvertakenBacklogKeepsTheSharesOfItsTime(t *testing.T) {
	w := newPlaceWorld().play("0:900:10")
	w.RunFor(2000 * time.Second)
	w.Send(protocol.User(1), &protocol.ShareChanged{Share: model.Share{Mode: presence.Exact}, Rev: 5})
	w.play("2400:900:10 1200:300:10 900:0:10").RunFor(time.Minute)
	w.play("2500:0:10").told()
	var shares []model.ShareRev
	for _, o := range w.crossed {
		shares = append(shares, o.Shares)
	}
	require.Equal(t, []model.ShareRev{1, 1, 5}, shares, w.events)
}

func TestU8_ARoughFixDoesNotConfirmItself(t *testing.T) {
	w := newPlaceWorld()
	jumped := func() bool {
		return !w.Ask(protocol.User(1), func(ask actors.Ask) actors.Message { return &protocol.AskPosition{Ask: ask} }).(protocol.OwnPosition).Trusted
	}
	w.play("0:0:20 30:5:20 60:250000:1000 90:250000:1000")
	require.True(t, jumped())
	w.play("360:250000:1000")
	require.False(t, jumped(), "after five minutes it does")
}
