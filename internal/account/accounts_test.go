package account

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/presence"
)

// broken is a store whose writes of friendships fail as told, after the write.
type broken struct {
	store.Database
	err error
}

func (b *broken) Do(ctx context.Context, op store.Op, x, y presence.UserID, now presence.Millis) (store.Outcome, error) {
	out, err := b.Database.Do(ctx, op, x, y, now)
	if err == nil {
		err = b.err
	}
	return out, err
}

type accountsRig struct {
	*Accounts
	store *broken
	told  []string
	mine  map[presence.PublicID]*mine // what each user's devices know
	ids   map[presence.PublicID]presence.UserID
	names map[presence.UserID]presence.PublicID
}

func newRig(t *testing.T, users ...presence.PublicID) *accountsRig {
	db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	r := &accountsRig{store: &broken{Database: db}, ids: map[presence.PublicID]presence.UserID{}, names: map[presence.UserID]presence.PublicID{}, mine: map[presence.PublicID]*mine{}}
	r.Accounts = &Accounts{Store: r.store, Names: NewNames(r.store), Tell: r.tell, TellRooms: func(actors.Message) {}, Now: func() time.Time { return time.UnixMilli(1_700_000_000_000) }}
	r.Inspect = func(context.Context, presence.UserID, bool) (s user.Snapshot, here bool, err error) { return }
	for _, user := range users {
		created, err := r.PutUser(t.Context(), user, ports.UserChange{})
		require.NoError(t, err)
		require.True(t, created)
		u, err := db.User(t.Context(), user)
		require.NoError(t, err)
		r.ids[user], r.names[u.ID] = u.ID, user
	}
	return r
}

func (r *accountsRig) tell(to actors.Address, m actors.Message) {
	line := string(r.names[presence.UserID(to.ID)]) + ": "
	if n, ok := m.(*protocol.Noticed); ok && n.Notice.Kind == model.Changed {
		r.mineOf(r.names[presence.UserID(to.ID)]).apply(n.Notice.Me)
		return
	}
	switch m := m.(type) {
	case *protocol.Estranged: // has a test of its own
		return
	case *protocol.FriendChanged:
		line += fmt.Sprintf("friends=%t with %s", m.Friends, r.names[m.Friendship.Friend])
		if !m.Friends {
			line += " " + m.Reason.String()
		}
	case *protocol.Noticed:
		line += fmt.Sprintf("notice %d of %s", m.Notice.Kind, m.Notice.User)
	case *protocol.ShareChanged:
		line += fmt.Sprintf("share %v with %q", m.Share.Mode, r.names[m.Friend])
	default:
		line += fmt.Sprintf("%T", m)
	}
	r.told = append(r.told, line)
}

// tellings returns what was told since it was last called.
func (r *accountsRig) tellings() []string {
	told := r.told
	r.told = nil
	return told
}

func (r *accountsRig) friend(user presence.PublicID, op ports.FriendOp, other presence.PublicID) error {
	return r.Friend(context.Background(), r.ids[user], op, other)
}

func TestAccounts_RequestAcceptRemove(t *testing.T) {
	r := newRig(t, "alice", "bob")
	require.NoError(t, r.friend("alice", ports.OpRequest, "bob"))
	require.Equal(t, []string{"bob: notice 0 of alice"}, r.tellings())
	require.NoError(t, r.friend("alice", ports.OpRequest, "bob"), "again")
	require.Empty(t, r.tellings())
	waiting, err := r.Requests(t.Context(), r.ids["bob"])
	require.NoError(t, err)
	require.Equal(t, []model.Notice{{Kind: model.Requested, User: "alice"}}, waiting)

	require.NoError(t, r.friend("bob", ports.OpAccept, "alice"))
	require.ElementsMatch(t, []string{"alice: friends=true with bob", "bob: friends=true with alice", "alice: notice 1 of bob"}, r.tellings())

	require.NoError(t, r.friend("alice", ports.OpRemove, "bob"))
	require.ElementsMatch(t, []string{"alice: friends=false with bob unfriended", "bob: friends=false with alice unfriended", "bob: notice 2 of alice"}, r.tellings())
	require.NoError(t, r.friend("alice", ports.OpRemove, "bob"))
	require.Empty(t, r.tellings())

	require.NoError(t, r.friend("alice", ports.OpRequest, "bob"))
	r.tellings()
	require.NoError(t, r.friend("bob", ports.OpRequest, "alice"), "both asked")
	require.ElementsMatch(t, []string{"alice: friends=true with bob", "bob: friends=true with alice", "alice: notice 1 of bob"}, r.tellings())
}

func TestAccounts_ABlockLooksLikeAnAccountThatEnded(t *testing.T) {
	r := newRig(t, "alice", "bob")
	require.NoError(t, r.SetFriends(t.Context(), "alice", "bob", true))
	require.ElementsMatch(t, []string{"alice: friends=true with bob", "bob: friends=true with alice"}, r.tellings(), "no notice of what the operator did")

	require.NoError(t, r.friend("alice", ports.OpBlock, "bob"))
	require.ElementsMatch(t, []string{"alice: friends=false with bob unfriended", "bob: friends=false with alice offline"}, r.tellings(), "bob gets no notice")

	blocked := r.friend("bob", ports.OpRequest, "alice")
	nobody := r.friend("bob", ports.OpRequest, "nobody")
	require.ErrorIs(t, blocked, ports.ErrNotFound)
	require.Equal(t, nobody.Error(), blocked.Error(), "the two cannot be told apart")
	require.NoError(t, r.SetFriends(t.Context(), "bob", "alice", false), "nothing to end")
	require.Empty(t, r.tellings())

	require.NoError(t, r.friend("alice", ports.OpUnblock, "bob"))
	require.Empty(t, r.tellings(), "no friendship comes back")
	require.NoError(t, r.friend("bob", ports.OpRequest, "alice"))
}

func TestAccounts_Share(t *testing.T) {
	r := newRig(t, "alice", "bob")
	require.ErrorIs(t, r.Share(t.Context(), r.ids["alice"], "bob", presence.Area, 0, nil), ports.ErrNotFound, "no friends")
	require.NoError(t, r.SetFriends(t.Context(), "alice", "bob", true))
	r.tellings()
	require.NoError(t, r.Share(t.Context(), r.ids["alice"], "bob", presence.Area, 0, nil))
	require.NoError(t, r.Share(t.Context(), r.ids["alice"], "", presence.None, 0, nil))
	require.Equal(t, []string{`alice: share area with "bob"`, `alice: share none with ""`}, r.tellings())
	list, err := r.Friends(t.Context(), "alice")
	require.NoError(t, err)
	require.Equal(t, []ports.FriendInfo{{User: "bob", Share: model.Share{Mode: presence.Area}}}, list)
	info, err := r.GetUser(t.Context(), "alice")
	require.NoError(t, err)
	require.Equal(t, ports.UserInfo{User: "alice", Created: 1_700_000_000_000, Self: ports.Self{Share: model.Share{Mode: presence.None}}}, info)
}

func TestAccounts_Login(t *testing.T) {
	r := newRig(t, "alice")
	id, _, err := r.Login(t.Context(), "alice")
	require.NoError(t, err)
	require.Equal(t, r.ids["alice"], id)
	_, _, err = r.Login(t.Context(), "new")
	require.ErrorIs(t, err, ports.ErrNotFound)
	r.AutoCreate = true
	id, _, err = r.Login(t.Context(), "new")
	require.NoError(t, err)
	again, _, err := r.Login(t.Context(), "new")
	require.NoError(t, err)
	require.Equal(t, id, again)
}

func TestAccounts_Errors(t *testing.T) {
	r := newRig(t, "alice", "bob")
	require.ErrorIs(t, r.friend("alice", ports.OpRequest, "alice"), ports.ErrSelf)
	require.ErrorIs(t, r.SetFriends(t.Context(), "alice", "alice", true), ports.ErrSelf)
	require.ErrorIs(t, r.friend("alice", ports.OpAccept, "bob"), ports.ErrNotFound)
	require.ErrorIs(t, r.SetFriends(t.Context(), "alice", "nobody", true), ports.ErrNotFound)
	require.ErrorContains(t, r.friend("alice", "marry", "bob"), "unknown friend operation")
	require.Empty(t, r.tellings(), "a refusal changes nothing")
	_, err := r.GetUser(t.Context(), "nobody")
	require.ErrorIs(t, err, ports.ErrNotFound)

	r.store.err = fmt.Errorf("%w: disk", store.ErrUnavailable)
	require.ErrorIs(t, r.friend("alice", ports.OpRequest, "bob"), ports.ErrUnavailable)
	require.ErrorIs(t, GatewayError(context.DeadlineExceeded), ports.ErrUnavailable)
	other := errors.New("other")
	require.Equal(t, other, GatewayError(other))
}

func TestAccounts_AWriteOutlivesItsCaller(t *testing.T) {
	r := newRig(t, "alice", "bob")
	require.NoError(t, r.SetFriends(t.Context(), "alice", "bob", true))
	r.tellings()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.NoError(t, r.change(ctx, store.Separate, store.User{ID: r.ids["alice"]}, store.User{ID: r.ids["bob"]}))
	require.Len(t, r.tellings(), 2)
}
