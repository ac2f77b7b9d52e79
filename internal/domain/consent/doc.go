// Package consent marks the commands about a room that their user did not ask for: a room that a
// scoped API key creates, and a join that an SDK sends by itself. Neither shows the user's position.
package consent
