package sqlstore

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The owner of a room that a scoped key has created starts hidden. A join ends that hide, but never
// one that the owner chose, so it is recorded as a choice with the key presetHide. The owner's own
// choice deletes that record.
const presetHide = "preset hide"

func (r *roomTx) positionSubject() string {
	return (&choice{topic: positionTopic, room: r.room.ID}).subject()
}

// hideOwner follows the creation of the room. It deletes the choices about earlier rooms with its id.
func (r *roomTx) hideOwner() error {
	owner := int64(r.room.Owner)
	if err := r.exec("UPDATE stay SET hidden = 1 WHERE room = ? AND user = ?", r.key(), owner); err != nil {
		return err
	}
	if err := r.exec("DELETE FROM choice WHERE user = ? AND subject = ?", owner, r.positionSubject()); err != nil {
		return err
	}
	return r.exec("INSERT INTO choice (user, subject, key, protective, late, made) VALUES (?, ?, ?, 1, 0, ?)",
		owner, r.positionSubject(), presetHide, time.Now().UnixMicro())
}

func (r *roomTx) forgetPresetHide(user presence.UserID) error {
	return r.exec("DELETE FROM choice WHERE user = ? AND subject = ? AND key = ?", int64(user), r.positionSubject(), presetHide)
}

// endPresetHide follows the join of a hidden member. A late join reveals nothing.
func (r *roomTx) endPresetHide(caller context.Context, user presence.UserID) error {
	preset, err := r.count("SELECT count(*) FROM choice WHERE user = ? AND subject = ? AND key = ?", int64(user), r.positionSubject(), presetHide)
	if err != nil || preset == 0 {
		return err
	}
	c := choice{caller: caller, user: user, topic: positionTopic, room: r.room.ID}
	if err := c.decide(r.ctx, r.tx); errors.Is(err, fence.ErrReveals) || errors.Is(err, fence.ErrReplaced) {
		return nil
	} else if err != nil {
		return err
	}
	if err := r.forgetPresetHide(user); err != nil {
		return err
	}
	logChange(r.tx, store.Change{Hiding: &store.Hiding{Room: r.room.Key, User: user}})
	return r.exec("UPDATE stay SET hidden = 0 WHERE room = ? AND user = ?", r.key(), int64(user))
}
