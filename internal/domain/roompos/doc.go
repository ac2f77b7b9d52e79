// Package roompos compares the positions of a room's members, for the actors of rooms and users
// and for the store.
package roompos
