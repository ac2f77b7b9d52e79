package routing

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

var n1, n2 = model.Instance{Name: "n1", Epoch: 1}, model.Instance{Name: "n2", Epoch: 3}

// fakeDirectory is a location cache that answers as told.
type fakeDirectory struct {
	Entries
	found []redisbridge.Found
	err   error
}

func (d fakeDirectory) Locate(context.Context, []presence.PublicID) ([]redisbridge.Found, error) {
	return d.found, d.err
}

func TestDirectory_WhoIsFoundElsewhere(t *testing.T) {
	found := func(i int, node model.Instance) redisbridge.Found {
		return redisbridge.Found{Index: i, Entry: model.Entry{Node: node}}
	}
	h := &Directory{Alive: func(i model.Instance) bool { return i == n2 }}
	ids := []presence.UserID{11, 12, 13, 14}
	for _, fault := range []error{nil, errors.New("one shard is away")} {
		h.Entries = fakeDirectory{found: []redisbridge.Found{found(0, n1), found(2, n2), found(3, model.Instance{Name: "n2", Epoch: 2})}, err: fault}
		located := h.Locate(t.Context(), 1, ids, nil)
		require.Equal(t, ids, located.Asked)
		require.Equal(t, []presence.UserID{13}, located.Online)
		require.Equal(t, fault != nil, located.Partial)
		require.NoError(t, located.Err)
	}
}

// noteDirectory notes what is written.
type noteDirectory struct {
	Entries
	node         model.Instance
	put, dropped []model.Entry
}

func (d *noteDirectory) Node() model.Instance                   { return d.node }
func (d *noteDirectory) Put(_ presence.UserID, e *model.Entry)  { d.put = append(d.put, *e) }
func (d *noteDirectory) Drop(_ presence.UserID, e *model.Entry) { d.dropped = append(d.dropped, *e) }

func TestDirectory_EntriesNameTheInstanceOfThatMoment(t *testing.T) {
	cache := &noteDirectory{node: n1}
	h := &Directory{Entries: cache}
	first := &model.Entry{User: "ann", Session: 1}
	h.Cache(7, first)
	cache.node.Epoch++
	h.Cache(7, &model.Entry{User: "ann", Session: 2})
	h.Uncache(7, &model.Entry{User: "ann", Session: 2})
	again := model.Instance{Name: n1.Name, Epoch: n1.Epoch + 1}
	require.Equal(t, []model.Entry{{User: "ann", Node: n1, Session: 1}, {User: "ann", Node: again, Session: 2}}, cache.put)
	require.Equal(t, []model.Entry{{User: "ann", Node: again, Session: 2}}, cache.dropped)
	require.Equal(t, model.Entry{User: "ann", Session: 1}, *first, "an entry is immutable")
}

// inbox records what a Directory sends.
type inbox struct {
	mu   sync.Mutex
	told []actors.Message
}

func (in *inbox) Users() int                                 { return 1 }
func (in *inbox) Everyone(_ time.Duration, m actors.Message) { in.Send(actors.Address{}, m) }

func (in *inbox) Send(_ actors.Address, m actors.Message) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.told = append(in.told, m)
}

func (in *inbox) take() []actors.Message {
	in.mu.Lock()
	defer in.mu.Unlock()
	defer func() { in.told = nil }()
	return in.told
}

func newDirectory() (*Directory, *inbox) {
	in := new(inbox)
	return &Directory{
		Users: func() Users { return in }, Alive: func(i model.Instance) bool { return i == n2 },
		RenewEvery: 30 * time.Second, Now: time.Now, Log: slog.New(slog.DiscardHandler),
	}, in
}

func TestDirectory_ALaterSessionEndsTheLocalOne(t *testing.T) {
	d, in := newDirectory()
	var raised []model.Session
	d.Raise = func(s model.Session) { raised = append(raised, s) }
	d.Superseded(7, n2, 99)
	require.Empty(t, raised, "the user is there now")
	d.Superseded(7, n1, 100)
	require.Equal(t, []model.Session{100}, raised, "nobody is there: the next session here must be later")
	require.Equal(t, []actors.Message{&protocol.Superseded{Session: 99}, &protocol.Superseded{Session: 100}}, in.take())
}

func TestDirectory_OnlyAnUnexplainedLossCausesAResync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, in := newDirectory()
		defer d.Close()
		d.Lost(7)
		require.True(t, d.Unsure())
		time.Sleep(time.Second)
		d.Discontinuity("a", redisbridge.DataLost)
		since := presence.Millis(time.Now().Add(-noticeWithin).UnixMilli())
		d.Lost(8)
		time.Sleep(2 * time.Minute)
		require.Equal(t, []actors.Message{&protocol.CacheLost{Since: since}}, in.take())
		require.False(t, d.Unsure())

		d.Lost(7)
		time.Sleep(time.Minute)
		require.Equal(t, []actors.Message{&protocol.Resync{}, &protocol.Review{}}, in.take())

		d.Discontinuity("a", redisbridge.EntriesExpired)
		require.Equal(t, []actors.Message{&protocol.CacheLost{}}, in.take(), "everybody looks again")
	})
}

// namingStore knows the names of all users but the erased one.
type namingStore struct {
	Store
	erased  presence.UserID
	queries [][]presence.UserID
}

func (s *namingStore) PublicIDs(_ context.Context, users []presence.UserID) (names []presence.PublicID, _ error) {
	s.queries = append(s.queries, users)
	names = make([]presence.PublicID, len(users))
	for i, user := range users {
		if user != s.erased {
			names[i] = presence.PublicID(fmt.Sprint("u", uint64(user)))
		}
	}
	return names, nil
}

func TestRouter_MissingNamesAreReadInOneQuery(t *testing.T) {
	db := new(namingStore)
	r := &Router{Ports: Ports{Store: db}}
	ids, known := []presence.UserID{1, 2, 3}, []presence.PublicID{"", "bob", ""}
	names, failed := r.complete(t.Context(), ids, known)
	require.Equal(t, []presence.PublicID{"u1", "bob", "u3"}, names)
	require.False(t, failed)
	require.Equal(t, [][]presence.UserID{{1, 3}}, db.queries)

	db.erased = 1
	names, failed = r.complete(t.Context(), ids, known)
	require.Equal(t, []presence.PublicID{"", "bob", "u3"}, names)
	require.True(t, failed)
}
