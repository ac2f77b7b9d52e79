package sqlstore

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The fence refuses a late command because it might undo a later one. A protective choice, such
// as a hide or an SOS, is refused only if there is a later one. The table choice therefore records
// when users' choices were made, including those that changed nothing.

// errStale is how the store refuses a command that the fence has stopped.
var errStale = fmt.Errorf("%w: %w", store.ErrUnavailable, fence.ErrStale)

const (
	choiceRetention = 30 * 24 * time.Hour  // afterwards, a late protective choice wins
	maxChoices      = 64                   // records per subject
	clockError      = 5 * time.Millisecond // allows for the rounding in readClock
)

// topic is a kind of thing that a user decides. It is stored, so its values must not change.
type topic string

const (
	sosTopic       topic = "sos"
	strangersTopic topic = "strangers"
	strangerTopic  topic = "stranger" // in place of a room, it has the hash of an id
	shareTopic     topic = "share"
	friendTopic    topic = "friend"
	blockTopic     topic = "block"
	stayTopic      topic = "stay"
	positionTopic  topic = "position"
	linkTopic      topic = "link"
)

// choice is a user's command about one subject: a topic, with another user or a room if it needs one.
type choice struct {
	caller     context.Context
	user       presence.UserID
	topic      topic
	other      presence.UserID
	room       presence.RoomID
	protective bool
	mayReveal  bool // although it is protective, as a share that ends a hide
	idle       bool // it ends an SOS that is not on

	// Set by admit:
	late bool  // it must not reveal more than is stored
	made int64 // Unix microseconds, by the database's clock; 0 unless a user's client has sent it
}

func (c *choice) subject() string { return fmt.Sprintf("%s %d %s", c.topic, c.other, c.room) }

// context returns the context for the transaction, which must call admit.
func (c *choice) context() context.Context {
	ctx := c.caller
	if _, sent := fence.TimesOf(ctx); sent {
		ctx = context.WithValue(ctx, choiceKey{}, c)
	}
	if c.protective {
		return fence.Exempt(ctx)
	}
	return ctx
}

// pastChoice is a row of the table choice.
type pastChoice struct {
	key                    string
	protective, late, idle bool
	made                   int64
}

// admit compares the choice with the recorded ones. It returns fence.ErrRepeated, fence.ErrReplaced
// or fence.ErrReveals if the choice is to change nothing.
func (c *choice) admit(ctx context.Context, tx Tx) error {
	stated := fence.ChoiceOf(c.caller)
	stale := c.protective && fence.Check(c.caller) != nil
	c.late = stale || stated.Age > 0 && !stated.Awaited
	if _, sent := fence.TimesOf(c.caller); !sent || c.user.Guest() {
		return nil
	}
	var all []pastChoice
	l, reads := loggedOf(tx), []Query{collect(&all, func(p *pastChoice) []any { return []any{&p.key, &p.protective, &p.late, &p.idle, &p.made} },
		"SELECT key, protective = 1, late = 1, idle_at = made, made FROM choice WHERE user = ? AND subject = ?", int64(c.user), c.subject())}
	if l.db.dialect.Owners {
		reads = append(reads, l.db.readClock())
	}
	if err := readAll(ctx, l.Tx, reads...); err != nil {
		return err
	}
	earliest, latest, horizon := c.period(l.db.skew.Load(), stale)
	if c.made = earliest; c.protective {
		c.made = latest
	}
	var refusal error
	for _, p := range all {
		if stated.Key != "" && p.key == CleanText(stated.Key) && p.protective == c.protective {
			return fence.ErrRepeated
		}
		later, known := laterKey(p.key, stated.Key)
		// The user has not cancelled an SOS that only another client knew of. A command that was
		// abandoned and has no key may be from the same client.
		mayBeSameClient := known || stale && stated.Key == ""
		if p.idle && !mayBeSameClient {
			continue
		}
		maybeLater := later
		if !known && p.made <= horizon {
			later, maybeLater = p.made > latest, p.made > earliest
		}
		// If the order is unknown, the more protective choice wins.
		if c.contradicts(p) && (later || maybeLater && p.protective && !c.protective) {
			refusal = fence.ErrReplaced
		}
		c.late = c.late || maybeLater && c.protective
	}
	if refusal == nil && c.late && !c.protective && c.topic != sosTopic && c.topic != shareTopic {
		return fence.ErrReveals
	}
	return refusal
}

// period returns the times between which the user chose. A record after horizon is in the future.
// It has a wrong clock, and must not keep the user from choosing again.
func (c *choice) period(skew int64, stale bool) (earliest, latest, horizon int64) {
	t, _ := fence.TimesOf(c.caller)
	age := fence.ChoiceOf(c.caller).Age
	earliest, latest, horizon = t.Made.Add(-age).UnixMicro()+skew, t.Read.Add(-age).UnixMicro()+skew, t.Now.Add(clockError).UnixMicro()+skew
	if stale { // its client has given up, and has had the time to choose again
		return earliest, earliest, math.MaxInt64
	}
	if !c.protective && (age > 0 || t.Now.Sub(t.Made) > time.Second) {
		horizon = math.MaxInt64
	}
	return earliest, latest, horizon
}

// contradicts reports whether p replaces c if it is later. A late share only protects, so it
// does not replace another that does.
func (c *choice) contradicts(p pastChoice) bool {
	if c.topic == shareTopic {
		return !p.late || !c.protective
	}
	return p.protective != c.protective
}

// laterKey orders two keys of the form CLIENT#NUMBER with the same client. Times cannot order
// the choices of one client, because each is dated later by its delay in the network.
func laterKey(a, b string) (later, known bool) {
	clientA, numberA, _ := strings.Cut(a, "#")
	clientB, numberB, _ := strings.Cut(b, "#")
	m, errA := strconv.ParseUint(numberA, 10, 64)
	n, errB := strconv.ParseUint(numberB, 10, 64)
	return m > n, errA == nil && errB == nil && clientA == clientB
}

// record queues the record of an admitted choice. A late one without a key needs none unless it protects.
func (c *choice) record(tx Tx) {
	l, logged := tx.(*loggedTx)
	key := CleanText(fence.ChoiceOf(c.caller).Key)
	if !logged || c.made == 0 || c.late && key == "" && !c.protective {
		return
	}
	var idleAt int64
	if c.idle {
		idleAt = c.made
	}
	if key != "" {
		l.later(`DELETE FROM choice WHERE user = ?1 AND subject = ?2 AND key <> '' AND (made, key) <= (SELECT made, key FROM choice
			WHERE user = ?1 AND subject = ?2 AND key <> '' ORDER BY made DESC, key DESC LIMIT 1 OFFSET `+strconv.Itoa(maxChoices-1)+")", int64(c.user), c.subject())
	}
	l.later(`INSERT INTO choice (user, subject, key, protective, late, made, idle_at, other) VALUES (?, ?, ?, ?, ?, ?, ?, nullif(CAST(? AS BIGINT), 0))
		ON CONFLICT (user, subject, key, protective) DO UPDATE SET
		idle_at = CASE WHEN excluded.made < choice.made THEN choice.idle_at ELSE excluded.idle_at END,
		late = CASE WHEN excluded.made < choice.made THEN choice.late ELSE excluded.late END, made = `+greatest("choice.made", "excluded.made"),
		int64(c.user), c.subject(), key, bit(c.protective), bit(c.late), c.made, idleAt, int64(c.other))
}

// decide is admit followed by record.
func (c *choice) decide(ctx context.Context, tx Tx) error {
	err := c.admit(ctx, tx)
	if err == nil {
		c.record(tx)
	}
	return err
}
