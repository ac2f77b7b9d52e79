package model

import (
	"errors"
	"strings"

	"github.com/kith-nearby/kith/presence"
)

// Prefixes of the secrets that a node issues and stores hashed.
const (
	AppKeyPrefix     = "kd_" // may report fixes and read the user's view
	BrowserKeyPrefix = "kb_" // may do everything that a user token may
	SignInPrefix     = "ki_" // an invite, exchanged once for a browser key
)

// MaxDeviceKeys bounds a user's app and browser keys together.
const MaxDeviceKeys = 50

// IsDeviceKey reports whether a credential has the prefix of an app or browser key.
func IsDeviceKey(s string) bool {
	return strings.HasPrefix(s, AppKeyPrefix) || strings.HasPrefix(s, BrowserKeyPrefix)
}

// DeviceKey describes a key without its secret.
type DeviceKey struct {
	User     presence.UserID
	Public   presence.PublicID
	Device   DeviceID // unique among the user's keys
	Browser  bool
	Created  presence.Millis
	LastSeen presence.Millis // 0 = never used
	Access   Access          // of the user
	Pools    Pools           `json:",omitempty"` // that a browser may join
}

// SignIn describes an unused invite without its secret.
type SignIn struct {
	User    presence.PublicID
	Name    string
	Expires presence.Millis
}

// ParseKeyName checks the device name of a key. The name must survive as one segment of
// a URL path, or the key could not be revoked.
func ParseKeyName(s string) (DeviceID, error) {
	s = strings.TrimSpace(s)
	if DeviceCalled(s) != DeviceID(s) || strings.Contains(s, "/") || strings.Trim(s, ".") == "" {
		return "", errors.New("a device name must have 1 to 64 characters, without slashes or control characters, and must not consist only of dots")
	}
	return DeviceID(s), nil
}
