package main

import (
	"fmt"
	"strconv"
)

// size determines every dimension of a world. 5,000 is the largest that Kith's limits allow.
// Friends, places and the room stay just below their limits, so that a row can add one.
type size int

func (n size) users() int     { return int(n) * 4 }
func (n size) friends() int   { return int(n) * 99 / 100 }   // of each hub
func (n size) crowd() int     { return int(n) * 196 / 1000 } // the friends who are online, and fill the room
func (n size) history() int   { return int(n) * 2 }          // fixes of each hub; other users have one
func (n size) places() int    { return max(1, int(n)/125) }  // of each hub
func (n size) greetings() int { return int(n) / 10 }         // to each hub
func (n size) strangers() int { return int(n) / 2 }          // in the hubs' cell and pool
func (n size) reports() int   { return int(n) / 10 }
func (n size) rooms() int     { return int(n) / 5 }
func (n size) actors() int    { return int(n) * 2 } // of each kind

func (n size) String() string {
	return fmt.Sprintf("%d users, %d friends (%d online, and in a room), %d fixes, %d places, %d greetings, %d strangers, %d reports, %d rooms, %d actors of a kind",
		n.users(), n.friends(), n.crowd(), n.history(), n.places(), n.greetings(), n.strangers(), n.reports(), n.rooms(), n.actors())
}

// The users of a world. The first residents are the friends of every hub, and the next are strangers.
func resident(i int) string          { return "u" + strconv.Itoa(i) }
func (n size) stranger(i int) string { return resident(int(n) + i) }

// A greeter is not listed, so that a hub never greets one.
func (n size) greeter(i int) string { return n.stranger(n.strangers() + i) }

// A hub is a user who has much of everything, and makes a row's calls.
func hub(i int) string { return "hub" + strconv.Itoa(i) }

// An extra has one friend, and takes part in one call.
func extra(i int) string { return "extra" + strconv.Itoa(i) }

// The bystanders 2i and 2i+1 are friends.
func bystander(i int) string { return "bystander" + strconv.Itoa(i) }

const (
	sharedHubs = 6 // rows take turns with them, to stay within the rate limits of a user
	extras     = 600
	couples    = 120 // of bystanders; many, because the starts of an SOS are limited

	homeLat, homeLng = 47.1405, 9.5215
	pool             = "fair"
)
