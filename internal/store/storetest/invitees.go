package storetest

import (
	"crypto/rand"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// party is a private room of olga, who has invited max and kim. A name that begins with "guest~" is a guest's.
type party struct {
	*fixture
	t     *testing.T
	id    presence.RoomID
	users map[string]store.User
}

func newParty(t *testing.T, s *fixture) *party {
	p := &party{s, t, presence.RoomID(rand.Text()), map[string]store.User{"olga": s.user(t), "operator": {ID: store.Operator}}}
	_, _, err := s.CreateRoom(t.Context(), store.NewRoom{ID: p.id, Owner: p.users["olga"].ID, Capacity: 20, Until: now + oneDay, Here: true}, now)
	require.NoError(t, err)
	p.play("olga>max olga>kim")
	return p
}

// play takes steps: in a>b, b uses an invite of a; in -a, a leaves.
func (p *party) play(steps string) {
	for step := range strings.FieldsSeq(steps) {
		if leaver, leaves := strings.CutPrefix(step, "-"); leaves {
			succeeds(p.t)(p.Leave(p.t.Context(), p.id, p.users[leaver].ID, now))
			continue
		}
		inviter, name, _ := strings.Cut(step, ">")
		invite := secret(rand.Text())
		require.NoError(p.t, p.Invite(p.t.Context(), p.id, p.users[inviter].ID, store.Invite{Secret: *invite, Role: presence.MemberRole}, now))
		p.enter(name, invite)
	}
}

func (p *party) enter(name string, invite *store.Secret) {
	if presence.PublicID(name).Guest() {
		guest := store.NewGuest{Invite: *invite, Token: *secret(rand.Text()), Public: presence.PublicID(name + rand.Text())}
		stay, err := p.GuestComes(p.t.Context(), guest, now)
		require.NoError(p.t, err)
		p.users[name] = store.User{ID: stay.User, Public: stay.Public}
		return
	}
	if _, known := p.users[name]; !known {
		p.users[name] = p.user(p.t)
	}
	_, _, err := p.Join(p.t.Context(), p.id, p.users[name].ID, invite, now)
	require.NoError(p.t, err)
}

// names returns the people for whom is holds.
func (p *party) names(is func(store.User) bool) (all []string) {
	for name, u := range p.users {
		if u.ID != store.Operator && is(u) {
			all = append(all, name)
		}
	}
	return all
}

func (p *party) belongs(u store.User) bool {
	_, err := p.LookAtRoom(p.t.Context(), p.id, u.ID, now)
	if err != nil {
		require.ErrorIs(p.t, err, store.ErrNotFound)
	}
	return err == nil
}

func testKickedInvitees(t *testing.T, s *fixture) {
	db := s.Database
	for name, c := range map[string]struct{ steps, removed string }{
		"his guest":                     {"max>guest~tab kim>guest~sam", "guest~tab"},
		"their invitees":                {"max>ben ben>cy cy>guest~sam kim>dan", "ben cy guest~sam"},
		"through one who has left":      {"max>ben ben>cy -ben", "cy"},
		"the owner":                     {"max>ben ben>cy max>dan -kim -max -olga ben>max", "dan"},
		"also by another's invite":      {"max>ben ben>cy kim>ben max>dan operator>dan", ""},
		"first by another's invite":     {"kim>ben max>ben", ""},
		"again by another's invite":     {"max>ben ben>cy -ben kim>ben", ""},
		"also by one who is spared":     {"max>ben max>cy kim>ben ben>cy", ""},
		"also by one who is removed":    {"max>ben max>cy cy>ben ben>cy ben>ben max>ben", "ben cy"},
		"also by one who has then left": {"max>ben max>cy cy>ben -cy", "ben"},
		"again by each other's invites": {"max>ben ben>cy -ben cy>ben", "ben cy"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newParty(t, s)
			p.play(c.steps)
			kicked, removed := p.users["max"].Public, strings.Fields(c.removed)
			announced, err := db.Invitees(t.Context(), p.id, store.Operator, kicked, now)
			require.NoError(t, err)
			require.ElementsMatch(t, removed, p.names(func(u store.User) bool {
				return slices.ContainsFunc(announced, func(s model.Stay) bool { return s.User == u.ID })
			}))

			spared := slices.DeleteFunc(p.names(p.belongs), func(name string) bool { return name == "max" || slices.Contains(removed, name) })
			succeeds(t)(s.Kick(t.Context(), p.id, store.Operator, kicked, now))
			require.ElementsMatch(t, spared, p.names(p.belongs))
		})
	}

	t.Run("an invalid invite spares nobody", func(t *testing.T) {
		p := newParty(t, s)
		p.play("max>ben")
		expired := secret(rand.Text())
		require.NoError(t, s.Invite(t.Context(), p.id, p.users["kim"].ID, store.Invite{Secret: *expired, Until: now}, now-1))
		p.enter("ben", expired)
		p.enter("ben", secret("guessed"))
		_, err := db.Invitees(t.Context(), p.id, p.users["kim"].ID, p.users["max"].Public, now)
		require.ErrorIs(t, err, store.ErrForbidden, "only the owner learns who has invited whom")
		succeeds(t)(s.Kick(t.Context(), p.id, p.users["olga"].ID, p.users["max"].Public, now))
		require.ElementsMatch(t, []string{"olga", "kim"}, p.names(p.belongs))
	})
}
