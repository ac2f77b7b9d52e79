package model

import (
	"errors"
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/kith-nearby/kith/presence"
)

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
	if len(s) > presence.MaxIDLength {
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
	if name != "" && utf8.ValidString(name) && utf8.RuneCountInString(name) <= presence.MaxIDLength && !strings.ContainsFunc(name, unicode.IsControl) {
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

// PeerID names one participant of a room, with the characters of a RoomID. GuestID is the person
// behind a participant within that room: a user's PublicID, or the id of a guest who is no user.
type (
	PeerID  string
	GuestID string
)

// ErrGuestID says what a GuestID looks like.
var ErrGuestID = errors.New("a peer id has 1 to 128 characters of A-Z a-z 0-9 . _ ~ @ | + : = ' -")

// ParseGuestID returns s as a GuestID, or ErrGuestID.
func ParseGuestID(s string) (GuestID, error) {
	if _, err := presence.ParseExistingID(s); err != nil {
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
