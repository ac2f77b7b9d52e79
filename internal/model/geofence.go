package model

import (
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Limits of a user's geofences.
const (
	MaxGeofences      = 50
	MaxOffers         = 200  // that are listed at a time
	MinGeofenceRadius = 50   // metres
	MaxGeofenceRadius = 5000 // metres
)

// PlaceID names a geofence among those of its owner.
type PlaceID string

// ErrPlaceID describes a valid PlaceID.
var ErrPlaceID = errors.New("a place id must be 1 to 64 characters of A-Z, a-z, 0-9 and ._~@-")

// ParsePlaceID returns s as an id, or ErrPlaceID.
func ParsePlaceID(s string) (PlaceID, error) {
	id, err := presence.ParseRoomID(s)
	if err != nil {
		return "", ErrPlaceID
	}
	return PlaceID(id), nil
}

// Geofence is what the API calls a place: a named circle at which its owner arrives.
type Geofence struct {
	ID     PlaceID
	Name   string
	At     geo.Point
	Radius float32 // metres
}

// Format prints g without its position and name, whatever the verb.
func (g Geofence) Format(s fmt.State, _ rune) { _, _ = fmt.Fprint(s, "geofence") }

// OwnPlace is a geofence as its owner sees it.
type OwnPlace struct {
	Geofence
	Since presence.Millis // when the owner arrived; 0 = the owner is not there
}

// PlaceOffer is a friend's geofence that the user may copy. Its ID is that of the offer.
type PlaceOffer struct {
	Geofence
	From presence.PublicID
}
