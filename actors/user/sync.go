package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/revision"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// MaxWaiting bounds the friendships that a user has being read at a time. One
// more introduction is dropped, and its sender repeats it.
const MaxWaiting = 512

// syncState is the reads of friendships and of the location cache that are under way, or due
// to be retried.
type syncState struct {
	syncing *syncing
	waiting []waiting // friendships to be read from the store
	retryAt presence.Millis
	// rows are the friendships for which the location cache gave a partial answer. They
	// spare the read at retryAt; nil = they have changed.
	rows     *protocol.FriendsLoaded
	failures uint8 // of the store, in a row
	partials uint8 // of readings of the location cache, in a row
	unread   bool  // all friendships must be read at retryAt
	unfound  bool  // the last lookup may have missed friends who are online
}

func (s *syncState) empty() bool {
	return s.syncing == nil && len(s.waiting) == 0 && s.retryAt == 0 && s.rows == nil &&
		s.failures == 0 && s.partials == 0 && !s.unread && !s.unfound
}

// readPending reports whether a read that could change the friend table is under way or due.
func (s *syncState) readPending() bool {
	return s.unread || len(s.waiting) > 0 || s.syncing != nil && (s.syncing.sought == nil || s.syncing.again)
}

// endBackoff resets the count of failures if no read is left whose success would reset it.
func (s *syncState) endBackoff() {
	if !s.readPending() {
		s.failures = 0
	}
}

// syncing is one reading of all friendships under way, or one search for silent friends.
type syncing struct {
	sought  []presence.UserID       // the silent friends; nil = all friendships are read
	doubted bool                    // the location cache has lost entries meanwhile
	kept    bool                    // loaded is from an earlier attempt; the friends found then were greeted
	loaded  *protocol.FriendsLoaded // nil until the store has answered
	changed []presence.UserID       // whose friendship changed meanwhile: what was read is outdated
	arrived []presence.UserID       // friends who came online meanwhile; the directory may not know them
	allRev  uint64                  // of the latest change of the share with everyone meanwhile
	again   bool                    // a Resync came meanwhile
	met     bool                    // the user has decided meanwhile whether to meet strangers
}

// waiting is one friendship being read, because its other end introduced itself
// or became a friend.
type waiting struct {
	id      presence.UserID
	told    *protocol.Told // the newest it said; nil = it said nothing, introduce ourselves
	change  *protocol.FriendChanged
	share   *protocol.ShareChanged
	read    uint32 // State.read when the store was asked
	failed  bool   // the store could not say; asked again at retryAt
	doubted bool   // what followed told may be lost
}

// onResync repairs whatever may have been lost.
func (t *turn) onResync() {
	t.reviewRooms()
	if t.located || t.listed || t.ready || t.marked(listRead) || t.meets() != nil {
		t.sync()
	}
}

// sync reads all friendships, finds out who is online, and introduces us.
func (t *turn) sync() {
	x := t.more()
	x.rows = nil
	if x.syncing != nil {
		x.syncing.again = true
		return
	}
	x.syncing = &syncing{}
	protocol.LoadFriends(t.out)
}

// onFriendsLoaded takes in all friendships, and asks who is online.
func (t *turn) onFriendsLoaded(m *protocol.FriendsLoaded) {
	t.watch(m.Watchlist) // an SOS decides who leads
	x := t.extra
	if x == nil || x.syncing == nil || x.syncing.loaded != nil || x.syncing.sought != nil {
		return
	}
	// A deleted guest is read once more, which gives the room time to send the reason.
	if m.Err != nil || m.Gone && t.id.Guest() && len(x.rooms) > 0 && x.failures == 0 {
		t.syncFailed()
		return
	}
	if m.Gone {
		t.vanish()
		return
	}
	x.failures = 0
	x.syncing.loaded = m
	t.learn(m.AsOf)
	t.keepNow(m.AsOf) // a Withdrawn may have been lost
	t.setName(m.Self)
	t.loadHorizon(x.unseenFriends(m))
	t.loadLead(m)
	t.followSender()
	t.loadLifts(m)
	if rev := max(m.AllRev, revision.Floor(m.AsOf)); rev >= max(t.fullRev(t.allRev), x.syncing.allRev) {
		t.allRev = t.keepRev(rev)
		t.setEnd(0, m.All)
		t.setAll(m.All.At(t.now))
	}
	t.mindArea(m)
	again := t.marked(listRead)
	if !again {
		t.redateLinks()
	}
	t.marks |= listRead
	t.resumeMeeting(m, x.syncing.met, again)
	t.enlist()
	if !t.located && !t.ready && x.far == nil { // it was for the name, or for places
		x.syncing, x.readAsOf = nil, m.AsOf
		return
	}
	t.locate(m.Friends)
}

// onLocated ends a sync, or a search for silent friends.
func (t *turn) onLocated(m *protocol.Located) {
	x := t.extra
	if x == nil || x.syncing == nil || x.syncing.loaded == nil && x.syncing.sought == nil {
		return
	}
	sync := x.syncing
	x.syncing = nil
	switch {
	case sync.sought != nil:
		t.onSought(sync, m)
	case m.Err != nil:
		t.syncFailed()
		return
	default:
		t.meetFriends(sync, m)
	}
	if sync.again {
		t.sync()
	}
	x.endBackoff()
	t.settle()
	t.slim()
}

// meetFriends makes the table of friends what the store and the directory say,
// and introduces us to everybody in it.
func (t *turn) meetFriends(sync *syncing, m *protocol.Located) {
	online := homesOf(m)
	slices.Sort(sync.changed)
	slices.Sort(sync.arrived)
	t.admit(sync, online)
	partial := m.Partial || sync.doubted && !m.Searched
	t.dismiss(sync, online, partial)
	t.lookFurther(sync, partial)
	// Asking all nodes suffices after a handover. After a crash, friends may be between homes.
	t.extra.unfound = partial && !(m.Searched && t.resuming() && len(t.extra.resumed.Near) > 0)
	if t.looked = t.second(); m.Searched {
		t.looked = 0
	}
	t.awaitAnswers()
	t.awaitWitnesses()
	t.ready = true
	t.feedFirst()
	t.lookAtAll()
	t.rows = sync.loaded
	for i := range t.everyone() {
		if f := &t.active[i]; !sync.kept || !f.has(spoke) {
			t.greetAt(f, online)
		}
	}
	t.rows = nil
	t.lookAgain(false)
	t.onEstranged(&protocol.Estranged{})
	if d := t.meets(); d != nil && d.looks == 0 {
		t.mingle()
	}
}

// admit adds the friends who are online, with how we share with them.
func (t *turn) admit(sync *syncing, online homes) {
	if len(t.everyone()) == 0 {
		t.active = make([]friend, 0, min(len(online), len(sync.loaded.Friends)))
	}
	t.read = t.keepRev(sync.loaded.AsOf) // nobody is dormant now
	t.extra.readAsOf = 0
	for i := range sync.loaded.Friends {
		row := &sync.loaded.Friends[i]
		home, found := online.of(row.Friend)
		if !found && t.find(row.Friend) == nil || contains(sync.changed, row.Friend) {
			continue
		}
		f, added := t.add(row.Friend)
		if found && !f.has(spoke) { // else what they said themselves is newer, or on its way
			f.node = home
		}
		if added || t.newer(row.Rev, f) {
			t.setShare(f, row.Mine, row.Rev)
		}
		t.confirm(f)
	}
}

// dismiss drops everybody who is no friend any more, or not online. partial: who
// is not found may be online.
func (t *turn) dismiss(sync *syncing, online homes, partial bool) {
	for i := len(t.everyone()) - 1; i >= 0; i-- {
		f := &t.active[i]
		if contains(sync.changed, f.id()) {
			continue
		}
		id := f.id()
		_, found := online.of(id)
		switch row := rowOf(sync.loaded, id); {
		case row == nil && t.newer(sync.loaded.AsOf, f):
			t.drop(f, model.Left) // nobody said why: it may be a block
			t.dropLastPin(id, model.Left)
		case !partial && !found && !contains(sync.arrived, f.id()):
			t.drop(f, model.Left)
		}
	}
}

// rowOf returns the friendship with id among those that were read, or nil.
func rowOf(m *protocol.FriendsLoaded, id presence.UserID) *model.Friendship {
	if m == nil {
		return nil
	}
	i, ok := slices.BinarySearchFunc(m.Friends, id, func(row model.Friendship, id presence.UserID) int {
		return cmp.Compare(row.Friend, id)
	})
	if !ok {
		return nil
	}
	return &m.Friends[i]
}

func contains(sorted []presence.UserID, id presence.UserID) bool {
	_, found := slices.BinarySearch(sorted, id)
	return found
}

// changedMeanwhile notes that what a sync under way may have read of id is
// outdated: it leaves id as it is, and all is read once more.
func (t *turn) changedMeanwhile(id presence.UserID) {
	x := t.extra
	if x == nil {
		return
	}
	x.rows = nil
	if x.syncing != nil && x.syncing.sought == nil {
		x.syncing.changed = append(x.syncing.changed, id)
		x.syncing.again = true
	}
}

func (t *turn) syncFailed() {
	t.extra.syncing = nil
	t.extra.unread, t.extra.rows = true, nil
	t.retryLater()
}

// maxPartials bounds the pause after readings of the cache that found nobody: with
// a Retry of a second, 256.
const maxPartials = 8

// lookFurther looks for friends again after a while, if not all could be found.
func (t *turn) lookFurther(sync *syncing, partial bool) {
	x := t.extra
	if !partial {
		x.partials = 0
		return
	}
	x.unread, x.rows = true, sync.loaded
	if x.retryAt == 0 {
		x.retryAt = t.now + millis(t.cfg.Retry)<<x.partials
		x.partials = min(x.partials+1, maxPartials)
	}
	t.wakeBy(x.retryAt)
}

// retryLater asks the store again after a pause that doubles with each failure. One
// for the location cache may be under way, and be longer.
func (t *turn) retryLater() {
	x := t.more()
	if at := t.now + millis(t.cfg.Retry)<<min(x.failures, 5); x.retryAt == 0 || at < x.retryAt {
		x.retryAt = at
		x.failures++
	}
	t.wakeBy(x.retryAt)
}

func (t *turn) retryDue() presence.Millis { return t.extra.retryAt }

func (t *turn) retryStore() {
	x := t.extra
	if x == nil || x.retryAt == 0 || t.now < x.retryAt {
		return
	}
	x.retryAt = 0
	switch rows := x.rows; {
	case !x.unread:
	case rows == nil:
		x.unread = false
		t.sync()
	case x.syncing != nil: // a search for silent friends
		t.lookFurther(&syncing{loaded: rows}, true)
	default:
		x.unread, x.rows, x.syncing = false, nil, &syncing{loaded: rows, kept: true}
		t.enlist()
		t.locate(rows.Friends)
	}
	for i := range x.waiting {
		if x.waiting[i].failed {
			x.waiting[i].failed = false
			protocol.LoadFriend(t.out, x.waiting[i].id)
		}
	}
}

// onHello takes in a friend who has just come online. The row that the friend has read
// counts, unless we know of a change since: it may have been of this friendship, and
// then the store must say.
func (t *turn) onHello(m *protocol.Hello) {
	id := m.Told.From
	if m.AsOf < t.asOf || t.find(id) != nil || t.waitingFor(id) != nil || t.parted(m.Told) {
		t.onTold(m.Told)
		return
	}
	t.welcome(model.Friendship{Friend: id, Mine: m.Share, Rev: m.Rev}, true, m.Told, t.read)
}

// meet handles somebody who says something and is not in the table: a friend of whom
// we lost sight, or nobody. The store knows.
func (t *turn) meet(m *protocol.Told) {
	if t.parted(m) {
		protocol.Count(t.out, protocol.ToldLate, 1)
		return
	}
	if m.Kind == protocol.SignedOff {
		t.part(m)
		if w := t.waitingFor(m.From); w != nil && (w.told == nil || w.told.Version < m.Version) {
			w.told = m
		}
		return
	}
	w := t.await(m.From)
	if w == nil {
		return
	}
	if w.told == nil || w.told.Version < m.Version {
		w.told = m
	}
}

// await has the friendship with id read, and returns where to keep what comes
// meanwhile; nil if too many are being read.
func (t *turn) await(id presence.UserID) *waiting {
	if w := t.waitingFor(id); w != nil {
		return w
	}
	x := t.more()
	if len(x.waiting) >= MaxWaiting {
		protocol.Count(t.out, protocol.PendingFull, 1)
		return nil
	}
	x.waiting = append(x.waiting, waiting{id: id, read: t.read})
	protocol.LoadFriend(t.out, id)
	return &x.waiting[len(x.waiting)-1]
}

func (t *turn) waitingFor(id presence.UserID) *waiting {
	if t.extra == nil {
		return nil
	}
	for i := range t.extra.waiting {
		if t.extra.waiting[i].id == id {
			return &t.extra.waiting[i]
		}
	}
	return nil
}

// onFriendLoaded ends the wait for one friendship.
func (t *turn) onFriendLoaded(m *protocol.FriendLoaded) {
	id := m.Friendship.Friend
	w := t.waitingFor(id)
	if w == nil {
		return
	}
	if m.Err != nil {
		w.failed = true
		t.retryLater()
		return
	}
	t.extra.failures = 0
	t.learn(m.Friendship.Rev)
	done := *w
	t.extra.waiting = slices.DeleteFunc(t.extra.waiting, func(w waiting) bool { return w.id == id })
	row, friends := m.Friendship, m.Friends
	if c := done.change; c != nil && c.Friendship.Rev > row.Rev {
		row, friends = c.Friendship, c.Friends
	}
	if sh := done.share; sh != nil && sh.Rev > row.Rev {
		row.Mine, row.Rev = sh.Share, sh.Rev
	}
	t.welcome(row, friends, done.told, done.read)
	if done.doubted {
		if f := t.find(id); f != nil {
			t.greetAfterLoss(f)
		}
	}
	t.slim()
}

// welcome adds a friend whose friendship the store has confirmed, to us or to them. The row
// was read no earlier than the Rev since.
func (t *turn) welcome(row model.Friendship, friends bool, told *protocol.Told, since uint32) {
	if !friends {
		protocol.Count(t.out, protocol.ToldUnknown, 1)
		return
	}
	if t.marked(late) && t.ready && row.Rev > t.fullRev(t.read) { // a greeting can overtake the FriendChanged
		t.addNewcomer(&row)
	}
	if told != nil && told.Kind == protocol.SignedOff {
		return
	}
	if told == nil { // became a friend; it may not be online, so it gets no entry yet
		t.introduce(row)
		return
	}
	if x := t.extra; x != nil && x.syncing != nil {
		x.syncing.arrived = append(x.syncing.arrived, row.Friend)
	}
	if told.Kind == protocol.AtPosition && t.find(row.Friend) == nil { // most are dormant from the start
		f := newFriend(row.Friend)
		if t.setShare(&f, row.Mine, row.Rev); since == t.read {
			t.confirm(&f)
		}
		t.hear(&f, told)
		t.store(&f)
		return
	}
	f, added := t.add(row.Friend)
	if added || t.newer(row.Rev, f) {
		t.setShare(f, row.Mine, row.Rev)
	}
	if since == t.read {
		t.confirm(f)
	}
	t.hear(f, told)
	if added && told.Kind != protocol.AtPosition && !told.Answer {
		// It answered what we said before we had an entry to remember that in,
		// and both of us may have changed our minds since.
		t.owe(f, asked|asking)
	}
}

// introduce says where we are to a friend who may be online. If it is, it
// answers, and is added then.
func (t *turn) introduce(row model.Friendship) {
	if !t.ready {
		return // the sync under way, or the one after it, will
	}
	if t.cfg.Cached {
		t.sync() // it may be at any node
		return
	}
	stranger := newFriend(row.Friend)
	stranger.setMode(row.Mine.At(t.now))
	switch mode := t.modeTo(&stranger); {
	case mode == presence.None && t.hidesFrom(&stranger):
		t.send(&stranger, &protocol.Told{Kind: protocol.NotShared}, asking)
	case !t.located, mode == presence.None, mode == presence.Area && !t.areaShownTo(&stranger):
		t.send(&stranger, &protocol.Told{Kind: protocol.NoPosition}, asking)
	default:
		t.sendPosition(&stranger, mode, false, asking)
	}
}
