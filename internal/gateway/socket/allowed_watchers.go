package socket

import (
	"slices"
	"sync"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// RuleWatchers finds the connections that must read their user's rules again after a change. It has an
// entry for each connection that has asked for `allowed` frames, and one for each room of its user.
// No method blocks.
type RuleWatchers struct {
	mu          sync.Mutex // guards what follows, and ruleWatch.reading
	byUser      map[presence.UserID][]*ruleWatch
	byRoom      map[model.RoomKey]map[*ruleWatch]presence.Millis // the room's end, as each has read it
	roomChanges uint64
}

// reading is how far a connection has come with reading its user's rules.
type reading struct {
	outdated bool // they may have changed since the last read began
	running  bool // a goroutine reads them
	ended    bool
	rooms    []model.RoomRule // its entries in byRoom
}

// RuleWatchers returns the connections that watch their users' rules.
func (h *Hub) RuleWatchers() *RuleWatchers { return &h.ruleWatchers }

// UsersChanged says that the rules of these users may have changed.
func (all *RuleWatchers) UsersChanged(users ...presence.UserID) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, user := range users {
		for _, w := range all.byUser[user] {
			w.outdate()
		}
	}
}

// RoomEnds says when a room ends, or with 0 that it has. Other changes of a room thus cause no reads.
func (all *RuleWatchers) RoomEnds(room model.RoomKey, until presence.Millis) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.roomChanges++
	for w, known := range all.byRoom[room] {
		if known != until {
			w.outdate()
		}
	}
}

// AllChanged says that any rule may have changed.
func (all *RuleWatchers) AllChanged() {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, watches := range all.byUser {
		for _, w := range watches {
			w.outdate()
		}
	}
}

// add begins the first read.
func (all *RuleWatchers) add(w *ruleWatch) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byUser == nil {
		all.byUser = map[presence.UserID][]*ruleWatch{}
		all.byRoom = map[model.RoomKey]map[*ruleWatch]presence.Millis{}
	}
	all.byUser[w.conn.user] = append(all.byUser[w.conn.user], w)
	w.outdate()
}

func (all *RuleWatchers) remove(w *ruleWatch) {
	all.mu.Lock()
	defer all.mu.Unlock()
	w.reading.ended = true
	all.replaceRooms(w, nil)
	user := w.conn.user
	all.byUser[user] = slices.DeleteFunc(all.byUser[user], func(other *ruleWatch) bool { return other == w })
	if len(all.byUser[user]) == 0 {
		delete(all.byUser, user)
	}
}

// outdate makes sure of another read. The caller holds RuleWatchers.mu.
func (w *ruleWatch) outdate() {
	w.reading.outdated = true
	if !w.reading.running {
		w.reading.running = true
		w.conn.sockets.hub.work.Go(w.readRules) // the count is not 0, because the connection has not ended
	}
}

// beginRead reports whether a read is needed. If not, the calling goroutine must end.
func (all *RuleWatchers) beginRead(w *ruleWatch) (roomChanges uint64, needed bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	r := &w.reading
	r.running = r.outdated && !r.ended
	r.outdated = false
	return all.roomChanges, r.running
}

// endRead takes the result of a read, which is nil after a failure. roomChanges is that of beginRead.
func (all *RuleWatchers) endRead(w *ruleWatch, rules *model.Rules, roomChanges uint64) {
	all.mu.Lock()
	defer all.mu.Unlock()
	switch r := &w.reading; {
	case r.ended:
	case rules == nil:
		r.outdated = true
	case !slices.Equal(r.rooms, rules.Rooms):
		// A change during the read was compared with the previous entries.
		r.outdated = r.outdated || roomChanges != all.roomChanges
		all.replaceRooms(w, rules.Rooms)
	}
}

func (all *RuleWatchers) replaceRooms(w *ruleWatch, rooms []model.RoomRule) {
	for _, room := range w.reading.rooms {
		if delete(all.byRoom[room.Key], w); len(all.byRoom[room.Key]) == 0 {
			delete(all.byRoom, room.Key)
		}
	}
	w.reading.rooms = rooms
	for _, room := range rooms {
		if all.byRoom[room.Key] == nil {
			all.byRoom[room.Key] = map[*ruleWatch]presence.Millis{}
		}
		all.byRoom[room.Key][w] = room.Until
	}
}
