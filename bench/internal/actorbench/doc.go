// Package actorbench runs a population through Kith's actors, without sockets, and through
// the floor that they are compared with.
package actorbench
