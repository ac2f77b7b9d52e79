package user

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// extra holds what a user needs seldom, or for moments only, so that the others
// pay one pointer for it.
type extra struct {
	settleBy presence.Millis    // when the first view goes out at the latest; 0 = not settling
	resumed  *actors.Checkpoint // while settling; nil = the session is new
	syncing  *syncing
	waiting  []waiting // friendships to be read from the store
	retryAt  presence.Millis
	failures uint8 // of the store, in a row
	partials uint8 // of readings of the location cache, in a row
	unread   bool  // all friendships must be read at retryAt
	unfound  bool  // the last lookup may have missed friends who are online
	// rows are the friendships for which the location cache gave a partial answer. They
	// spare the read at retryAt; nil = they have changed.
	rows *actors.FriendsLoaded
	held *held
	// stale are the friends who were stored as near, but not in the view, at the last review.
	stale []presence.UserID

	unanswered []greeting      // in order of id
	greetAt    presence.Millis // when to greet them again; 0 = never
	repeats    uint8           // of greetings, in a row
	expected   bool            // the user was claimed for a connection that has not attached yet

	// firstFeed is the newest live fix while the settings are being loaded.
	firstFeed *presence.FeedPosition
	// beforeJump is the last confirmed position while the current one is not; else zero.
	beforeJump  geo.Point
	radiusUntil presence.Millis // when the radius of a closed connection ends; 0 = never
	// announceAt is when to read the user's public id, if it is not known by then.
	announceAt presence.Millis
	name       presence.PublicID // of a user without a position, which would hold it

	ends     []shareEnd
	partings []parting
	rooms    []inRoom        // at most presence.MaxRooms, as the store sees to
	resumeAt presence.Millis // when to ask the store for them again; 0 = not needed
	meeting  *meeting        // nil = the user does not meet strangers

	far         *farView     // nil = no client watches far friends
	subscribers *subscribers // nil = no friend watches the user
	alerts      *alerts      // nil = there is nothing to watch
	listReads   int          // ReadWatchlist calls under way
}

// syncing is one reading of all friendships under way, or one search for silent friends.
type syncing struct {
	sought  []presence.UserID     // the silent friends; nil = all friendships are read
	doubted bool                  // the location cache has lost entries meanwhile
	kept    bool                  // loaded is from an earlier attempt; the friends found then were greeted
	loaded  *actors.FriendsLoaded // nil until the store has answered
	changed []presence.UserID     // whose friendship changed meanwhile: what was read is outdated
	arrived []presence.UserID     // friends who came online meanwhile; the directory may not know them
	again   bool                  // a Resync came meanwhile
	met     bool                  // the user has decided meanwhile whether to meet strangers
}

// waiting is one friendship being read, because its other end introduced itself
// or became a friend.
type waiting struct {
	id     presence.UserID
	told   *actors.Told // the newest it said; nil = it said nothing, introduce ourselves
	change *actors.FriendChanged
	share  *actors.ShareChanged
	read   uint32 // State.read when the store was asked
	failed bool   // the store could not say; asked again at retryAt
}

// parting is a friend who has signed off: what it said before may still be under
// way, and must not bring it back.
type parting struct {
	id      presence.UserID
	version presence.Version
	until   presence.Millis
}

// held is a fix too far away to be believed at once.
type held struct {
	fix   presence.Fix
	born  presence.Micros
	until presence.Millis
}

// shareEnd is a share with an end, with one friend (or 0, everyone).
type shareEnd struct {
	friend presence.UserID
	share  presence.Share
}

func (s *State) more() *extra {
	if s.extra == nil {
		s.extra = new(extra)
	}
	return s.extra
}

// public is the user's public id, "" while it is not known.
func (s *State) public() presence.PublicID {
	switch {
	case s.position != nil:
		return s.position.User
	case s.extra != nil:
		return s.extra.name
	}
	return ""
}

// slim gives the memory of extra back when nothing is in it.
func (s *State) slim() {
	x := s.extra
	if x != nil && x.settleBy == 0 && x.syncing == nil && len(x.waiting) == 0 && x.retryAt == 0 && len(x.unanswered) == 0 && len(x.stale) == 0 && !x.expected && x.announceAt == 0 && (x.name == "" || s.position != nil) && x.held == nil && !s.unconfirmed() && x.radiusUntil == 0 && len(x.ends) == 0 && len(x.partings) == 0 && len(x.rooms) == 0 && x.resumeAt == 0 && x.meeting == nil && x.far == nil && x.subscribers == nil && x.listReads == 0 && (x.alerts == nil || x.alerts.Empty()) {
		s.extra = nil
	}
}
