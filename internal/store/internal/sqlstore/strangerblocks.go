package sqlstore

import (
	"cmp"
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// A block of a stranger has a row in blocked, which enforces it, and an entry in stranger_block,
// which the user sees. Calls by public id never change what the user sees of the entries, and
// the two stay apart as strangers while there is one.

// acquaintance is what a knows of b as a stranger.
type acquaintance struct {
	entries int  // of b in a's list of blocked strangers
	named   bool // a has also blocked b's public id
	greeted bool // b has greeted a, who must not learn b's name yet
	alias   string
}

func (p *pair) readAcquaintance() Statement {
	k := &p.known
	return Statement{`SELECT count(*), coalesce(max(named), 0) = 1,
		EXISTS (SELECT 1 FROM greeting WHERE asker = ?2 AND asked = ?1 AND state = 1),
		coalesce((SELECT name FROM greeting WHERE asker = ?2 AND asked = ?1), '')
		FROM stranger_block WHERE user = ?1 AND other = ?2`, p.ids(), []any{&k.entries, &k.named, &k.greeted, &k.alias}}
}

// setNamed records whether a's block of b is to outlast the entries.
func (p *pair) setNamed(named bool) {
	if p.known.entries > 0 && p.known.named != named {
		p.tx.later("UPDATE stranger_block SET named = ?3 WHERE user = ?1 AND other = ?2", p.ids(bit(named))...)
	}
}

// unblockNamed ends a's block of b's public id. A block of b as a stranger stays.
func (p *pair) unblockNamed() {
	p.setNamed(false)
	if p.known.entries == 0 {
		p.unblock(&p.blocks, p.a, p.b)
	} else if p.blocks == knowing {
		p.blocks = blindly
		p.tx.later("UPDATE blocked SET stranger = 1 WHERE user = ? AND other = ?", p.ids()...)
	}
}

// BlockStranger implements store.Greetings.
func (db *DB) BlockStranger(ctx context.Context, e store.Encounter, name string, report *store.StrangerEvent) (store.Change, error) {
	p, handle := pairOf(e), handleOf(e.ID)
	c := strangerChoice(ctx, e.User, handle, true)
	m := p.member(db, store.Shun, new(store.Outcome))
	p.published = db.hasQueue(friendshipQueue)
	f := &filing{handle: handle}
	if report != nil {
		m.reads = append(m.reads, f.read(p))
	}
	shun := m.do
	m.do = func(ctx context.Context, tx *loggedTx) error {
		if p.ctx, p.tx = ctx, tx; p.a.Public == "" {
			return store.ErrNotFound
		}
		if e.ID == string(p.b.Public) { // the user knows the person, so a later acceptance replaces the block
			person := choice{caller: c.caller, user: e.User, other: e.Other, topic: blockTopic, protective: true}
			if err := person.decide(ctx, tx); err != nil {
				return err
			}
		}
		if err := c.decide(ctx, tx); err != nil {
			return err
		}
		named := p.blocks == knowing || p.blocks != 0 && (p.known.entries == 0 || p.known.named)
		p.setNamed(named)
		tx.later("INSERT INTO stranger_block (user, other, id, former, name, created, named) VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
			p.ids(handle, former(p.b.Public), name, int64(e.Now), bit(named))...)
		if err := p.closeBlocked(e.ID); err != nil {
			return err
		}
		if report != nil {
			if err := f.file(p, *report); err != nil {
				return err
			}
		}
		if p.b.Public == "" {
			return nil
		}
		p.known = acquaintance{} // this is no block by public id
		return shun(ctx, tx)
	}
	err := db.submit(c.context(), m)
	// The first attempt has stored only its block, so its repeat must not look like a success.
	if wasRefused := f.listed && !f.reported; wasRefused && errors.Is(err, fence.ErrRepeated) {
		return store.Change{}, greeting.ErrReportLimit
	}
	return p.change, cmp.Or(err, f.refusal)
}

// FindBlock returns the person and the alias of an entry in a user's list of blocked strangers, or store.ErrNotFound.
func (db *DB) FindBlock(ctx context.Context, user presence.UserID, block string) (other presence.UserID, alias string, err error) {
	type entry struct {
		other presence.UserID
		alias string
	}
	e, err := lookUpOne(ctx, db, func(e *entry) []any { return []any{&e.other, &e.alias} },
		"SELECT other, name FROM stranger_block WHERE user = ? AND id = ?", int64(user), CleanText(block))
	return e.other, e.alias, err
}

// FindBlocked returns a person whom a user has blocked by public id, or store.ErrNotFound.
// It ignores blocks of strangers, or it would confirm a guess at who they are.
func (db *DB) FindBlocked(ctx context.Context, user presence.UserID, public presence.PublicID) (presence.UserID, error) {
	return lookUpOne(ctx, db, func(id *presence.UserID) []any { return []any{id} },
		"SELECT other FROM blocked WHERE user = ? AND other = (SELECT id FROM user WHERE public = ?) AND stranger = 0", int64(user), string(public))
}

// ReportBlock reports the entry e.ID of a user's list of blocked strangers. Errors: store.ErrNotFound, greeting.ErrReportLimit.
func (db *DB) ReportBlock(ctx context.Context, e store.Encounter, report store.StrangerEvent) error {
	p, f := pairOf(e), &filing{handle: CleanText(e.ID)}
	err := db.submit(ctx, &member{scope: ofUsers(e.User, e.Other), reads: []Statement{p.read(), f.read(p)}, do: func(ctx context.Context, tx *loggedTx) error {
		if p.ctx, p.tx = ctx, tx; !f.listed {
			return store.ErrNotFound
		}
		return f.file(p, report)
	}})
	return cmp.Or(err, f.refusal)
}

// closeBlocked closes the greetings that a knows by the id that a blocks.
func (p *pair) closeBlocked(id string) error {
	if id == string(p.b.Public) {
		return p.closeConversations(func(c *conversation) bool { return c.Accepted() || !c.Sent })
	}
	handle := handleOf(id)
	return p.closeConversations(func(c *conversation) bool { return c.ID == id || c.handle == handle })
}

// StrangerBlocks implements store.Greetings.
func (db *DB) StrangerBlocks(ctx context.Context, id presence.UserID) (all []store.StrangerBlock, err error) {
	err = db.readBatch(ctx, collect(&all, func(b *store.StrangerBlock) []any { return []any{&b.ID, &b.Name, &b.Created} },
		"SELECT id, name, created FROM stranger_block WHERE user = ? ORDER BY created DESC, id LIMIT ?", int64(id), store.MaxFriends))
	return all, err
}

// LiftBlock implements store.Greetings.
func (db *DB) LiftBlock(ctx context.Context, id presence.UserID, block string, now presence.Millis) (store.Change, error) {
	block = CleanText(block)
	other, _, err := db.FindBlock(ctx, id, block)
	if err != nil {
		return store.Change{}, err
	}
	var used int
	var hash []byte
	p := pairOf(store.Encounter{User: id, Other: other, Now: now})
	c := strangerChoice(ctx, id, block, false)
	reads := []Statement{p.read(), p.readAcquaintance(), {
		`SELECT former, (SELECT count(*) FROM stranger_quota WHERE user = ?1 AND greeted = '' AND expires > ?4)
		FROM stranger_block WHERE user = ?1 AND other = ?2 AND id = ?3`, p.ids(block, int64(now)), []any{&hash, &used},
	}}
	err = db.submit(c.context(), &member{scope: ofUsers(id, other), reads: reads, do: func(ctx context.Context, tx *loggedTx) error {
		switch p.ctx, p.tx = ctx, tx; {
		case hash == nil:
			return store.ErrNotFound
		case used >= store.LiftsPerDay:
			return store.ErrTooMany
		}
		if err := c.decide(ctx, tx); err != nil {
			return err
		}
		hidden := p.hidden()
		p.spend("")
		tx.later("DELETE FROM stranger_block WHERE user = ? AND id = ?", int64(id), block)
		if p.known.entries == 1 && !p.known.named && p.blocks != knowing {
			p.unblock(&p.blocks, p.a, p.b)
			tx.later("DELETE FROM barred WHERE former = ? AND user = ? AND mode IS NULL AND stranger = 1", hash, int64(id))
			if p.b.Public == "" {
				tx.barLiftedBlock(id, hash, now)
			}
		}
		if p.b.Public == "" {
			return nil
		}
		p.liftBlocks(hidden)
		p.log(store.Unblock, store.Outcome{})
		return p.withdraw(hidden, &store.Outcome{})
	}})
	return p.change, err
}
