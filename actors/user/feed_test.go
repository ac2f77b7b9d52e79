package user_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// feedUser drives one Core. Its methods return what a step gives to the feed, with
// positions as metres from the centre of a privacy cell.
type feedUser struct {
	cfg    user.Config
	core   *user.State
	centre geo.Point
	now    time.Time
	seq    uint64
}

func newFeedUser(t *testing.T, id presence.UserID) *feedUser {
	u := &feedUser{cfg: user.Default(), centre: presence.AreaGrid.Snap(point(t, 47, 9)), now: time.Date(2031, 5, 5, 6, 1, 0, 0, time.UTC)}
	u.cfg.Feed = true
	u.core = user.New(&u.cfg, id, model.Session(u.now.UnixMicro()))
	return u
}

func (u *feedUser) step(m actors.Message) (fed string) {
	var out actors.Outbox
	u.core.Step(u.now, m, &out)
	for _, e := range out.Effects {
		switch v := e.Value.(type) {
		case *model.FeedPosition:
			fed += fmt.Sprintf("%s %s %.0f;", v.Name, v.Precision, geo.Distance(u.centre, v.At))
		case *model.FeedWithdrawal:
			fed += "withdraw;"
		case *protocol.Remembering:
			fed += u.step(&protocol.Remembered{})
		}
	}
	return fed
}

func (u *feedUser) in(d time.Duration) presence.Millis {
	return presence.Millis(u.now.Add(d).UnixMilli())
}

func (u *feedUser) report(metres float64) *protocol.Report {
	u.now, u.seq = u.now.Add(10*time.Second), u.seq+1
	fix := model.Fix{At: geo.Offset(u.centre, metres, 0), Seq: u.seq, TS: u.in(0)}
	return &protocol.Report{Batch: &model.Batch{Device: "phone", Received: presence.Micros(u.now.UnixMicro()), Fixes: []model.Fix{fix}}}
}

func (u *feedUser) fix(metres float64) string { return u.step(u.report(metres)) }

func (u *feedUser) load(mode presence.Mode, rev uint64) string {
	return u.step(&protocol.FriendsLoaded{Self: "ann", AsOf: 1, All: model.Share{Mode: mode}, AllRev: rev}) + u.step(&protocol.Located{})
}

func (u *feedUser) share(s model.Share) string {
	u.seq++
	return u.step(&protocol.ShareChanged{Share: s, Rev: u.seq})
}

func (u *feedUser) tick(after time.Duration) string {
	u.now = u.now.Add(after)
	return u.step(&actors.Tick{})
}

func onlineFeedUser(t *testing.T) *feedUser {
	u := newFeedUser(t, 1)
	require.Equal(t, "ann exact 10;", u.fix(10)+u.load(presence.Exact, 0))
	return u
}

func TestU20_FirstFixWaitsForTheSettings(t *testing.T) {
	for mode, want := range map[presence.Mode]string{
		presence.Exact: "ann exact 20;", presence.Area: "withdraw;ann area 0;", presence.None: "withdraw;",
	} {
		u := newFeedUser(t, 1)
		require.Empty(t, u.fix(10)+u.step(&protocol.FriendsLoaded{Err: errors.New("down")})+u.fix(20)+u.tick(time.Second))
		require.Equal(t, want, u.load(mode, 1))
		require.Empty(t, u.step(&protocol.Resync{})+u.load(mode, 1), "a resync repeats nothing")
	}
	u := newFeedUser(t, 1)
	require.Equal(t, "withdraw;", u.fix(10)+u.share(model.Share{Mode: presence.None})+u.load(presence.Exact, 0), "hiding overtakes the load")
}

func TestU20_Hiding(t *testing.T) {
	u := onlineFeedUser(t)
	require.Equal(t, "withdraw;", u.share(model.Share{Mode: presence.None}))
	require.Empty(t, u.fix(20)+u.tick(5*time.Minute)+u.share(model.Share{}), "a hidden fix is not published later")
	require.Equal(t, "ann exact 30;", u.fix(30))
	require.Equal(t, "withdraw;", u.step(&protocol.Resync{})+u.load(presence.None, 100)+u.fix(40), "hidden through another node")
	require.Equal(t, "withdraw;", onlineFeedUser(t).step(&protocol.Erased{}))
}

func TestU20_TimedShareEndsBeforeItsTick(t *testing.T) {
	u := onlineFeedUser(t)
	require.Equal(t, "ann exact 20;", u.share(model.Share{Until: u.in(15 * time.Second), Then: presence.None})+u.fix(20))
	require.Empty(t, u.fix(30))
	require.Equal(t, "withdraw;", u.tick(0))
}

func TestU20_AreaFollowsTicks(t *testing.T) {
	u := onlineFeedUser(t)
	require.Equal(t, "withdraw;ann area 0;", u.share(model.Share{Mode: presence.Area}))
	require.Empty(t, u.fix(400)+u.fix(900)+u.fix(1100), "the time of the crossing is not revealed")
	require.Equal(t, "ann area 1005;", u.tick(5*time.Minute), "the centre of the next cell")
	require.Equal(t, "withdraw;", u.fix(1200)+u.share(model.Share{Mode: presence.None})+u.tick(5*time.Minute))
}

func TestU20_OnlyLiveFixesOfUsers(t *testing.T) {
	u := onlineFeedUser(t)
	older, newer, coarse := u.report(20), u.report(30), u.report(40)
	coarse.Batch.Fixes[0].Accuracy = 2 * presence.CoarseAccuracy
	require.Equal(t, "ann exact 30;", u.step(newer))
	require.Empty(t, u.step(newer)+u.step(older)+u.step(coarse)+u.step(&protocol.Rest{Device: "phone"})+u.fix(90_000))

	u = newFeedUser(t, 1)
	restored := u.report(10)
	restored.Heard = u.in(0)
	require.Empty(t, u.step(restored)+u.load(presence.Exact, 0), "restored after a restart")

	guest := presence.MaxUserID + 2
	require.True(t, guest.Guest())
	u = newFeedUser(t, guest)
	require.Empty(t, u.fix(10)+u.load(presence.Exact, 0)+u.fix(20))

	u = newFeedUser(t, 1)
	u.cfg.Feed = false
	require.Empty(t, u.fix(10)+u.load(presence.Exact, 0)+u.fix(20)+u.share(model.Share{Mode: presence.Area}))
}
