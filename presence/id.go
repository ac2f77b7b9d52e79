package presence

import (
	"errors"
	"strings"
)

// PublicID is how clients name a user: 1 to 128 characters of
// [A-Za-z0-9._~@|+:='-], so that the ids of identity providers can be taken as they
// are. What begins with "guest~" or "s~" names somebody else: a guest of a room, a
// stranger.
type PublicID string

// ErrPublicID says what a PublicID looks like.
var ErrPublicID = errors.New("a user id has 1 to 128 characters from A-Z a-z 0-9 . _ ~ @ | + : = ' - and does not begin with guest~ or s~")

// MaxPublicID bounds a PublicID, and MaxIDLength all other ids, in bytes.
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
	return p.Guest() || strings.HasPrefix(string(p), StrangerPrefix)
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

// RoomID names a room: 1 to 64 characters of [A-Za-z0-9._~@-].
type RoomID string

// ErrRoomID says what a RoomID looks like.
var ErrRoomID = errors.New("ids of rooms and peers have 1 to 64 characters of A-Z a-z 0-9 . _ ~ @ -")

// ParseRoomID returns s as a RoomID, or ErrRoomID.
func ParseRoomID(s string) (RoomID, error) {
	if len(s) == 0 || len(s) > MaxIDLength || !madeOf(s, "._~@-") {
		return "", ErrRoomID
	}
	return RoomID(s), nil
}

// FirstGuest is the least id of a guest: somebody without an account, who is in one
// room only. All users have lower ids.
const FirstGuest = MaxUserID + 1

// Guest reports whether id is a guest's.
func (id UserID) Guest() bool { return id >= FirstGuest }

// GuestPrefix begins the public id of a guest, and of no user.
const GuestPrefix = "guest~"

// Guest reports whether p is a guest's.
func (p PublicID) Guest() bool { return strings.HasPrefix(string(p), GuestPrefix) }

// StrangerPrefix begins the id under which a stranger is listed, and no PublicID.
const StrangerPrefix = "s~"
