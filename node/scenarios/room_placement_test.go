package scenarios

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/nodetest"
)

var withoutActor = regexp.MustCompile(`"WARN","msg":"the room runs without its actor[^}]*"room":"r","kind":"witness"`)

func TestRoomActor_ARoomWithoutItIsLogged(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start()
		j.create("r", msg{})
		tw.holder(nodetest.Key, 0).ok("PUT", "/v1/rooms/plain", msg{"owner": "owner-r", "open": true})
		tw.user("ann").look("r")
		tw.opt.Kinds = nil
		tw.restart()
		require.NotContains(t, tw.log.String(), "without its actor")

		ann := tw.user("ann")
		ann.look("plain")
		ann.look("r")
		ann.do("send", msg{"room": "r", "text": "hello"})
		tw.wait(30 * time.Second)
		require.Len(t, withoutActor.FindAllString(tw.log.String(), -1), 1)
		require.NotContains(t, tw.log.String(), `"room":"plain"`)
	})
}

// The room's only peer is at home on the node that lacks the kind, so that node is the first to pin it.
func TestRoomActor_ItsRoomMovesToANodeWithTheKind(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 3, nil)
	j := witnessed(tw)
	kinds := tw.opt.Kinds
	tw.configure(onPostgres(t), fastTakeover).open(0)
	j.create("r", msg{})
	eventually(t, func() bool {
		_, err := j.ask("r", order{})
		return err == nil
	})
	tw.opt.Kinds = nil
	tw.open(1)
	ann := tw.as("ann", 1).connect("default")
	ann.look("r")
	actorHears := func(text string) {
		t.Helper()
		for end := time.Now().Add(patience); j.count("r ann "+text) == 0; <-time.After(300 * time.Millisecond) {
			require.True(t, time.Now().Before(end), "the actor gets no message %s", text)
			ann.insists(text)
		}
	}
	actorHears("at first")

	tw.opt.Kinds = kinds
	tw.open(2)
	tw.drain(0)
	actorHears("after a drain")

	tw.drain(2)
	ann.insists("without the actor")
	eventually(t, func() bool { return withoutActor.MatchString(tw.log.String()) })

	tw.open(0)
	eventually(t, func() bool { return tw.slots[0].Host.Count(kinds[0].Spec.Kind) == 1 }, "no message is needed")
	actorHears("with the kind again")
}
