package main

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

const (
	farMetres, nearMetres = 300, 200 // a rider falls behind, and catches up
	votesToKick           = 2
)

// convoy is the actor of one room, whose owner leads the group.
type convoy struct {
	state
	members map[presence.PublicID]presence.Role
	leader  *geo.Point // nil = unknown
}

func newConvoy(uint64, time.Time) actors.Core {
	return &convoy{members: map[presence.PublicID]presence.Role{}}
}

func (c *convoy) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.RoomBegan:
		c.state = load(m.State)
		for _, member := range m.Members {
			c.members[member.User] = member.Role
		}
		c.forget(c.isGone)
	case *actors.RoomEvent:
		c.onEvent(m, out)
	}
}

func (c *convoy) isGone(user presence.PublicID) bool {
	_, member := c.members[user]
	return !member
}

func (c *convoy) onEvent(e *actors.RoomEvent, out *actors.Outbox) {
	leads := c.members[e.User] == presence.OwnerRole
	switch {
	case e.Type == actors.PeerJoined:
		c.members[e.User] = e.Role
	case e.Type == actors.PeerErased, e.Type == actors.PeerLeft && e.Why != presence.WhyOffline:
		c.remove(e.User, out)
	case e.Type == actors.PeerSignalled:
		c.onVote(e.User, e.Data, out)
	case e.Type == actors.PeerHidden, e.Type == actors.PeerMoved && e.Position.Precision != presence.Exact:
		if leads {
			c.leader = nil
		}
	case e.Type == actors.PeerMoved && leads:
		c.leader = &e.Position.At
	case e.Type == actors.PeerMoved && c.leader != nil:
		c.onDistance(e.User, geo.Distance(*c.leader, e.Position.At), out)
	}
}

func (c *convoy) onDistance(rider presence.PublicID, metres float64, out *actors.Outbox) {
	switch {
	case metres > farMetres && !c.Behind[rider]:
		c.Behind[rider] = true
		announce(rider, fmt.Sprintf("is more than %d m from the leader.", farMetres), out)
		c.save(out)
	case metres < nearMetres && c.Behind[rider]:
		delete(c.Behind, rider)
		c.save(out)
	}
}

// onVote counts a private message, {"kick": USER}. Only the voter learns the count, once it is saved.
func (c *convoy) onVote(voter presence.PublicID, data []byte, out *actors.Outbox) {
	answer := func(text string) { out.Call(actors.RoomSend{To: voter, Data: encode(text)}) }
	var vote struct{ Kick presence.PublicID }
	switch err := json.Unmarshal(data, &vote); {
	case c.members[voter] == presence.GuestRole: // one person can be any number of guests
		answer("Guests cannot vote.")
		return
	case err != nil || c.isGone(vote.Kick) || c.members[vote.Kick] == presence.OwnerRole:
		answer(`Send {"kick": USER} with a member other than the leader.`)
		return
	}
	c.Votes[voter] = vote.Kick
	count := 0
	for _, candidate := range c.Votes {
		if candidate == vote.Kick {
			count++
		}
	}
	if count < votesToKick {
		c.save(out)
	} else {
		out.Call(actors.RoomKick{User: vote.Kick})
		announce(vote.Kick, "was voted out.", out)
		c.remove(vote.Kick, out)
	}
	answer(fmt.Sprintf("%d of %d votes.", count, votesToKick))
}

func (c *convoy) remove(user presence.PublicID, out *actors.Outbox) {
	delete(c.members, user)
	c.forget(c.isGone)
	c.save(out)
}

// announce tells everybody about a user. The room deletes the message if that user is erased.
func announce(user presence.PublicID, what string, out *actors.Outbox) {
	out.Call(actors.RoomSendAbout{RoomSend: actors.RoomSend{Text: string(user) + " " + what}, Users: []presence.PublicID{user}})
}
