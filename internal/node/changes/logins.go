package changes

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/holds"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxLag       = time.Second // of the change log; beyond it, every login reads the database
	maxCardBytes = 4096        // per user
)

// Logins is the accounts port of sockets, with which a reconnect reads nothing; see docs/design/store.md#logins.
type Logins struct {
	holds.Accounts
	Changes *Applier
	Read    func(context.Context, presence.PublicID) (store.Arrival, error)
	Here    func(context.Context, presence.UserID) (model.Session, error) // 0 = no actor on this node
}

// Login implements ports.Accounts.
func (s Logins) Login(ctx context.Context, user presence.PublicID) (_ presence.UserID, _ ports.Self, err error) {
	l := s.recall(ctx, user)
	if l == nil {
		l, err = s.read(ctx, user)
	}
	if errors.Is(err, store.ErrNotFound) && s.AutoCreate {
		if _, _, err = s.Accounts.Login(ctx, user); err != nil {
			return 0, ports.Self{}, err
		}
		l, err = s.read(ctx, user)
	}
	if err != nil {
		return 0, ports.Self{}, account.GatewayError(err)
	}
	return l.user, s.self(l), nil
}

// recall returns the login of a session that still runs on this node, or nil. Between sessions the
// user may have been on another node.
func (s Logins) recall(ctx context.Context, user presence.PublicID) (l *login) {
	r, session := &s.Changes.logins, model.Session(0)
	r.locked(func() { l = r.byName[user] })
	if lag, failing := s.Changes.Log.Lag(); l != nil && lag < maxLag && !failing {
		session, _ = s.Here(ctx, l.user)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if l = r.byName[user]; l != nil && session != 0 && l.session == session {
		return l
	}
	r.remove(l)
	return nil
}

func (s Logins) read(ctx context.Context, user presence.PublicID) (*login, error) {
	r, asOf := &s.Changes.logins, uint64(0)
	r.locked(func() { asOf = r.changes })
	a, err := s.Read(ctx, user)
	u := &a.User
	l := &login{user: u.ID, public: user, self: ports.Self{Share: u.All, Card: u.Card, Access: u.Access}, asked: a.Asked || a.SOS, inRooms: a.InRooms}
	if err == nil && !u.Access.Suspended && r.add(l, asOf) { // the end of a suspension is not logged
		online, _ := s.Changes.Host.Sample(ctx, 1<<28) // all; after an error, none
		r.sweep(online)
	}
	return l, err
}

func (s Logins) self(l *login) ports.Self {
	self := l.self
	self.Share = self.Share.From(presence.Millis(s.Now().UnixMilli()))
	return self
}

// Arrive implements ports.SocketAccounts.
func (s Logins) Arrive(ctx context.Context, user presence.UserID) (self ports.Self, asked, inRooms bool, err error) {
	r := &s.Changes.logins
	l, was := r.find(user)
	if l == nil {
		return s.Accounts.Arrive(ctx, user)
	}
	if was.session == 0 {
		session, _ := s.Here(ctx, user)
		r.locked(func() { l.session = session })
	}
	return s.self(l), l.asked, l.inRooms, nil
}

// CardsFor is Cards with a cache for one viewer. A change of a friend's card clears that cache.
func (s Logins) CardsFor(ctx context.Context, viewer presence.UserID, users []presence.PublicID) (people []model.Person, err error) {
	r := &s.Changes.logins
	l, was := r.find(viewer)
	if l == nil || l.asked || l.inRooms { // the viewer may see others than friends
		return s.Cards(ctx, users)
	}
	if people, ok := findCards(was.cards, users); ok {
		return people, nil
	}
	if people, err = s.Cards(ctx, users); err == nil {
		cards := addCards(was.cards, users, people)
		r.locked(func() { l.cards = cards })
	}
	return people, err
}

// findCards returns the cards that are not empty, if all users are in the list.
func findCards(list string, users []presence.PublicID) (people []model.Person, ok bool) {
	for _, user := range users {
		_, line, found := strings.Cut(list, "\n"+string(user)+"\t")
		if !found {
			return nil, false
		}
		if line, _, _ = strings.Cut(line, "\n"); line != "\t" {
			color, name, _ := strings.Cut(line, "\t")
			people = append(people, model.Person{User: user, Card: presence.Card{Name: name, Color: color}})
		}
	}
	return people, true
}

// addCards adds users to the list until it is full. Those who are not among people have no card.
func addCards(list string, users []presence.PublicID, people []model.Person) string {
	for i := 0; i < len(users) && len(list) < maxCardBytes; i++ {
		key, card := "\n"+string(users[i])+"\t", presence.Card{}
		if j := slices.IndexFunc(people, func(p model.Person) bool { return p.User == users[i] }); j >= 0 {
			card = people[j].Card
		}
		if !strings.Contains(list, key) && !strings.Contains(card.Name, "\n") {
			list += key + card.Color + "\t" + card.Name
		}
	}
	return list
}
