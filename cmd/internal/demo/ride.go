package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"
	"time"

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

// Ride lets them ride until ctx ends, and says by which link one joins them.
func (t *Town) Ride(ctx context.Context, n Server, w io.Writer) error {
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
	url, err := t.openRide(ctx, riders[0])
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "Four cyclists share a room. Join them without an account:\n\n  %s\n\n", url)
	for _, rider := range riders[1:] {
		if _, err := rideDoes(ctx, rider, "join", nil); err != nil {
			return err
		}
	}
	tick := time.NewTicker(devInterval)
	defer tick.Stop()
	for angle := 0.0; ; angle += rideSpeed * devInterval.Seconds() / rideRadius {
		for i, rider := range riders {
			_, _ = rider.Fix(t.onRide(angle + float64(i)*rideApart)) // it is finite
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// openRide makes the room, with a place to meet, and returns the link to it.
func (t *Town) openRide(ctx context.Context, leader *kith.Client) (url string, err error) {
	var done kith.RoomAnswer
	for _, do := range []struct {
		op     string
		fields map[string]any
	}{
		{"create", map[string]any{"name": "Evening ride", "until": time.Now().Add(devTTL).UnixMilli()}},
		{"pin", map[string]any{"key": "meet", "name": "Meet here", "lat": t.city.Lat, "lng": t.city.Lng}},
		{"send", map[string]any{"text": "We'll circle the pin until everyone arrives."}},
		{"invite", nil},
	} {
		if done, err = rideDoes(ctx, leader, do.op, do.fields); err != nil {
			return "", err
		}
	}
	return done.URL, nil
}

// rideDoes carries out an operation, once there is a connection.
func rideDoes(ctx context.Context, rider *kith.Client, op string, fields map[string]any) (kith.RoomAnswer, error) {
	with := map[string]any{"room": rideRoom}
	for k, v := range fields {
		with[k] = v
	}
	for {
		done, err := rider.Room(ctx, op, with)
		if !errors.Is(err, kith.ErrNotConnected) {
			return done, err
		}
		select {
		case <-time.After(rideAgain):
		case <-ctx.Done():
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
