package presence

// Access is what the operator has decided about a user's credentials. The zero value allows all.
type Access struct {
	Suspended bool
	// NotBefore is the earliest iat that a token may have, in whole seconds; 0 = any, or none.
	NotBefore Millis
	// Lockouts counts suspensions and disconnects. A connection ends when the count exceeds
	// the one that was read at its login.
	Lockouts uint64
}
