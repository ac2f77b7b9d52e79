package worldtest

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Cache is a location cache for a World: what is in it is online. Each user is as
// if on a node of its own.
type Cache struct {
	TTL  time.Duration // of an entry
	Away bool          // it does not answer: nothing is written, and nobody is found
	// Name returns a public id that a Core does not know. May be nil.
	Name func(presence.UserID) presence.PublicID

	entries map[presence.PublicID]cached
}

type cached struct {
	model.Entry
	until time.Time
}

// Get returns a user's entry, and whether there is one.
func (c *Cache) Get(now time.Time, user presence.PublicID) (model.Entry, bool) {
	e, ok := c.entries[user]
	return e.Entry, ok && now.Before(e.until)
}

// Put writes an entry unless there is one of a later session, and returns what is
// to be told to who wrote it; nil = nothing.
func (c *Cache) Put(now time.Time, e model.Entry) actors.Message {
	if c.Away {
		return nil
	}
	old, ok := c.Get(now, e.User)
	if ok && old.Session > e.Session {
		return &protocol.Superseded{Session: old.Session}
	}
	if c.entries == nil {
		c.entries = map[presence.PublicID]cached{}
	}
	c.entries[e.User] = cached{e, now.Add(max(c.TTL, time.Duration(e.Lasts)*time.Millisecond))}
	if !ok && !e.First {
		return &protocol.Resync{}
	}
	return nil
}

// Lose drops a user's entry, as eviction or a failover does.
func (c *Cache) Lose(user presence.PublicID) { delete(c.entries, user) }

// Flush drops all.
func (c *Cache) Flush() { clear(c.entries) }

func (c *Cache) remove(e *model.Entry) {
	if !c.Away && c.entries[e.User].Session == e.Session {
		delete(c.entries, e.User)
	}
}

func (c *Cache) locate(now time.Time, ids []presence.UserID, names []presence.PublicID) *protocol.Located {
	located := &protocol.Located{Asked: ids, Partial: c.Away}
	for i, id := range ids {
		name := names[i]
		if name == "" && c.Name != nil {
			name = c.Name(id)
		}
		if _, ok := c.Get(now, name); ok && !c.Away {
			located.Online = append(located.Online, id)
		}
	}
	return located
}

// cache applies a Cache or an Uncache. Writes of one user and its readings are
// carried out in order, as those of one connection are.
func (w *World) cache(from actors.Address, e *actors.Effect) {
	entry := e.Value.(*model.Entry)
	switch {
	case w.Cache == nil:
	case e.Kind == protocol.UncacheEffect:
		w.Cache.remove(entry)
	default:
		if news := w.Cache.Put(w.Now, *entry); news != nil {
			w.Later(from, news) // for the user: the next life gets it too
		}
	}
}
