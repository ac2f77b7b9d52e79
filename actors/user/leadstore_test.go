package user_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A traveller's two devices have the same fixes. After a crash they resend them, in any order
// with each other and with the reading of the stored record. The user must end at the last fix.
func TestU17_TwoDevicesEndAtTheirLastFixAfterACrash(t *testing.T) {
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 0))
		cfg, now := user.Default(), time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
		var trip []model.Fix
		for i := range 3 + r.IntN(3) { // the crash follows trip[2]
			ts := presence.Millis(now.UnixMilli())
			trip = append(trip, model.Fix{At: geo.Offset(point(t, 37.5, 127), 440*float64(i), 0), Seq: uint64(i + 1), TS: ts, Sent: ts})
			now = now.Add(30 * time.Second)
		}
		now = now.Add(-20 * time.Second)
		s := user.New(&cfg, 1, model.Session(now.UnixMicro()))
		var story []string
		step := func(what string, m actors.Message) *actors.Outbox {
			out := &actors.Outbox{}
			now, story = now.Add(10*time.Millisecond), append(story, what)
			s.Step(now, m, out)
			return out
		}
		if r.IntN(4) > 0 {
			step("resume", &protocol.Claimed{User: "bob", Resume: &protocol.Checkpoint{Heard: trip[2].TS, Fixes: trip[2:3]}})
		}

		record := &model.Lead{User: 1}
		var queues [3][]func()
		for i, device := range []model.DeviceID{"phone", "watch"} {
			conn, anchor := model.ConnID(i+1), &trip[r.IntN(3)]
			record.Devices = append(record.Devices, model.LeadDevice{
				ID: device, AnchorTS: anchor.TS, Anchor: anchor, Moved: true, Carried: true, LastTS: anchor.TS, Heard: anchor.TS,
			})
			queues[i] = append(queues[i], func() { step(string(device), &protocol.Attach{Conn: conn, Device: device}) })
			for n := min(2+r.IntN(2), len(trip)-1); n < len(trip); n++ {
				queues[i] = append(queues[i], func() {
					step(fmt.Sprint(device, n), &protocol.Report{Batch: &model.Batch{Conn: conn, Device: device, Fixes: trip[n : n+1]}})
				})
			}
			queues[i] = append(queues[i], func() { step(string(device)+" still", &protocol.Rest{Conn: conn, Device: device}) })
		}
		last := 2 + r.IntN(len(trip)-2) // history may be ahead of the actor, or behind it
		record.Devices[0].Last = &trip[last]
		queues[2] = []func(){func() { step(fmt.Sprint("record", last), &protocol.FriendsLoaded{Self: "bob", Lead: record}) }}
		for slices.ContainsFunc(queues[:], func(q []func()) bool { return len(q) > 0 }) {
			if q := &queues[r.IntN(3)]; len(*q) > 0 && (q != &queues[2] || r.IntN(3) == 0) {
				(*q)[0]()
				*q = (*q)[1:]
			}
		}

		now = now.Add(cfg.JumpHold) // a fix that history had before the actor can look like a jump
		step("tick", &actors.Tick{})
		var shown []model.Fix
		for _, e := range step("end", &protocol.HandOver{Ask: 1, Session: model.Session(now.UnixMicro())}).Effects {
			if c, ok := e.Value.(*protocol.Checkpoint); ok {
				shown = c.Fixes
			}
		}
		require.Len(t, shown, 1, "seed %d: %q", seed, story)
		require.Equal(t, trip[len(trip)-1].TS, shown[0].TS, "seed %d: %q", seed, story)
	}
}
