package kith_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

func TestOffersAndASeenSOS(t *testing.T) {
	node := realNode("parent", "child")
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	events := make(chan string, 100)
	await := func(want string) {
		for got := ""; got != want; {
			select {
			case got = <-events:
			case <-ctx.Done():
				t.Fatal("no event: ", want)
			}
		}
	}
	parent := kith.New(kith.Options{URL: node.url, Token: node.token("parent")})
	child := kith.New(kith.Options{
		URL: node.url, Token: node.token("child"), OnConnected: func(kith.Connected) { events <- "connected" },
		OnOffers: func() { events <- "offers" }, OnSOSSeen: func(friends []string) { events <- friends[0] },
	})
	running.Go(func() { _ = child.Run(ctx) })
	await("connected")
	require.NoError(t, child.TakeLead(ctx))

	school := kith.Place{ID: "school", Name: "School", Lat: 52.5, Lng: 13.4, RadiusM: 150}
	require.NoError(t, parent.PutPlace(ctx, school))
	offer := func() string {
		require.NoError(t, parent.OfferPlace(ctx, "school", "child"))
		await("offers")
		_, offers, err := child.Places(ctx)
		require.NoError(t, err)
		require.Equal(t, "parent", offers[0].From)
		return offers[0].ID
	}
	require.NoError(t, child.DeclineOffer(ctx, offer()))
	withdrawn := offer()
	require.NoError(t, parent.WithdrawOffer(ctx, "school", "child"))
	_, err := child.AcceptOffer(ctx, withdrawn)
	var refusal *kith.ServerError
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, "not_found", refusal.Code)
	school.ID = offer()
	accepted, err := child.AcceptOffer(ctx, school.ID)
	require.NoError(t, err)
	require.Equal(t, school, accepted)

	friends, reachable, err := child.SendSOS(ctx)
	require.NoError(t, err)
	require.Equal(t, []int{1, 0}, []int{friends, reachable})
	require.NoError(t, parent.MarkSOSSeen(ctx, "child"))
	await("parent")
	_, err = child.SetSOS(ctx, false)
	require.NoError(t, err)
}
