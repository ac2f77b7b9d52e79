package model

import "github.com/kith-nearby/kith/presence"

// Access is what has been decided about a user's credentials. The zero value allows all.
type Access struct {
	Suspended bool
	// NotBefore is the earliest iat that a token may have, in whole seconds; 0 = any, or none.
	NotBefore presence.Millis
	// Lockouts counts suspensions and disconnects. A connection ends when the count exceeds
	// the one that was read at its login.
	Lockouts uint64
	// Spared is the SHA-256, in hexadecimal, of the key or token with which the user signed all others
	// out. NotBefore and that lockout do not apply to it. "" = none.
	Spared string `json:",omitempty" cbor:",omitempty"`
}
