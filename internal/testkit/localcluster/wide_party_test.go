//go:build faults

package localcluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

const partyRooms, partyRoomSize = 12, 3

// party is a group of people in one cell who are not friends. They connect through nginx, list
// each other as strangers, and write to each other in small rooms.
type party struct {
	*Cluster
	t      *testing.T
	guests []*partyGuest
	quiet  func() // ends the fixes and messages
}

type partyGuest struct {
	*member
	name, room string

	// member.mu guards these.
	fixes        int
	acknowledged []int // the counters of this guest's messages
	fewestListed int   // strangers
}

func startParty(t *testing.T, c *Cluster) *party {
	p := &party{Cluster: c, t: t}
	var connections sync.WaitGroup
	t.Cleanup(connections.Wait)
	var work []func(context.Context)
	for i := range partyRooms * partyRoomSize {
		g := p.newGuest(fmt.Sprint("guest", i), fmt.Sprint("table", i/partyRoomSize))
		connections.Go(func() { assert.NoError(t, g.Run(t.Context())) })
		require.Eventually(t, func() bool { return g.Stats().Connections > 0 }, patience, 5*time.Millisecond)

		op, fields := "join", map[string]any{"room": g.room}
		if i%partyRoomSize == 0 {
			op, fields["open"] = "create", true
			work = append(work, task.Every(time.Second, g.writer()))
		}
		_, err := g.Room(t.Context(), op, fields)
		require.NoError(t, err)
		require.NoError(t, g.MeetStrangers(t.Context(), 24*time.Hour, g.name))
		g.move(t.Context())
		work = append(work, task.Every(5*time.Second, g.move))
		p.guests = append(p.guests, g)
	}
	p.quiet = sync.OnceFunc(task.Start(t.Context(), work...))
	t.Cleanup(p.quiet)
	eventually(t, patience, p.complete)
	return p
}

func (p *party) newGuest(name, room string) *partyGuest {
	g := &partyGuest{member: &member{received: map[string][]int{}, moved: map[string]bool{}}, name: name, room: room}
	g.Client = kith.New(kith.Options{
		URL: p.SocketURL(), NoStills: true, OnRoom: g.onRoom,
		Token: func(context.Context) (string, error) { return p.Token(name) },
		OnStrangers: func(kith.Strangers) {
			listed := len(g.Strangers())
			g.mu.Lock()
			defer g.mu.Unlock()
			g.fewestListed = min(g.fewestListed, listed)
		},
	})
	return g
}

// move steps back and forth, so that the guest stays in the cell.
func (g *partyGuest) move(context.Context) {
	g.mu.Lock()
	g.fixes++
	lat := 52.003 + 0.0001*float64(g.fixes%2)
	g.mu.Unlock()
	_, _ = g.Fix(kith.Fix{Lat: lat, Lng: 13.003}) // checkHistory misses a fix that is refused
}

// writer returns a function that sends the next counter to the guest's room.
func (g *partyGuest) writer() func(context.Context) {
	counter := 0
	return func(ctx context.Context) {
		counter++
		if _, err := g.Room(ctx, "send", map[string]any{"room": g.room, "text": fmt.Sprint(counter)}); err == nil {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.acknowledged = append(g.acknowledged, counter)
		}
	}
}

// complete checks that each guest lists all others, and sees the members of the room move.
func (p *party) complete() error {
	var problems []string
	for _, g := range p.guests {
		if listed := len(g.Strangers()); listed != len(p.guests)-1 {
			problems = append(problems, fmt.Sprintf("%s lists %d strangers", g.name, listed))
		}
		recent := 0
		for _, peer := range g.Rooms()[g.room].Peers {
			if peer.Lat != nil && time.Since(time.UnixMilli(peer.TS)) < 15*time.Second {
				recent++
			}
		}
		if recent != partyRoomSize {
			problems = append(problems, fmt.Sprintf("%s sees %d members of the room move", g.name, recent))
		}
	}
	return summary(problems)
}

// forgetLosses starts the time that lossless judges.
func (p *party) forgetLosses() {
	for _, g := range p.guests {
		g.mu.Lock()
		g.acknowledged, g.fewestListed = nil, len(p.guests)-1
		g.mu.Unlock()
	}
}

// lossless checks that no list has lacked a stranger, and that the acknowledged messages have
// arrived once and in order. It ignores a room's newest message, which may be under way.
func (p *party) lossless() error {
	var problems []string
	for room := range slices.Chunk(p.guests, partyRoomSize) {
		room[0].mu.Lock()
		sent := slices.Clone(room[0].acknowledged)
		room[0].mu.Unlock()
		if len(sent) < 2 {
			return fmt.Errorf("%s has accepted %d messages", room[0].room, len(sent))
		}
		for _, g := range room {
			problems = append(problems, g.losses(sent[:len(sent)-1], len(p.guests)-1)...)
		}
	}
	return summary(problems)
}

func (g *partyGuest) losses(sent []int, strangers int) (problems []string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	received := g.received[g.room]
	for _, counter := range sent {
		if !slices.Contains(received, counter) {
			problems = append(problems, fmt.Sprintf("%s lacks message %d", g.name, counter))
		}
	}
	for i := 1; i < len(received); i++ {
		if received[i] <= received[i-1] {
			problems = append(problems, fmt.Sprintf("%s got message %d after %d", g.name, received[i], received[i-1]))
		}
	}
	if g.fewestListed < strangers {
		problems = append(problems, fmt.Sprintf("%s got a list of %d strangers", g.name, g.fewestListed))
	}
	return problems
}

// checkHistory ends the party. History must have each fix once.
func (p *party) checkHistory() {
	p.quiet()
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
	defer cancel()
	for _, g := range p.guests {
		require.NoError(p.t, g.Flush(ctx))
		assert.Equal(p.t, g.fixes, len(p.history(p.t, g.name)), "the stored fixes of %s", g.name)
	}
}
