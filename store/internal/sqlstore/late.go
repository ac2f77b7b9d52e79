package sqlstore

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// The fence refuses a late command because it might undo a later one. A protective choice, such
// as a hide or an SOS, is refused only if there is a later one. The change log therefore records
// when users' choices were made, including those that changed nothing.

// errStale is how the store refuses a late command.
var errStale = fmt.Errorf("%w: %w", store.ErrUnavailable, fence.ErrStale)

// searchMargin widens the search of the log, whose times are those of the database's clock.
const searchMargin = 30 * time.Second

// subject names something that a user decides. It is stored in the log, so its form must not change.
type subject string

// topic is a kind of subject.
type topic string

// The comments name the objects of a topic.
const (
	sosTopic       topic = "sos"
	strangersTopic topic = "strangers"
	shareTopic     topic = "share"    // a friend, or 0 for everyone
	friendTopic    topic = "friend"   // another user
	blockTopic     topic = "block"    // another user
	stayTopic      topic = "stay"     // a room's public id
	positionTopic  topic = "position" // a room's public id
)

func (t topic) of(user presence.UserID, object ...any) subject {
	return subject(fmt.Sprintf("%d %s %v", user, t, object))
}

// choiceTimes precedes the changes of a log entry. Readers take it for an empty store.Change.
type choiceTimes struct {
	Chosen map[subject]int64 // fence.Made, in Unix microseconds
}

// logChoice records that the command of caller, if any, decides about some subjects. The
// transaction must not refuse the command afterwards.
func logChoice(caller context.Context, tx Tx, about ...subject) {
	l, logged := tx.(*loggedTx)
	made, ok := fence.Made(caller)
	if !logged || !ok {
		return
	}
	if l.chosen == nil {
		l.chosen = map[subject]int64{}
	}
	for _, s := range about {
		l.chosen[s] = max(l.chosen[s], made.UnixMicro())
	}
}

// choice is a command about one subject.
type choice struct {
	caller     context.Context
	about      subject
	protective bool
}

// context returns the context for the transaction, which must call admit.
func (c choice) context() context.Context {
	if c.protective {
		return fence.Exempt(c.caller)
	}
	return c.caller
}

// admit reports whether a protective choice is late, and refuses it if it has been replaced.
// The log keeps choices for a few minutes; in doubt the protective one wins.
func (c choice) admit(ctx context.Context, tx Tx) (late bool, err error) {
	l, logged := tx.(*loggedTx)
	if !logged || !c.protective || fence.Check(c.caller) == nil {
		return false, nil
	}
	made, _ := fence.Made(c.caller)
	last, within := l.chosen[c.about], max(time.Since(made.Round(0)), 0)+searchMargin
	err = ScanAll(ctx, l, func(rows *sql.Rows) error {
		var body []byte
		var entry []choiceTimes
		err := rows.Scan(&body)
		if changeDecoder.Unmarshal(body, &entry) == nil && len(entry) > 0 {
			last = max(last, entry[0].Chosen[c.about])
		}
		return err
	}, `SELECT body FROM change_log WHERE number > coalesce((SELECT number FROM change_log
		WHERE at < (SELECT `+l.db.dialect.NowMillis+` - ?1) ORDER BY number DESC LIMIT 1), 0) AND `+fmt.Sprintf(l.db.dialect.Contains, "body", "?2"),
		within.Milliseconds(), []byte(c.about))
	if err == nil && last > made.UnixMicro() {
		err = errStale
	}
	return true, err
}

// decide is admit followed by logChoice, for a transaction that will not refuse the choice. A late
// choice is not recorded: it only protects, and so contradicts no other late one.
func (c choice) decide(ctx context.Context, tx Tx) error {
	late, err := c.admit(ctx, tx)
	if !late {
		logChoice(c.caller, tx, c.about)
	}
	return err
}
