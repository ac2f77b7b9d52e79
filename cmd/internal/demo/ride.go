package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// rideNames are people who ride together in a room. They are nobody's friends.
var rideNames = []string{"Mia", "Noah", "Lena", "Luis"}

const (
	rideRoom   = "ride"
	rideRadius = 500.0 // metres, of the round that they ride
	rideSpeed  = 5.0   // m/s
	rideApart  = 0.25  // radians between two of them
	rideAgain  = 100 * time.Millisecond
)

// Ride lets them ride in Alice's room until ctx ends. If the program has kinds of room actor, they
// share one room for each instead, named after the kind, and Ride prints its link.
func (t *Town) Ride(ctx context.Context, n Server, kinds []node.Kind, w io.Writer) error {
	var all sync.WaitGroup
	defer all.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	riders := make([]*kith.Client, len(rideNames))
	for i, name := range rideNames {
		riders[i] = kith.New(kith.Options{
			URL: n.SocketURL(),
			Token: func(context.Context) (string, error) {
				return t.auth.Issue(presence.PublicID(name), devTTL, time.Now())
			},
		})
		all.Go(func() { _ = riders[i].Run(ctx) })
	}
	for _, kind := range roomKinds(kinds) {
		url, err := t.openRide(ctx, n, kind, riders)
		if err != nil {
			return err
		}
		if kind != "" {
			fmt.Fprintf(w, "Four cyclists share the room %q, which runs the actor of that name. Join them without an account:\n\n  %s\n\n", kind, url)
		}
	}
	tick := time.NewTicker(devInterval)
	defer tick.Stop()
	for angle := 0.0; ; angle += rideSpeed * devInterval.Seconds() / rideRadius {
		for i, rider := range riders {
			_, _ = rider.Fix(t.onRide(angle - float64(i)*rideApart)) // it is finite
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// roomKinds returns the kind of each room of the demo; "" is a room without an actor.
func roomKinds(kinds []node.Kind) (names []string) {
	for _, k := range kinds {
		if k.Scope == node.Room && len(names) < model.MaxRooms {
			names = append(names, k.Spec.Name)
		}
	}
	if names == nil {
		return []string{""}
	}
	return names
}

// openRide makes a room, with a place to meet, lets the riders join, and returns the link to it.
func (t *Town) openRide(ctx context.Context, n Server, kind string, riders []*kith.Client) (url string, err error) {
	room, owner := kind, presence.PublicID(rideNames[0])
	if kind == "" {
		room, owner = rideRoom, presence.PublicID(devNames[0])
	}
	// The room is open, so that the riders and the clients of the examples can join it by its id.
	settings := node.RoomSettings{Owner: owner, Name: new("Evening ride"), Open: new(true), Until: time.Now().Add(devTTL), Kind: kind, Keep: kind != ""}
	if _, err := n.PutRoom(ctx, presence.RoomID(room), settings); err != nil {
		return "", err
	}
	for _, rider := range riders {
		if _, err := rideDoes(ctx, rider, room, "join", nil); err != nil {
			return "", err
		}
	}
	var done kith.RoomAnswer
	for _, do := range []struct {
		op     string
		fields map[string]any
	}{
		{"pin", map[string]any{"key": "meet", "name": "Meet here", "lat": t.city.Lat, "lng": t.city.Lng}},
		{"send", map[string]any{"text": "We'll circle the pin until everyone arrives."}},
		{"invite", nil},
	} {
		if done, err = rideDoes(ctx, riders[0], room, do.op, do.fields); err != nil {
			return "", err
		}
	}
	return done.URL, nil
}

// rideDoes carries out an operation, once there is a connection.
func rideDoes(ctx context.Context, rider *kith.Client, room, op string, fields map[string]any) (kith.RoomAnswer, error) {
	with := map[string]any{"room": room}
	maps.Copy(with, fields)
	for {
		done, err := rider.Room(ctx, op, with)
		if !errors.Is(err, kith.ErrNotConnected) {
			return done, err
		}
		if !task.Pause(ctx, rideAgain) {
			return done, ctx.Err()
		}
	}
}

// onRide is a place on the round.
func (t *Town) onRide(angle float64) kith.Fix {
	const degree = 111_195.0 // metres, of latitude
	speed, heading := rideSpeed, math.Mod(angle*180/math.Pi+90, 360)
	return kith.Fix{
		Lat:   t.city.Lat + rideRadius*math.Cos(angle)/degree,
		Lng:   t.city.Lng + rideRadius*math.Sin(angle)/degree/math.Cos(t.city.Lat*math.Pi/180),
		Speed: &speed, Heading: &heading,
	}
}
