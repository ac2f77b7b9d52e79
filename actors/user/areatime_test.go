package user_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// keptArea has the user's room store its area at once, and returns it.
func (u *feedUser) keptArea() *presence.Position {
	var out actors.Outbox
	u.core.Step(u.now, &protocol.Withdrawn{User: 1, Rev: 9}, &out)
	for _, e := range out.Effects {
		if p, ok := e.Value.(*model.KeptPosition); ok {
			return p.Area
		}
	}
	return nil
}

func (u *feedUser) joinKeptRoom() {
	u.step(&protocol.Join{Stay: model.Stay{Room: 1, ID: "r", User: 1, Visit: 1, Keep: true, Role: presence.MemberRole}})
}

// changeHome continues the session in a new actor.
func (u *feedUser) changeHome(t *testing.T) {
	var out actors.Outbox
	session := model.Session(u.now.UnixMicro())
	u.core.Step(u.now, &protocol.HandOver{Session: session}, &out)
	for _, e := range out.Effects {
		if c, ok := e.Value.(*protocol.Checkpoint); ok {
			u.core = user.New(&u.cfg, 1, session)
			u.step(&protocol.Claimed{User: "ann", Session: session, Resume: c})
			u.step(&protocol.Attach{Conn: 8, Device: "phone"})
			return
		}
	}
	t.Fatal("no checkpoint")
}

// A coarse fix or a jump leaves the cell as it is, unless that is withheld. Rooms, links and friends judge that cell by its time.
func TestU26_AnAreaHasTheTimeOfItsFix(t *testing.T) {
	coarse := func(u *feedUser) {
		m := u.report(5000)
		m.Batch.Fixes[0].Accuracy = 1500
		u.step(m)
	}
	jump := func(u *feedUser) { u.fix(500_000); u.tick(u.cfg.JumpHold) }
	restrictions := map[string]*model.Lift{
		"no restriction": nil,
		"a block":        {Viewer: 2, Mode: presence.None, Passive: true},
		"a hide":         {Mode: presence.None},
	}
	for name, c := range map[string]struct {
		report func(*feedUser)
		mode   presence.Mode // until after the report
		moves  bool
	}{
		"coarse":                {coarse, presence.Area, false},
		"coarse, then a share":  {coarse, presence.Exact, false},
		"coarse, then new home": {coarse, presence.Area, true},
		"jump":                  {jump, presence.Area, false},
		"jump, then a share":    {jump, presence.Exact, false},
		"jump, then new home":   {jump, presence.Area, true},
	} {
		for restriction, lift := range restrictions {
			t.Run(name+" after "+restriction, func(t *testing.T) {
				u := newFeedUser(t, 1)
				u.cfg.Published = true
				u.step(&protocol.Attach{Conn: 7, Device: "phone"})
				u.fix(0)
				taken := u.in(0)
				u.load(c.mode, 1)
				if u.tick(2 * time.Minute); lift != nil {
					lift.At = u.in(0)
					u.step(&protocol.Lifted{Lift: *lift})
				}
				u.tick(15 * time.Minute)
				if c.report(u); c.moves {
					u.changeHome(t)
				}
				u.share(model.Share{Mode: presence.Area})
				u.joinKeptRoom()
				u.tick(5 * time.Minute)

				if area := u.keptArea(); lift == nil {
					require.Equal(t, u.centre, area.At)
					require.Equal(t, presence.Area.TimeFor(taken), area.TS)
				} else {
					require.NotEqual(t, u.centre, area.At)
				}

				u.fix(5000)
				u.tick(5 * time.Minute)
				u.fix(5000)
				u.tick(5 * time.Minute)
				require.Greater(t, u.keptArea().TS, u.in(-15*time.Minute), "precise fixes renew the area")
			})
		}
	}
}

// The cell of a hidden fix is still being stored when the first fix after the hide arrives from just outside it.
func TestU26_HysteresisKeepsNoHiddenCellThatIsBeingStored(t *testing.T) {
	u := newFeedUser(t, 1)
	u.step(&protocol.Attach{Conn: 7, Device: "phone"})
	u.fix(0)
	u.load(presence.Exact, 1)
	u.joinKeptRoom()
	u.tick(time.Minute)
	u.step(&protocol.Lifted{Lift: model.Lift{Room: 1, Mode: presence.None, At: u.in(0)}})
	u.tick(5 * time.Minute)
	u.core.Step(u.now, &protocol.ShareChanged{Share: model.Share{Mode: presence.Area}, Rev: 2}, new(actors.Outbox))
	u.fix(550)
	u.step(&protocol.Remembered{})
	require.NotEqual(t, u.centre, u.keptArea().At)
}

// The stored area would be replaced by none, and peers who have `area` would lose the member.
func TestR14_APositionIsNotKeptWhileItsFirstAreaIsBeingStored(t *testing.T) {
	u := newFeedUser(t, 1)
	u.step(&protocol.Attach{Conn: 7, Device: "phone"})
	u.fix(0)
	keptAfter := func(m actors.Message) (kept []*model.KeptPosition) {
		var out actors.Outbox
		u.core.Step(u.now, m, &out)
		for _, e := range out.Effects {
			if p, ok := e.Value.(*model.KeptPosition); ok {
				kept = append(kept, p)
			}
		}
		return kept
	}
	friend := model.Friendship{Friend: 2, Rev: 2, Mine: model.Share{Mode: presence.Area}}
	keptAfter(&protocol.FriendsLoaded{Self: "ann", AsOf: 2, Friends: []model.Friendship{friend}})
	keptAfter(&protocol.Located{})
	require.Empty(t, keptAfter(&protocol.Join{Stay: model.Stay{Room: 1, ID: "r", User: 1, Visit: 1, Keep: true, Role: presence.MemberRole}}))

	kept := keptAfter(&protocol.Remembered{})
	require.Len(t, kept, 1)
	require.NotNil(t, kept[0].Exact)
	require.Equal(t, u.centre, kept[0].Area.At)
}
