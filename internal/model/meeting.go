package model

import (
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Meeting is a user's opt-in to seeing strangers and being seen by them.
type Meeting struct {
	Until  presence.Millis
	Name   string // what strangers are to call the user; "" = nothing
	Card   string // a JSON object that is shown with the name; "" = none
	Pool   string // only users of the same pool see each other; "" = the public
	Linger bool   // the user stays listed while offline

	// Lookout is the cell from which the user last looked; zero = none.
	Lookout geo.Point
}

// MaxStrangerCard is the size limit of Meeting.Card, in bytes.
const MaxStrangerCard = 512

// MeetingChange begins, renews or ends a Meeting. A nil field keeps its value.
type MeetingChange struct {
	Until            presence.Millis // 0 = opt out
	Name, Card, Pool *string
	Linger           *bool
	EndMatches       bool // of an opt-out: the user also stops sharing with all matches
}

// On returns m after the change at now. It does not know the pool of an opt-in that has ended;
// the store sets Pool to keep that.
func (c *MeetingChange) On(m Meeting, now presence.Millis) Meeting {
	if m.Until <= now || c.Until == 0 {
		m = m.ended()
	}
	if c.Pool != nil && *c.Pool == "" { // an event's alias and card must not follow the user into the public
		m.Name, m.Card = "", ""
	}
	m.Until = c.Until
	assign(&m.Name, c.Name)
	if c.Until != 0 {
		assign(&m.Card, c.Card)
		assign(&m.Pool, c.Pool)
		assign(&m.Linger, c.Linger)
	}
	return m
}

// ended returns what outlasts an opt-in: the name, unless it was given to a pool.
func (m Meeting) ended() Meeting {
	if m.Pool != "" {
		m.Name = ""
	}
	return Meeting{Name: m.Name, Lookout: m.Lookout}
}

func assign[T any](v, to *T) {
	if to != nil {
		*v = *to
	}
}

// ValidPool reports whether s can name a pool: 1 to 64 characters on one line.
func ValidPool(s string) bool {
	return s != "" && utf8.ValidString(s) && utf8.RuneCountInString(s) <= presence.MaxIDLength && !strings.ContainsFunc(s, breaksLine)
}

// Pools are the pools that a token admits its user to, one per line.
type Pools string

// NewPools returns the valid ones among names.
func NewPools(names []string) Pools {
	return Pools(strings.Join(slices.DeleteFunc(slices.Clone(names), func(s string) bool { return !ValidPool(s) }), "\n"))
}

// Admit reports whether the user may be in pool. Everybody may be in the public one, "".
func (p Pools) Admit(pool string) bool {
	return pool == "" || slices.Contains(strings.Split(string(p), "\n"), pool)
}

// ErrPool refuses an opt-in to a pool that Pools do not admit.
var ErrPool = errors.New("the token does not list this pool")

// ListingLifetime is how long after its report a privacy cell is shown.
const ListingLifetime presence.Millis = 24 * 3_600_000

// Listing records the privacy cell in which a user is listed from a tick on.
type Listing struct {
	User   presence.UserID
	Since  presence.Millis // the start of that tick
	Cell   geo.Cell        // the geohash cell of At; 0 = the user is no longer listed
	At     geo.Point       // the centre of the privacy cell
	Heard  presence.Millis // the user's last report
	Hidden bool            // At is not to be stored; a stored cell that differs from it is deleted
}

// Looking records that a user has looked at a pool during the tick that starts at Tick.
type Looking struct {
	User presence.UserID
	Tick presence.Millis
	Pool string
}

// StrangerStatus says why a user who has opted in is not listed or has no current list. It
// describes only that user.
type StrangerStatus uint8

// The statuses.
const (
	StrangersOK          StrangerStatus = iota
	StrangersNoFix                      // the user has no position
	StrangersRough                      // the position is too inaccurate for a cell
	StrangersHidden                     // the user hides from everyone
	StrangersLimit                      // the user has looked from too many cells today
	StrangersLingering                  // the user has no position, and is still listed in the last cell
	StrangersUnavailable                // the list is incomplete; see Lookout.Cause
)

func (s StrangerStatus) String() string {
	return [...]string{"ok", "no_fix", "rough", "hidden", "limit", "lingering", "unavailable"}[s]
}
