package nodetest_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
)

// rooms creates rooms, and starts their actors.
func (c *threeNodes) rooms(n int) (names []actors.Name) {
	operate(c.t, c.Cluster, "PUT", "ann")
	for i := range n {
		name, via := actors.Name{Kind: roomKind, Key: fmt.Sprint("room", i)}, c.Node(i%3)
		_, err := via.PutRoom(c.t.Context(), presence.RoomID(name.Key), node.RoomSettings{Owner: "ann", Kind: "game", Until: time.Now().Add(3 * time.Hour)})
		require.NoError(c.t, err)
		_, err = via.Request(c.t.Context(), name, c.do(answer(nil)))
		require.NoError(c.t, err)
		names = append(names, name)
	}
	return names
}

// roomOwner returns the node that runs the only room actor.
func (c *threeNodes) roomOwner() int {
	owner := slices.IndexFunc(c.Running(), func(i int) bool {
		resp, err := c.Client().Get(c.Node(i).AdminURL() + "/metrics")
		require.NoError(c.t, err)
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		require.NoError(c.t, err)
		return strings.Contains(string(text), `kith_actors{kind="game"} 1`)
	})
	return c.Running()[owner]
}

func TestADeployFailsNoRequest(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		names := c.rooms(6)
		for _, key := range someKeys() {
			names = append(names, durable(key))
		}
		ping := c.do(answer("pong"))
		for _, deployed := range []int{0, 1, 2} {
			via := c.Node((deployed + 1) % 3)
			ctx, stop := context.WithCancel(t.Context())
			var clients sync.WaitGroup
			for _, name := range names {
				clients.Go(func() {
					for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
						if _, err := via.Request(t.Context(), name, ping); !assert.NoError(t, err, "%s, while node %d is deployed", name.Key, deployed) {
							return
						}
					}
				})
			}
			c.Drain(deployed)
			c.Start(deployed)
			sleep(2 * time.Second)
			stop()
			clients.Wait()
		}
	})
}

func TestTheEndOfAPartitionFailsNoRequestForItsLink(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		c.Partition(2)
		sleep(30 * time.Second)
		c.Heal()
		ping, end := c.do(answer("pong")), time.Now().Add(12*time.Second)
		var clients sync.WaitGroup
		for i, key := range someKeys() {
			clients.Go(func() {
				for ; time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
					_, err := c.request(i%3, durable(key), ping)
					assert.NotErrorIs(t, err, host.ErrNoConnection)
				}
			})
		}
		clients.Wait()
		c.Await()
	})
}

// moveSlowCopy moves a durable actor whose stop hook saves after a delay. It returns how long
// a request to the new copy takes.
func (c *threeNodes) moveSlowCopy(key string, delay time.Duration) time.Duration {
	slow := c.do(func(p *probe, _ time.Time, out *actors.Outbox) {
		out.Call(actors.Save{State: []byte("early")})
		out.Reply(out.Asker, nil)
		p.stopping = func(_ *probe, _ time.Time, out *actors.Outbox) {
			time.Sleep(delay)
			out.Call(actors.Save{State: []byte("late")})
		}
	})
	c.Kill(1)
	c.Kill(2)
	sleep(20 * time.Second)
	_, err := c.request(0, durable(key), slow)
	require.NoError(c.t, err)
	c.take()
	c.Start(1)
	c.Drain(0)
	sleep(500 * time.Millisecond)
	began := time.Now()
	_, err = c.Node(1).Request(c.t.Context(), durable(key), c.do(answer(nil)))
	require.NoError(c.t, err)
	took := time.Since(began)
	sleep(delay + time.Second)
	return took
}

func TestASlowLastSaveReachesTheSuccessor(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		require.Less(t, c.moveSlowCopy("key", 4*time.Second), 4*time.Second)
		require.Equal(t, []string{"key stopping", "key began late"}, c.take())
	})
}

func TestAStuckCopyDelaysItsSuccessorBriefly_AndItsLostSaveIsLogged(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		const key = "secret-key"
		require.Less(t, c.moveSlowCopy(key, 7*time.Second), 5*time.Second)
		require.Equal(t, []string{key + " stopping", key + " began early"}, c.take())
		require.Regexp(t, `level=WARN msg="the last save of a durable actor has failed.* kind=durable id=\d+ err="another copy`, c.log.String())
		require.NotContains(t, c.log.String(), key)
		require.NotContains(t, c.log.String(), "message dropped")
	})
}

func TestASaveInTheStopHookOfARoomActorIsReported(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		_, err := c.request(0, c.rooms(1)[0], c.do(func(p *probe, _ time.Time, out *actors.Outbox) {
			out.Reply(out.Asker, nil)
			p.stopping = func(_ *probe, _ time.Time, out *actors.Outbox) { out.Call(actors.RoomSave{State: []byte("late")}) }
		}))
		require.NoError(t, err)
		require.NoError(t, c.Drain(c.roomOwner())())
		require.Contains(t, c.log.String(), "actors.RoomSave: the room carries out no requests of Stopping")
	})
}

func TestADrainLetsRoomActorsAnswerWhatTheyHaveHandled(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		room := c.rooms(1)[0]
		owner := c.roomOwner()
		via := c.Node((owner + 1) % 3)
		saveAndAnswer := c.do(func(p *probe, _ time.Time, out *actors.Outbox) {
			p.roomState = append(p.roomState, '.')
			out.Call(actors.RoomSave{State: p.roomState})
			out.Reply(out.Asker, len(p.roomState))
		})
		_, err := via.Request(t.Context(), room, c.do(answer(nil))) // finding the room needs the database
		require.NoError(t, err)
		c.StopDatabase() // the save is repeated a second later
		answers := make(chan any, 2)
		request := func() {
			got, err := via.Request(t.Context(), room, saveAndAnswer)
			assert.NoError(t, err)
			answers <- got
		}
		go request()
		sleep(20 * time.Millisecond)
		c.Heal()
		drained := c.Drain(owner)
		sleep(500 * time.Millisecond)
		go request()
		require.ElementsMatch(t, []any{1, 2}, []any{<-answers, <-answers})
		require.NoError(t, drained())
	})
}

func TestKillRunsNoStopHookOfAnyScope(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		c.rooms(3)
		parent := c.do(func(_ *probe, _ time.Time, out *actors.Outbox) { out.SpawnChild(plainKind, named{Name: "child"}) })
		require.NoError(t, c.Node(0).Start(first, parent))
		require.NoError(t, c.Node(0).Start(at(hashedKind, 1), parent))
		sleep(time.Second)
		c.take()
		for i := range 3 {
			c.Kill(i)
		}
		require.Empty(t, c.take())
	})
}

func TestARoomsOverdueDeadlinePrecedesRequests_AndItsSaveKeepsItsBytes(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, c *threeNodes) {
		room, buffer := c.rooms(1)[0], []byte("saved")
		_, err := c.request(0, room, c.do(func(_ *probe, now time.Time, out *actors.Outbox) {
			out.Call(actors.RoomSave{State: []byte("earlier")})
			out.Call(actors.RoomSend{Text: "keeps the saves apart"})
			out.Call(actors.RoomSave{State: buffer, Wake: now.Add(10 * time.Minute)})
			out.Send(out.Self, c.do(func(*probe, time.Time, *actors.Outbox) { copy(buffer, "xx") }))
			out.Reply(out.Asker, nil)
		}))
		require.NoError(t, err)
		for i := range 3 {
			c.Kill(i)
		}
		sleep(time.Hour)
		c.take()
		c.Start(0)
		state, err := c.Node(0).Request(t.Context(), room, c.do(func(p *probe, _ time.Time, out *actors.Outbox) {
			p.note("is asked")
			out.Reply(out.Asker, string(p.roomState))
		}))
		require.NoError(t, err)
		require.Equal(t, "saved", state)
		require.Equal(t, []string{"*actors.RoomBegan", "*actors.RoomEvent", "is asked"}, c.take())
	})
}
