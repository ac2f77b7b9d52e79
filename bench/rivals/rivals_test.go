package main

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/bench/internal/actorbench"
	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func TestRivalsEqualBruteForce(t *testing.T) {
	servers.Need(t, "erl", "redis-server")
	p, err := population.New(400, 20)
	require.NoError(t, err)
	for _, c := range contenders[2:] {
		t.Run(c.name, func(t *testing.T) {
			r, err := c.run(t.Context(), p, actorbench.Options{Progress: io.Discard})
			require.NoError(t, err)
			require.Equal(t, p.Users, r.Fixes)
			require.Equal(t, sampled(p), r.Views)
		})
	}
}

func TestCheckFrames_FindsOmittedWork(t *testing.T) {
	p, err := population.New(400, 40)
	require.NoError(t, err)
	user := 0
	for population.Speed(user) < 10 { // a driver loses friends from view
		user++
	}
	h := handler{sampled: true}
	for step := range 64 {
		for slot, friend := range p.Friends(user) {
			f := fix{User: int32(friend), At: p.At(friend, step)}
			h.onFriend(slot, &update{f.User, f.At, string(f.appendJSON(nil))})
		}
		before := h.frames
		h.onMove(p.At(user, step))
		if step == 0 || bytes.Contains(h.frames, []byte("away")) { // each check reads all frames so far
			require.Error(t, actorbench.CheckFrames(p, user, step, before, geo.Course), "the user's own fix is missing")
			require.NoError(t, actorbench.CheckFrames(p, user, step, h.frames, geo.Course))
			if step > 0 {
				require.ErrorContains(t, actorbench.CheckFrames(p, user, step, append(h.frames, `{"near":[{"user":"other"}]}`...), geo.Course), "not a friend")
				return
			}
		}
	}
	t.Fatal("no friend left the view")
}
