package visibility

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const exact, area, none = presence.Exact, presence.Area, presence.None

func sharing(all, one presence.Mode) Shares {
	return Shares{model.Share{Mode: all}, model.Share{Mode: one}}
}

func TestY1_TheLeastRevealingShareApplies(t *testing.T) {
	for _, c := range []struct{ a, b, live, duringGrace presence.Mode }{
		{exact, exact, exact, exact}, {exact, area, area, area}, {exact, none, none, exact}, {area, none, none, area},
	} {
		for _, s := range []Shares{sharing(c.a, c.b), sharing(c.b, c.a)} {
			assert.Equal(t, c.live, Pair{User: s}.Mode(1), s)
			assert.Equal(t, c.live, Pair{Limits: []model.Share{s.All, s.One}}.Mode(1), s)
			assert.Equal(t, c.duringGrace, Pair{User: s}.DuringGrace(1), s)
		}
	}
}

func TestY2_EachReasonOverridesTheLaterOnes(t *testing.T) {
	p := Pair{Mutual: true}
	assert.Equal(t, Visible, p.Why(1, 1))
	for _, c := range []struct {
		want Reason
		add  func()
	}{
		{ViewerHidden, func() { p.Viewer.One.Mode = none }},
		{Hidden, func() { p.User.All.Mode = none }},
		{NotFriends, func() { p.NotFriends = true }},
		{Blocked, func() { p.BlockedBy = true }},
		{Blocked, func() { p.BlockedBy, p.Blocks = false, true }},
		{Suspended, func() { p.Suspended = true }},
	} {
		c.add()
		assert.Equal(t, c.want, p.Why(1, 1))
		assert.Equal(t, none, p.Mode(1))
	}
}

func TestY3_OnlyAViewerWhoHidesNowLosesTheView(t *testing.T) {
	assert.Equal(t, exact, Pair{Viewer: sharing(none, none)}.Mode(1))
	assert.Equal(t, exact, Pair{Viewer: sharing(area, area), Mutual: true}.Mode(1))
	timed := Pair{Viewer: Shares{All: model.Share{Mode: none, Until: 10}}, Mutual: true}
	assert.Equal(t, none, timed.ModeOf(5, 9))
	assert.Equal(t, exact, timed.ModeOf(5, 10))
}

func TestY4_ARestrictionOutlastsItsEnd(t *testing.T) {
	p := Pair{
		User:   Shares{All: model.Share{Mode: area, Until: 20}, One: model.Share{Until: 40, Then: none}},
		Limits: []model.Share{{Mode: none, Until: 10}},
	}
	for taken, want := range map[presence.Millis]presence.Mode{Earliest: none, 9: none, 10: area, 19: area, 20: exact} {
		assert.Equal(t, want, p.ModeOf(taken, 39), taken)
		assert.Equal(t, none, p.ModeOf(taken, 40), taken)
	}
}
