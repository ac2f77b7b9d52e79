package presence

import (
	"errors"
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// PublicID is how clients name a user: 1 to 128 characters of
// [A-Za-z0-9._~@|+:='-], so that the ids of identity providers can be taken as they
// are. What begins with "guest~" or "s~" names somebody else: a guest of a room, a
// stranger.
type PublicID string

// ErrPublicID says what a PublicID looks like.
var ErrPublicID = errors.New("a user id has 1 to 128 characters from A-Z a-z 0-9 . _ ~ @ | + : = ' - and does not begin with guest~ or s~")

// MaxPublicID bounds a PublicID and a GuestID, MaxIDLength all other ids, in bytes.
const (
	MaxPublicID = 128
	MaxIDLength = 64
)

// ParsePublicID returns s as a PublicID, or ErrPublicID.
func ParsePublicID(s string) (PublicID, error) {
	if PublicID(s).Reserved() {
		return "", ErrPublicID
	}
	return ParseExistingID(s)
}

// ParseExistingID is ParsePublicID for an id that refers to a stored user. It also
// accepts the reserved prefixes, because older releases created such users.
func ParseExistingID(s string) (PublicID, error) {
	if !personID(s) {
		return "", ErrPublicID
	}
	return PublicID(s), nil
}

// Reserved reports whether p has the prefix of a guest or a stranger, which no new
// user may have.
func (p PublicID) Reserved() bool {
	return p.Guest() || strings.HasPrefix(string(p), strangerPrefix)
}

// personID reports whether s can name somebody: a user, a guest or a stranger.
func personID(s string) bool {
	return len(s) > 0 && len(s) <= MaxPublicID && madeOf(s, "._~@|+:='-")
}

// madeOf reports whether s has only letters, digits and these others.
func madeOf(s, others string) bool {
	for i := range len(s) {
		c := s[i]
		alphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if !alphanumeric && strings.IndexByte(others, c) < 0 {
			return false
		}
	}
	return true
}

// UserID is a user's inner id, given once by the store and never used again
// after the user is erased. 0 is nobody.
type UserID uint64

// MaxUserID is the largest UserID that a store may give: a million million. Actors
// need more memory for friends whose ids exceed 32 bits.
const MaxUserID UserID = 1<<40 - 1

// DeviceID names one device of a user: 1 to 64 characters without control characters.
type DeviceID string

// DefaultDevice is the device of a client that names none.
const DefaultDevice DeviceID = "default"

// ErrDeviceID says what a DeviceID looks like.
var ErrDeviceID = errors.New("a device id has 1 to 64 printable ASCII characters")

// ParseDeviceID returns s as a DeviceID, DefaultDevice for "", or ErrDeviceID.
func ParseDeviceID(s string) (DeviceID, error) {
	if s == "" {
		return DefaultDevice, nil
	}
	if len(s) > MaxIDLength {
		return "", ErrDeviceID
	}
	for i := range len(s) {
		if s[i] < 0x20 || s[i] > 0x7e {
			return "", ErrDeviceID
		}
	}
	return DeviceID(s), nil
}

// DeviceCalled returns the id of a device that calls itself name: the name itself, or a
// hash of it if it is too long, is not UTF-8 or has control characters.
func DeviceCalled(name string) DeviceID {
	if name != "" && utf8.ValidString(name) && utf8.RuneCountInString(name) <= MaxIDLength && !strings.ContainsFunc(name, unicode.IsControl) {
		return DeviceID(name)
	}
	device, err := ParseDeviceID(name)
	if err != nil {
		h := fnv.New64a()
		_, _ = h.Write([]byte(name))
		device = DeviceID(fmt.Sprintf("phone-%016x", h.Sum64()))
	}
	return device
}

// RoomID names a room, PeerID one participant of a room, each with 1 to 64
// characters of [A-Za-z0-9._~@-]. GuestID is the person behind a participant within
// that room: a user's PublicID, or the id of a guest who is no user.
type (
	RoomID  string
	PeerID  string
	GuestID string
)

// Errors that say what the ids of a room look like.
var (
	ErrRoomID  = errors.New("ids of rooms and peers have 1 to 64 characters of A-Z a-z 0-9 . _ ~ @ -")
	ErrGuestID = errors.New("a peer id has 1 to 128 characters of A-Z a-z 0-9 . _ ~ @ | + : = ' -")
)

// ParseRoomID returns s as a RoomID, or ErrRoomID.
func ParseRoomID(s string) (RoomID, error) { return parseRoomish[RoomID](s) }

func parseRoomish[T ~string](s string) (T, error) {
	if len(s) == 0 || len(s) > MaxIDLength || !madeOf(s, "._~@-") {
		return "", ErrRoomID
	}
	return T(s), nil
}

// ParseGuestID returns s as a GuestID, or ErrGuestID.
func ParseGuestID(s string) (GuestID, error) {
	if !personID(s) {
		return "", ErrGuestID
	}
	return GuestID(s), nil
}

// ConnID names one client connection of this node, or (FirstWaiter and above) a
// request over HTTP that waits for what it reported. It is never used twice in a
// process. 0 is no connection.
type ConnID uint64

// FirstWaiter is the least ConnID of a request over HTTP.
const FirstWaiter ConnID = 1 << 63

// Session numbers the presences of a user: a later one is larger, also after a
// restart. It is the unix time in microseconds at which the session began,
// raised where needed to exceed the last, so it fits a JSON number.
type Session uint64

// MostAhead is how far in the future a session may have begun, since its number
// comes from some node's clock.
const MostAhead = 24 * time.Hour

// Believable reports whether a session can have begun. One from further ahead than
// MostAhead would keep its user out until the clocks have caught up.
func (s Session) Believable(now time.Time) bool {
	return uint64(s) <= uint64(max(now.Add(MostAhead).UnixMicro(), 0))
}

// Version orders all that is said about one user. It starts at the session's
// number and counts up by one with each thing said; a session would have to
// say more than a million things a second for years to reach the next one.
type Version uint64

// Instance is one run of a node: name and epoch.
type Instance struct {
	Name  string
	Epoch uint64
}

// String gives "name#epoch".
func (i Instance) String() string { return i.Name + "#" + strconv.FormatUint(i.Epoch, 10) }

// Node is an instance by the number that this process gives it, small enough to be
// kept once for each friend: 0 is this process itself. It means nothing to others.
type Node uint8

// Nodes is a set of them.
type Nodes [4]uint64

// Add puts n in.
func (s *Nodes) Add(n Node) { s[n/64] |= 1 << (n % 64) }

// Has reports whether n is in.
func (s *Nodes) Has(n Node) bool { return s[n/64]&(1<<(n%64)) != 0 }

// ErrInstance says what an instance looks like.
var ErrInstance = errors.New("an instance is name#epoch, such as n1#17")

// ParseInstance returns the instance that String gives s for, or ErrInstance.
func ParseInstance(s string) (Instance, error) {
	name, epoch, ok := strings.Cut(s, "#")
	n, err := strconv.ParseUint(epoch, 10, 64)
	if !ok || name == "" || err != nil || n == 0 || epoch[0] == '0' {
		return Instance{}, ErrInstance
	}
	return Instance{Name: name, Epoch: n}, nil
}
