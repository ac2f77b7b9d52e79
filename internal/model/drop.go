package model

import "github.com/kith-nearby/kith/presence"

// Drop summarizes the points of one device that were refused although their request succeeded.
type Drop struct {
	Device  DeviceID
	Count   int64
	At      presence.Millis // of the last refusal
	Code    string          // its error code
	Message string          // its reason, which never contains a position
}
