package sqlite

import (
	"context"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// maxCachedCards bounds a cardCache, which is emptied when it is full.
const maxCachedCards = 8192

// cardCache holds recently read cards: after a login, every friend in range asks for the
// same one. Only this process writes to the database. There is no cache during a write to accounts,
// since the change log can announce it before it returns, and an empty one afterwards. A reader takes
// the cache before its query, so a result that such a write has outdated goes into the discarded one.
type cardCache struct {
	mu    sync.Mutex
	cards map[presence.PublicID]presence.Card
}

// get returns the cards that are not empty, if all users are cached.
func (c *cardCache) get(users []presence.PublicID) (people []model.Person, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, user := range users {
		card, ok := c.cards[user]
		if !ok {
			return nil, false
		}
		if card != (presence.Card{}) && !slices.Contains(users[:i], user) {
			people = append(people, model.Person{User: user, Card: card})
		}
	}
	return people, true
}

func (c *cardCache) put(user presence.PublicID, card presence.Card) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cards == nil || len(c.cards) >= maxCachedCards {
		c.cards = map[presence.PublicID]presence.Card{}
	}
	c.cards[user] = card
}

// User implements store.Users. It always reads the database.
func (db *DB) User(ctx context.Context, public presence.PublicID) (store.User, error) {
	cache := db.cards.Load()
	u, err := db.relational.User(ctx, public)
	if err == nil && cache != nil {
		cache.put(u.Public, u.Card)
	}
	return u, err
}

// ArrivalOf is Arrival by public id.
func (db *DB) ArrivalOf(ctx context.Context, public presence.PublicID) (store.Arrival, error) {
	cache := db.cards.Load()
	a, err := db.relational.ArrivalOf(ctx, public)
	if err == nil && cache != nil {
		cache.put(public, a.User.Card)
	}
	return a, err
}

// Cards implements store.Users.
func (db *DB) Cards(ctx context.Context, users []presence.PublicID) ([]model.Person, error) {
	if cache := db.cards.Load(); cache != nil && ctx.Err() == nil && !db.isClosing() {
		if people, ok := cache.get(users); ok {
			return people, nil
		}
	}
	return db.relational.Cards(ctx, users)
}
