package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// retried is the time within which a node stores a refused restriction once the store works.
const retried = 10 * time.Second

// loseRetries has the effect of the death of the nodes that got a refused restriction: only its hold remains.
func (tw *town) loseRetries() {
	for _, n := range tw.nodes() {
		n.Holds.DropRetries()
	}
}

// attemptUntilStored is attempt for a restriction that the node stores by itself. What the rest of
// the day relies on is then put back.
func (d *annsDay) attemptUntilStored(choice msg, overHTTP bool, device *annsDevice) {
	_, held := d.refuse(choice, overHTTP, device, func() {})
	if !held {
		return
	}
	d.tw.wait(retried)
	d.note("the node has stored it")
	d.replaceRefused(choice)
	other, _ := choice["user"].(string)
	switch {
	case choice["type"] == "share":
		d.shares[other] = grant{set: true, first: map[any]precision{"none": noPosition, "area": theCell}[choice["mode"]]}
	case choice["op"] == "block":
		d.blocks[[2]string{"ann", other}], d.blocked[other], d.reverse[other] = true, true, false
	case choice["op"] == "position":
		d.off[choice["room"].(string)] = true
	case choice["op"] == "remove":
		d.tw.befriend("ann", other)
	case choice["op"] == "leave":
		d.choose("ann", msg{"type": "room", "op": "join", "room": choice["room"]})
		d.off[choice["room"].(string)] = false
	case choice["type"] == "strangers":
		d.choose("ann", msg{"type": "strangers", "on": true, "for_s": 86_400})
	}
}

// Ann's app sends the restriction once, and the store is full for longer than one hold lasts.
func TestRetried_ARefusedRestrictionIsStoredWithoutItsClient(t *testing.T) {
	for i, choice := range []msg{
		{"type": "share", "mode": "none"},
		{"type": "share", "mode": "none", "user": "bob", "key": "app#1"},
		{"type": "friend", "op": "block", "user": "bob"},
		{"type": "friend", "op": "remove", "user": "bob"},
	} {
		t.Run(fmt.Sprint(choice), func(t *testing.T) {
			nodes := 1
			if i == 0 {
				nodes = 3
			}
			onNodes(t, nodes, func(t *testing.T, tw *town) {
				tw.start().befriend("ann", "bob")
				tw.befriend("ann", "cyd")
				ann, bob, cyd := tw.user("ann"), tw.user("bob").at(0), tw.user("cyd").at(0)
				ann.at(50)
				bob.sees("ann", 50)

				free := tw.refuseChoices()
				tw.as("ann", 0).expect(http.StatusServiceUnavailable, "POST /v1/me/choices", msg{"choice": choice})
				tw.wait(11 * time.Minute)
				bob.at(0)
				ann.at(100)
				tw.wait(5 * time.Second)
				require.False(t, bob.saw("ann", 100), "she is shown while the store is full")

				free()
				tw.wait(retried)
				if choice["user"] != nil {
					cyd.at(0)
					ann.at(150)
					cyd.sees("ann", 150)
				}
				tw.wait(11 * time.Minute)
				bob.at(0)
				ann.at(200)
				tw.wait(5 * time.Second)
				require.False(t, bob.saw("ann", 150) || bob.saw("ann", 200), "the restriction is lost")
			})
		})
	}
}

// The node that has the hide does not hear of the later share, so only the store can order them.
func TestRetried_AHideDoesNotUndoALaterShare(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		tw.phoneAt(2)
		free := tw.refuseChoices()
		tw.as("ann", 2).expect(http.StatusServiceUnavailable, "POST /v1/me/choices", msg{"choice": msg{"type": "share", "mode": "none"}})
		tw.cluster.Isolate(2)
		tw.wait(31 * time.Second)
		laptop := tw.as("ann", 0).connect("laptop")
		free()
		require.Equal(t, "ok", laptop.request(msg{"type": "share", "mode": "exact"})["type"])
		tw.wait(retried)
		tw.heal()
		tw.wait(2 * time.Minute)

		bob := tw.user("bob").at(0)
		tw.user("ann").at(100)
		bob.sees("ann", 100)
	})
}

func TestRetried_ALinkEnds(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		ann := tw.as("ann", 0)
		link := ann.createLink(nil)
		free := tw.refuseChoices()
		ann.expect(http.StatusServiceUnavailable, "DELETE /v1/me/links/"+link.ID, nil)
		require.Contains(t, ann.expect(http.StatusOK, "GET /v1/me/links", nil), link.ID)
		free()
		tw.wait(retried)
		require.NotContains(t, ann.expect(http.StatusOK, "GET /v1/me/links", nil), link.ID)
	})
}

func TestRetried_AnOptOutStillEndsTheMatches(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		q := newSquare(tw, "kim max cy", matchesLast)
		q.matchKimAndMax()
		free := tw.refuseChoices()
		stop := msg{"type": "strangers", "on": false, "end_matches": true}
		tw.as("kim", 0).expect(http.StatusServiceUnavailable, "POST /v1/me/choices", msg{"choice": stop})
		free()
		tw.wait(retried)
		require.Equal(t, "none", q.kimsShare().Mode)
	})
}
