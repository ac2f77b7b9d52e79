package routing

import (
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	sessionBatch  = 5000            // users per query
	sessionWithin = 3 * time.Second // for one batch; a connection may have died during the pause
	sessionRetry  = 50 * time.Millisecond
)

// Fencer implements port.Fencer. It asks the database, because the location cache forgets a
// session that has ended.
type Fencer struct {
	*fence.Fence
	Store store.SessionReader
}

// Outdated implements port.Fencer. An actor ignores Superseded unless the session is a later
// one. If the database does not answer, any session may be outdated, and all end.
func (f Fencer) Outdated(ids []uint64) (messages []transit.Delivery) {
	var users []presence.UserID
	for _, id := range ids {
		if user := presence.UserID(id); !user.Guest() {
			users = append(users, user)
		}
	}
	var err error
	for some := range slices.Chunk(users, sessionBatch) {
		var sessions []store.LastSession
		if err == nil {
			sessions, err = f.read(some)
		}
		if err != nil {
			for _, user := range some {
				messages = append(messages, transit.Delivery{To: protocol.User(user), Message: &protocol.Fenced{}})
			}
			continue
		}
		for _, s := range sessions {
			messages = append(messages, transit.Delivery{To: protocol.User(s.User), Message: &protocol.Superseded{Session: s.Session}})
		}
	}
	return messages
}

func (f Fencer) read(users []presence.UserID) ([]store.LastSession, error) {
	ctx, cancel := context.WithTimeout(context.Background(), sessionWithin)
	defer cancel()
	for {
		sessions, err := f.Store.LastSessions(ctx, users)
		if err == nil || !task.Pause(ctx, sessionRetry) {
			return sessions, err
		}
	}
}
