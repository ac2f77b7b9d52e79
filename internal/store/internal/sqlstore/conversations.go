package sqlstore

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Each side of a greeting is a row of the table conversation, with its own id and its own copy of
// the messages. The other user changes a row only by a message, an acceptance or, after either of
// those, an erasure. A row therefore looks the same whether the greeting was dropped, ignored,
// declined or blocked. At most one greeting from one user to another is pending.

// conversation is a row of that table.
type conversation struct {
	greeting.Greeting
	user, other presence.UserID
	handle      string
	listed      bool
	answered    bool   // the other user has written or accepted
	twin        string // the id of the other side; "" = it was not delivered, or one side has closed it
	withheld    bool   // the other user is suspended
	muted       bool   // the user has opted out, and has not written since
	outside     bool   // of a new row: it belongs to no opt-in
}

// pending reports whether both sides still have the greeting, and it awaits acceptance.
func (c *conversation) pending() bool { return c.twin != "" && !c.Accepted() }

const (
	twinOf = "(SELECT t.id FROM conversation t WHERE t.id = c.twin AND t.twin = c.id)"
	// isAccepted also covers a friendship that begins after the row of greeting has expired, and so is no match.
	isAccepted = "(c.accepted = 1 OR " + twinOf + " IS NOT NULL AND (SELECT 1 FROM friendship WHERE user = c.user AND friend = c.other) IS NOT NULL)"
	isWithheld = "coalesce((SELECT suspended FROM user WHERE id = c.partner), 0) <> 0"

	// selectConversations reads the rows of user ?1 that have not expired at the time ?2.
	selectConversations = `SELECT c.id, c.ordinal, c.sent = 1, c.name, c.card, coalesce((SELECT public FROM user WHERE id = c.other AND ` + isAccepted + `), ''),
		c.user, c.other, c.handle, c.listed = 1, c.partner IS NOT NULL, coalesce(` + twinOf + `, ''), ` + isWithheld + `, c.messages,
		c.muted = 1, coalesce((SELECT abs(m.until) FROM meeting m WHERE m.user = c.user AND m.opt_in = c.opt_in AND abs(m.until) > ?2), 0)
		FROM conversation c WHERE c.user = ?1 AND c.expires + 0 > ?2 AND `
)

// readConversations returns a query for the rows of a user that a condition selects. Its arguments begin at ?3.
func readConversations(all *[]*conversation, user presence.UserID, now presence.Millis, where string, args ...any) Query {
	return Query{selectConversations + where, append([]any{int64(user), int64(now)}, args...), func(row Row) error {
		c, messages := new(conversation), ""
		if err := row.Scan(&c.ID, &c.Ordinal, &c.Sent, &c.Name, &c.Card, &c.User, &c.user, &c.other, &c.handle, &c.listed, &c.answered, &c.twin, &c.withheld, &messages,
			&c.muted, &c.OptInEnd); err != nil {
			return err
		}
		if json.Unmarshal([]byte(messages), &c.Messages) != nil { // the decoder's error may quote a text
			return errors.New("store: the messages of a greeting are malformed")
		}
		*all = append(*all, c)
		return nil
	}}
}

// conversations are rows of one user about one other user, oldest first.
type conversations []*conversation

func (all conversations) find(is func(*conversation) bool) *conversation {
	if i := slices.IndexFunc(all, is); i >= 0 {
		return all[i]
	}
	return nil
}

func (all conversations) withID(id string) *conversation {
	return all.find(func(c *conversation) bool { return c.ID == id })
}

// pending returns the pending greeting that the user has sent, or has received, or nil.
func (all conversations) pending(sent bool) *conversation {
	return all.find(func(c *conversation) bool { return c.Sent == sent && c.pending() })
}

// readConversations returns a's rows about b, and b's about a. It does not see queued writes.
func (p *pair) readConversations() (mine, theirs conversations, err error) {
	const about = "c.other = ?3 ORDER BY c.ordinal + 0"
	err = readAll(p.ctx, p.tx,
		readConversations((*[]*conversation)(&mine), p.a.ID, p.now, about, int64(p.b.ID)),
		readConversations((*[]*conversation)(&theirs), p.b.ID, p.now, about, int64(p.a.ID)))
	return mine, theirs, err
}

func encodeMessages(all []greeting.Message) string {
	text, _ := json.Marshal(all) // cannot fail: text and numbers
	return string(text)
}

// insertConversation queues a new row at the top of its user's list.
func (p *pair) insertConversation(c *conversation) {
	var partner presence.UserID
	if c.answered {
		partner = c.other
	}
	const next = "coalesce((SELECT max(ordinal) FROM conversation WHERE user = ?2), 0) + 1"
	p.tx.later(`INSERT INTO conversation (id, user, other, partner, twin, handle, sent, listed, accepted, name, card, messages, ordinal, expires, opt_in)
		VALUES (?1, ?2, ?3, nullif(CAST(?4 AS BIGINT), 0), ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, `+greatest(next, "?13")+`, ?14,
			(SELECT opt_in FROM meeting WHERE user = ?2 AND abs(until) > ?13 AND ?15 = 0))`,
		c.ID, int64(c.user), int64(c.other), int64(partner), c.twin, c.handle, bit(c.Sent), bit(c.listed), bit(c.Accepted()), c.Name, c.Card,
		encodeMessages(c.Messages), int64(p.now), int64(p.now+greetingRetention), bit(c.outside))
	if c.listed {
		logConversation(p.tx, c.user, c.ID)
	}
}

// logConversation tells a user's devices that a greeting has changed.
func logConversation(tx Tx, user presence.UserID, id string) {
	logChange(tx, store.Change{Greeted: &store.GreetingChange{User: user, ID: id}})
}

// logPartners tells the users who have heard from id that those greetings have changed.
func logPartners(ctx context.Context, tx Tx, id presence.UserID) error {
	all, err := ScanRows(ctx, tx, func(c *store.GreetingChange) []any { return []any{&c.User, &c.ID} },
		"SELECT user, id FROM conversation WHERE partner = ? AND listed = 1", int64(id))
	for _, c := range all {
		logConversation(tx, c.User, c.ID)
	}
	return err
}

// addMessage appends a's text to a's row, and to the other side's unless that is nil.
func (p *pair) addMessage(own, twin *conversation, text, key string) {
	expires := int64(p.now + greetingRetention)
	own.Messages = append(own.Messages, greeting.Message{Mine: true, Text: text, TS: p.now, Key: key})
	p.tx.later("UPDATE conversation SET messages = ?, expires = ?, muted = 0 WHERE id = ?", encodeMessages(own.Messages), expires, own.ID)
	logConversation(p.tx, own.user, own.ID)
	if twin == nil {
		return
	}
	twin.Messages = append(twin.Messages, greeting.Message{Text: text, TS: p.now})
	p.tx.later("UPDATE conversation SET messages = ?, expires = ?, partner = other, listed = 1 WHERE id = ?", encodeMessages(twin.Messages), expires, twin.ID)
	logConversation(p.tx, twin.user, twin.ID)
}

// closeConversation takes a row off its user's list. No message passes afterwards.
func (p *pair) closeConversation(c *conversation) {
	p.tx.later("UPDATE conversation SET listed = 0, twin = '' WHERE id = ?", c.ID)
	if c.listed {
		logConversation(p.tx, c.user, c.ID)
	}
}

// closeConversations closes those of a's rows about b that is selects.
func (p *pair) closeConversations(is func(*conversation) bool) error {
	mine, _, err := p.readConversations()
	for _, c := range mine {
		if is(c) {
			p.closeConversation(c)
		}
	}
	return err
}

func isReceived(c *conversation) bool { return !c.Sent && !c.Accepted() }

// ListGreetings returns up to limit of a user's greetings whose ordinal is below before, newest first.
// It omits what a suspended user has written.
func (db *DB) ListGreetings(ctx context.Context, user presence.UserID, before int64, limit int, now presence.Millis) ([]greeting.Greeting, error) {
	var rows []*conversation
	err := db.readBatch(ctx, readConversations(&rows, user, now,
		"c.listed = 1 AND c.ordinal < ?3 AND (c.sent = 1 OR NOT "+isWithheld+") ORDER BY c.ordinal DESC LIMIT ?4", before, limit))
	all := make([]greeting.Greeting, len(rows))
	for i, c := range rows {
		if all[i] = c.Greeting; c.withheld {
			all[i].Messages = slices.DeleteFunc(c.Messages, func(m greeting.Message) bool { return !m.Mine })
		}
	}
	return all, err
}

// FindGreeting returns one of a user's greetings, listed or not, and the other user, who may have been erased.
func (db *DB) FindGreeting(ctx context.Context, user presence.UserID, id string, now presence.Millis) (presence.UserID, greeting.Greeting, error) {
	var rows []*conversation
	if err := db.readBatch(ctx, readConversations(&rows, user, now, "c.id = ?3", CleanText(id))); err != nil {
		return 0, greeting.Greeting{}, err
	}
	if len(rows) == 0 {
		return 0, greeting.Greeting{}, greeting.ErrUnknown
	}
	return rows[0].other, rows[0].Greeting, nil
}

// FindAcquaintance returns a user who has reached id under a public id: a friend, the sender of a request,
// or a former match. It adds their latest greeting that id can attribute to them, which may be empty.
func (db *DB) FindAcquaintance(ctx context.Context, id presence.UserID, public presence.PublicID, now presence.Millis) (other presence.UserID, g greeting.Greeting, err error) {
	var reached bool
	var found []presence.UserID
	var rows []*conversation
	err = db.readBatch(ctx,
		collect(&found, func(id *presence.UserID) []any { return []any{id, &reached} }, `SELECT u.id, EXISTS (SELECT 1 FROM friendship WHERE user = ?1 AND friend = u.id)
			OR EXISTS (SELECT 1 FROM request WHERE asker = u.id AND asked = ?1)
			OR EXISTS (SELECT 1 FROM greeting WHERE asker = ?1 AND asked = u.id AND state = 2) FROM user u WHERE u.public = ?2`, int64(id), string(public)),
		readConversations(&rows, id, now, "c.other = (SELECT id FROM user WHERE public = ?3) AND (c.sent = 0 OR "+isAccepted+") ORDER BY c.ordinal + 0 DESC LIMIT 1", string(public)))
	switch {
	case err != nil:
		return 0, g, err
	case len(rows) > 0:
		return rows[0].other, rows[0].Greeting, nil
	case reached:
		return found[0], g, nil
	}
	return 0, g, store.ErrNotFound
}

// newSent returns a's side of a greeting to b.
func (p *pair) newSent(o greeting.Opening) *conversation {
	g := greeting.Greeting{ID: greeting.NewID(), Sent: true, Profile: o.Seen, Messages: []greeting.Message{{Mine: true, Text: o.Text, TS: p.now}}}
	return &conversation{Greeting: g, user: p.a.ID, other: p.b.ID, listed: true, outside: o.Outside}
}

// newReceived returns b's side of a greeting from a.
func (p *pair) newReceived(o greeting.Opening) *conversation {
	g := greeting.Greeting{ID: greeting.NewID(), Profile: o.Own, Messages: []greeting.Message{{Text: o.Text, TS: p.now}}}
	return &conversation{Greeting: g, user: p.b.ID, other: p.a.ID, listed: true, answered: true}
}
